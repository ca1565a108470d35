// Adds the settings of oaas.yaml to the package that is built from a folder's classes and rules.
import type { OPackageClass, OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

/** Classes and their functions are merged by name. The parser has refused fields that both set. */
export function mergeSpec(own: OPackageSpec, settings: OPackageSpec): OPackageSpec {
  const classes = (own.classes ?? []).map((cls) => {
    const written = settings.classes?.find(({ name }) => name === cls.name);
    return written === undefined ? cls : mergeClass(cls, written);
  });
  return { ...own, ...settings, classes };
}

function mergeClass(own: OPackageClass, written: OPackageClass): OPackageClass {
  const bindings = new Map((own.functions ?? []).map((binding) => [binding.name, binding]));
  for (const binding of written.functions ?? []) {
    bindings.set(binding.name, { ...bindings.get(binding.name), ...binding });
  }
  return {
    ...own,
    ...written,
    ...(bindings.size === 0 ? {} : { functions: [...bindings.values()] }),
    code: { ...written.code, ...own.code },
  };
}

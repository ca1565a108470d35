// Rules and caller settings that a package has in the cluster and the project does not.
// Server-side apply keeps an entry as long as any field manager owns it, such as a revoked key.
import type { KubernetesObject } from "@kubernetes/client-node";

import type { OPackageSpec } from "#api/oaas/v1alpha1/index.ts";

type Package = KubernetesObject & { readonly spec?: OPackageSpec };
type ClassSpec = NonNullable<OPackageSpec["classes"]>[number];

/** A field of the live package, in three notations. */
export interface FieldPath {
  /** The field's path for messages. */
  readonly name: string;
  /** The field's JSON pointer, for a JSON patch. */
  readonly pointer: string;
  /** The keys that lead to the field in `managedFields`. */
  readonly keys: readonly string[];
}

const SPEC: FieldPath = { name: "spec", pointer: "/spec", keys: ["f:spec"] };

/** The rule fields that `live` has and `wanted` lacks. Fields of one list keep the list's order. */
export function extraRules(live: OPackageSpec, wanted: OPackageSpec): readonly FieldPath[] {
  const isProtected = wanted.classes?.some(({ allow }) => allow !== undefined) ?? false;
  return [
    ...extraFields(SPEC, live, wanted, ["audit", "rateLimit"]),
    ...extraFields(field(SPEC, "rateLimit"), wanted.rateLimit && live.rateLimit, wanted.rateLimit, [
      "burst",
    ]),
    ...(live.apiKeys ?? []).flatMap(({ name }, index) =>
      named(wanted.apiKeys, name) === undefined ? [entry(field(SPEC, "apiKeys"), index, name)] : [],
    ),
    ...(live.origins ?? []).flatMap((origin, index) =>
      wanted.origins?.includes(origin) === true
        ? []
        : [item(field(SPEC, "origins"), index, origin, `v:${JSON.stringify(origin)}`)],
    ),
    ...(live.classes ?? []).flatMap((cls, index) => {
      const path = entry(field(SPEC, "classes"), index, cls.name);
      const own = named(wanted.classes, cls.name);
      // In a protected package every class needs `allow`; an empty one refuses everyone.
      const rules = isProtected
        ? extraFields(field(path, "allow"), cls.allow, own?.allow, ["call", "read", "write"])
        : extraFields(path, cls, own, ["allow"]);
      return [...rules, ...extraFunctionRules(path, cls, own)];
    }),
  ];
}

/** The field managers that own a field. */
export function managersOf(
  { metadata }: Package,
  { keys }: Pick<FieldPath, "keys">,
): readonly string[] {
  const owns = (fields: unknown): boolean =>
    keys.reduce((set, key) => (set as Record<string, unknown> | undefined)?.[key], fields) !==
    undefined;
  const owners = (metadata?.managedFields ?? []).filter(({ fieldsV1 }) => owns(fieldsV1));
  return [...new Set(owners.flatMap(({ manager }) => manager ?? []))];
}

/** A JSON patch that removes the fields. It fails if the spec has changed since `live` was read. */
export function removalOf(live: Package, extras: readonly FieldPath[]): readonly object[] {
  return [
    { op: "test", path: "/metadata/generation", value: live.metadata?.generation },
    // Last first, so that the remaining indexes stay valid.
    ...extras.toReversed().map(({ pointer }) => ({ op: "remove", path: pointer })),
  ];
}

function extraFunctionRules(
  classPath: FieldPath,
  live: ClassSpec,
  own: ClassSpec | undefined,
): readonly FieldPath[] {
  return (live.functions ?? []).flatMap(({ name, allow, ...settings }, index) => {
    if (allow === undefined || named(own?.functions, name) !== undefined) return [];
    const path = entry(field(classPath, "functions"), index, name);
    const isOnlyRule = own !== undefined && Object.keys(settings).length === 0;
    return [isOnlyRule ? path : field(path, "allow")];
  });
}

function extraFields<T extends object>(
  parent: FieldPath,
  live: T | undefined,
  wanted: T | undefined,
  names: readonly (keyof T & string)[],
): readonly FieldPath[] {
  return names
    .filter((name) => live?.[name] !== undefined && wanted?.[name] === undefined)
    .map((name) => field(parent, name));
}

function named<T extends { readonly name: string }>(
  list: readonly T[] | undefined,
  name: string,
): T | undefined {
  return list?.find((one) => one.name === name);
}

function field({ name, pointer, keys }: FieldPath, key: string): FieldPath {
  return { name: `${name}.${key}`, pointer: `${pointer}/${key}`, keys: [...keys, `f:${key}`] };
}

function entry(list: FieldPath, index: number, name: string): FieldPath {
  return item(list, index, name, `k:${JSON.stringify({ name })}`);
}

function item(list: FieldPath, index: number, label: string, key: string): FieldPath {
  const { name, pointer, keys } = list;
  return { name: `${name}[${label}]`, pointer: `${pointer}/${index}`, keys: [...keys, key] };
}

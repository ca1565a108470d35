// Where the source of a class is: in the runtime itself, or in a ConfigMap beside it.
import { LABELS, REASONS, type FieldProblem } from "#api/meta/index.ts";
import type { ClassCode, FunctionSpec, SourceSelector } from "#api/oaas/v1alpha1/index.ts";
import { invalid, type Problem } from "#controllers/objects/index.ts";

/**
 * The same limit as for inline source. It goes into a pod annotation, which holds twice as much.
 */
const SOURCE_LENGTH_MAX = 131_072;

/** Sources in ConfigMaps, as {@link sourceKey} names them. */
export type Sources = ReadonlyMap<string, string> | undefined;

/** Names a key of a ConfigMap. */
export function sourceKey({ name, key }: SourceSelector): string {
  return `${name}/${key}`;
}

/** The source; undefined if its ConfigMap has none. */
export function sourceOf(code: ClassCode | undefined, sources: Sources): string | undefined {
  const { source, configMapKeyRef } = code ?? {};
  return configMapKeyRef === undefined ? source : sources?.get(sourceKey(configMapKeyRef));
}

/** The first function whose source is missing; undefined if all sources exist. */
export function missingSource(
  functions: readonly FunctionSpec[],
  sources: Sources,
): FieldProblem | undefined {
  const at = functions.findIndex(({ provision }) => {
    return provision?.code !== undefined && sourceOf(provision.code, sources) === undefined;
  });
  const ref = functions[at]?.provision?.code?.configMapKeyRef;
  if (ref === undefined) return undefined;
  const where = `ConfigMap ${ref.name} with the label ${LABELS.classSource} and the key ${ref.key}`;
  const path = `spec.functions[${at}].provision.code.configMapKeyRef`;
  return { reason: REASONS.NotFound, path, message: `there is no ${where}` };
}

/** The problems with a source in a ConfigMap. */
export function sourceProblems(
  { provision }: FunctionSpec,
  sources: Sources,
  path: string,
): readonly Problem[] {
  const length = sourceOf(provision?.code, sources)?.length ?? 1;
  if (length > 0 && length <= SOURCE_LENGTH_MAX) return [];
  const message = `the source has ${length} characters, not 1 to ${SOURCE_LENGTH_MAX}`;
  return [invalid(`${path}.provision.code.configMapKeyRef`, message)];
}

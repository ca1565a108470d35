// Runs the functions of an admission, for the HTTPS server and the fake API server alike. Objects
// that were stored under laxer rules must stay deletable. Being deleted exempts no object from the
// rules, though, because a finalizer acts on its spec.
import { isDeepStrictEqual } from "node:util";

import { errorMessage, isRecord, parseJson } from "#api/base/index.ts";

import type { Admission, AdmissionContext, FieldProblem, Step } from "./define.ts";
import { contentOf, metadataOf, type Document } from "./documents.ts";

/** The fields of the Status with which a write is refused. Code 500 means that a function threw. */
export interface Denial {
  readonly code: 422 | 500;
  readonly reason: string;
  readonly message: string;
  readonly details?: Document;
}

/** The object after one step of admission, and what its writer is told. */
export interface Verdict {
  readonly object: Document;
  readonly warnings: readonly string[];
  readonly denial?: Denial;
}

/** The context of one step, over all calls of the admission's functions. */
interface Context extends AdmissionContext<Document> {
  /**
   * Set for good when a function reads a field of the user. The stored object had another writer,
   * so a fault that it then shows may be the present writer's own, and is not excused.
   */
  hasReadUser: boolean;
}

/** Runs one step. Never throws, and never changes its arguments. */
export function admit(
  admission: Admission,
  step: Step,
  object: Document,
  { old, user }: AdmissionContext<Document>,
): Verdict {
  const context: Context = { old, user, hasReadUser: false };
  const unchanged = { object, warnings: [] };
  try {
    if (old !== undefined && isBookkeeping(old, object)) return unchanged;
    if (step === "default") return { object: defaulted(admission, object, context), warnings: [] };
    const problems = problemsOf(admission, object, context);
    const warnings = problems.filter(({ isWarning }) => isWarning === true).map(textOf);
    const faults = problems.filter(({ isWarning }) => isWarning !== true);
    if (faults.length === 0) return { object, warnings };
    return { object, warnings, denial: denialOf(admission, object, faults) };
  } catch (cause: unknown) {
    const message = `"${step}" of ${admission.kind.kind} failed: ${errorMessage(cause)}`;
    if (failedBefore(admission, step, object, context)) return { object, warnings: [message] };
    return { ...unchanged, denial: { code: 500, reason: "InternalError", message } };
  }
}

/** True if a write only changes finalizers or drops owners, as the steps of a deletion do. */
function isBookkeeping(old: Document, object: Document): boolean {
  const [before, after] = [metadataOf(old), metadataOf(object)];
  const ownersOf = ({ ownerReferences: owners }: Document): readonly unknown[] =>
    Array.isArray(owners) ? owners.filter(isRecord).map(({ uid }) => uid) : [];
  return (
    isDeepStrictEqual(contentOf(old), contentOf(object)) &&
    ["labels", "annotations"].every((key) =>
      isDeepStrictEqual(before[key] ?? {}, after[key] ?? {}),
    ) &&
    ownersOf(after).every((uid) => ownersOf(before).includes(uid))
  );
}

/** The second argument of a function. Reading its user sets `hasReadUser`. */
function watchedCopyOf(context: Context): AdmissionContext<Document> {
  const copy = structuredClone(context.user);
  const read = (): typeof copy => {
    context.hasReadUser = true;
    return copy;
  };
  const user = {
    get name(): string {
      return read().name;
    },
    get groups(): readonly string[] {
      return read().groups;
    },
  };
  return { old: structuredClone(context.old), user };
}

function defaulted(admission: Admission, object: Document, context: Context): Document {
  if (admission.default === undefined) return object;
  const result = admission.default(structuredClone(object), watchedCopyOf(context));
  const plain = parseJson(JSON.stringify(result));
  if (isRecord(plain) && plain["kind"] === object["kind"]) return plain;
  throw new TypeError("it must return the whole object");
}

function validated(
  admission: Admission,
  object: Document,
  context: Context,
): readonly FieldProblem[] {
  const found = admission.validate?.(structuredClone(object), watchedCopyOf(context));
  if (found?.length === undefined) throw new TypeError("it must return a list of problems");
  return found;
}

/** Undefined if a call for the stored object throws, which is not the writer's fault. */
function attempt<T>(call: () => T): T | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}

/** The stored object, if the write changes only its metadata. */
function storedIfSame(
  admission: Admission,
  object: Document,
  context: Context,
): Document | undefined {
  const { old } = context;
  if (old === undefined) return undefined;
  // Defaults that are newer than the stored object are not the writer's change.
  return [attempt(() => defaulted(admission, old, context)), old].find(
    (one) => one !== undefined && isDeepStrictEqual(contentOf(one), contentOf(object)),
  );
}

/** True if only metadata changes, and the step throws for the stored object and any user. */
function failedBefore(
  admission: Admission,
  step: Step,
  object: Document,
  context: Context,
): boolean {
  const stored = storedIfSame(admission, object, context);
  const run = step === "default" ? defaulted : validated;
  if (stored === undefined) return false;
  return attempt(() => run(admission, stored, context)) === undefined && !context.hasReadUser;
}

function problemsOf(
  admission: Admission,
  object: Document,
  context: Context,
): readonly FieldProblem[] {
  const problems = validated(admission, object, context);
  const stored = problems.length === 0 ? undefined : storedIfSame(admission, object, context);
  if (stored === undefined) return problems;
  const before = attempt(() => validated(admission, stored, context)) ?? [];
  if (context.hasReadUser) return problems;
  const known = new Set(before.filter((one) => one.isWarning !== true).map(textOf));
  return problems.map((one) => (known.has(textOf(one)) ? { ...one, isWarning: true } : one));
}

function denialOf({ kind }: Admission, object: Document, faults: readonly FieldProblem[]): Denial {
  // For an invalid object, kubectl prints the causes instead of the message.
  const causes = faults.map(({ path, message }) => ({
    reason: "FieldValueInvalid",
    message,
    field: path,
  }));
  const details = { name: metadataOf(object)["name"], group: kind.group, kind: kind.kind, causes };
  return { code: 422, reason: "Invalid", message: faults.map(textOf).join("; "), details };
}

function textOf({ path, message }: FieldProblem): string {
  return `${path}: ${message}`;
}

// Declares webhooks as typed functions. They are pure and synchronous, so that every replica gives
// the same answer without a cache, and the simulator can run them.
import { assert } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";

import type { Kind } from "../kinds/kind.ts";

/** The previous state and the author of a write. */
export interface AdmissionContext<T> {
  /** The stored object; undefined if the write creates it. */
  readonly old: T | undefined;
  readonly user: { readonly name: string; readonly groups: readonly string[] };
}

/** A fault in one field of an object. */
export interface FieldProblem {
  /** Such as `spec.schedule`. */
  readonly path: string;
  readonly message: string;
  /** If true, the user sees the message, but the write succeeds. */
  readonly isWarning?: boolean;
}

/**
 * Defaults and rules for creating and updating objects of a kind, in any version. Deletions,
 * subresources and changes of finalizers alone are not reviewed. An exception refuses the write.
 */
export interface Admission<T extends object = object> {
  readonly kind: Kind<T>;
  /**
   * Returns the object with its defaults; it may change its argument. Must be idempotent. It runs
   * before the schema is checked, so required fields may be missing.
   */
  default?(object: T, context: AdmissionContext<T>): T;
  /**
   * Lists the faults of an object that has its defaults and matches the schema. If only metadata
   * changes, faults that the stored object has too become warnings, unless `validate` or `default`
   * has read a field of `user`.
   */
  validate?(object: T, context: AdmissionContext<T>): readonly FieldProblem[];
  /** What happens to a write while no replica answers; `Fail` by default. */
  readonly failurePolicy?: "Fail" | "Ignore";
}

/**
 * `T` with every field optional. To track the owners of fields, server-side apply converts parts of
 * objects, which lack even required fields.
 */
export type Sparse<T> = T extends readonly (infer Item)[]
  ? readonly Sparse<Item>[]
  : T extends object
    ? { readonly [Field in keyof T]?: Sparse<T[Field]> | undefined }
    : T;

/** The result of a conversion. Of its metadata, only labels and annotations count, if given. */
export type Converted<T> = Sparse<Omit<T, "apiVersion" | "kind">>;

/** Converts spec and status between a version and the hub. A round trip must lose nothing. */
export interface SpokeFunctions<Hub, T> {
  toHub(object: Sparse<T>): Converted<Hub>;
  fromHub(object: Sparse<Hub>): Converted<T>;
}

/** A version other than the hub, made by {@link spoke}. */
export interface Spoke {
  readonly hub: KindId;
  readonly kind: KindId;
  toHub(object: unknown): unknown;
  fromHub(object: unknown): unknown;
}

/** The versions of a kind. Every conversion passes through the hub. */
export interface Conversion {
  readonly hub: KindId;
  readonly spokes: readonly Spoke[];
}

/** The result of {@link defineAdmission} or {@link defineConversion}. */
export type Webhook = Admission | Conversion;

/** Declares the defaulting and the validating webhook of a kind. Throws if both are missing. */
export function defineAdmission<T extends object>(admission: Admission<T>): Admission<T> {
  assert(
    admission.default !== undefined || admission.validate !== undefined,
    `the admission of ${admission.kind.kind} needs a function "default" or "validate"`,
  );
  return admission;
}

/** Declares how the version `kind` converts to and from the version `hub`. */
export function spoke<Hub extends object, T extends object>(
  hub: Kind<Hub>,
  kind: Kind<T>,
  functions: NoInfer<SpokeFunctions<Hub, T>>,
): Spoke {
  return { hub, kind, ...functions };
}

/** Declares the conversion webhook of a kind. Throws unless the spokes are its other versions. */
export function defineConversion(conversion: Conversion): Conversion {
  const { hub, spokes } = conversion;
  const name = resourceOf(hub);
  for (const one of spokes) {
    assert(
      resourceOf(one.kind) === name && one.hub.version === hub.version,
      `spokes: ${resourceOf(one.kind)} ${one.kind.version} ` +
        `must be a version of ${name} with the hub ${hub.version}`,
    );
  }
  assertUnique(versionsOf(conversion).map(({ version }) => `version ${version} of ${name}`));
  return conversion;
}

/** All versions of a kind, the hub first. */
export function versionsOf({ hub, spokes }: Conversion): readonly KindId[] {
  return [hub, ...spokes.map(({ kind }) => kind)];
}

/** `plural.group`, which all versions of a kind share, and which names its CRD. */
export function resourceOf({ plural, group }: KindId): string {
  return `${plural}.${group === "" ? "core" : group}`;
}

/** The steps of admission, in the order in which the API server takes them. */
export const STEPS = ["default", "validate"] as const;

/** One of {@link STEPS}. */
export type Step = (typeof STEPS)[number];

/** The URL path of all conversions, which the CRD compiler writes too. */
export const CONVERSION_PATH = "/convert";

/** The URL path of an admission webhook. It has the version that its functions expect. */
export function pathOf(step: Step, kind: KindId): string {
  return `/${step}/${resourceOf(kind)}/${kind.version}`;
}

/** The admissions that have a function for this step. Throws if a kind has two. */
export function admissionsOf(webhooks: readonly Webhook[], step: Step): readonly Admission[] {
  const found = webhooks.filter((one) => "kind" in one).filter((one) => one[step] !== undefined);
  assertUnique(found.map(({ kind }) => `"${step}" of ${resourceOf(kind)} ${kind.version}`));
  return found;
}

/** The conversions among the webhooks. Throws if a kind has two. */
export function conversionsOf(webhooks: readonly Webhook[]): readonly Conversion[] {
  const found = webhooks.filter((one) => "hub" in one);
  assertUnique(found.map(({ hub }) => `the conversion of ${resourceOf(hub)}`));
  return found;
}

function assertUnique(names: readonly string[]): void {
  const repeated = names.find((name, at) => names.indexOf(name) !== at);
  assert(repeated === undefined, `${repeated} is declared twice; keep one`);
}

// The type that every builder of this unit returns, a complete object for server-side apply, and
// the order in which a rendered set is written.
import type { ObjectMeta } from "kubernetes-types/meta/v1.js";

import type { FieldProblem } from "#api/meta/index.ts";

import { compareText, nonEmptyMap, present } from "../present.ts";
import { describeProblems } from "../problems.ts";

/**
 * A complete kube object, with the apiVersion, kind and metadata that Kubernetes' types leave
 * optional.
 */
export type Rendered<T = object> = T & {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta & { readonly name: string };
};

/**
 * The reason why no child may be changed: the document is at fault, or a precondition is not yet
 * met.
 */
export interface Halt {
  readonly kind: "refused" | "held";
  readonly reason: string;
  readonly message: string;
  /** The fields that `message` is about. */
  readonly problems?: readonly FieldProblem[];
}

/** Builds a `Halt` whose cause is one field. */
export function haltAt(kind: Halt["kind"], problem: FieldProblem): Halt {
  const problems = [problem];
  return { kind, reason: problem.reason, message: describeProblems(problems), problems };
}

/** The desired children, or the reason why no child may be changed. */
export type RenderResult = readonly Rendered[] | RenderedHalt;

/** A {@link Halt} in the form that `render` returns. */
export type RenderedHalt =
  | { readonly refused: Omit<Halt, "kind"> }
  | { readonly held: Omit<Halt, "kind"> };

/** Converts a `Halt` to a render result; see {@link RenderedHalt}. */
export function renderHalt({ kind, ...why }: Halt): RenderedHalt {
  return kind === "refused" ? { refused: why } : { held: why };
}

/** The inputs from which builders write `metadata`. Cluster-scoped objects have no namespace. */
export interface MetadataInput {
  readonly name: string;
  readonly namespace?: string | undefined;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/** `metadata` with sorted labels and annotations; the apply step adds the ownerReference. */
export function metadataOf(input: MetadataInput): ObjectMeta & { readonly name: string } {
  return present({
    name: input.name,
    namespace: input.namespace,
    labels: nonEmptyMap(input.labels),
    annotations: nonEmptyMap(input.annotations),
  });
}

// The order in which kinds are applied: accounts and configuration before the pods that use them,
// disruption budgets before their workloads, and autoscalers after their target. Unlisted kinds
// follow, and our own custom resources come last.
const kindOrder = [
  "ServiceAccount",
  "ConfigMap",
  "NetworkPolicy",
  "PersistentVolume",
  "PersistentVolumeClaim",
  "PodDisruptionBudget",
  "Service",
  "StatefulSet",
  "Deployment",
  "HorizontalPodAutoscaler",
];

/** The set sorted by kind (dependencies first), then namespace, then name. */
export function sortObjects<T extends Rendered>(objects: readonly T[]): readonly T[] {
  const rank = (kind: string): number => {
    const index = kindOrder.indexOf(kind);
    return index === -1 ? kindOrder.length : index;
  };
  return [...objects].sort(
    (a, b) =>
      rank(a.kind) - rank(b.kind) ||
      compareText(a.kind, b.kind) ||
      compareText(a.metadata.namespace ?? "", b.metadata.namespace ?? "") ||
      compareText(a.metadata.name, b.metadata.name),
  );
}

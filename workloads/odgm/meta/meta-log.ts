// The interface through which the admin service proposes the next generation.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import type { SpecProblem } from "#workloads/core/grid/meta/index.ts";

/** How a proposal ended. */
export type ProposeOutcome =
  | { readonly kind: "committed"; readonly generation: bigint }
  | { readonly kind: "conflict"; readonly current: bigint }
  | { readonly kind: "refused"; readonly problem: SpecProblem }
  /** The proposal is not known to be committed: another voter leads, or none does yet. */
  | { readonly kind: "not-leader"; readonly leader: string };

/** The log of generations of one collection. */
export interface MetaLog {
  /** Number of the newest committed generation; 0 = none. */
  readonly generation: bigint;
  /** The newest committed generation; undefined = none. */
  readonly committed: CollectionSpec | undefined;
  /**
   * Makes `wanted` the next generation if `expected` is the current one. If the content equals the
   * current generation's, returns that number and creates no new generation. Resolves when the
   * generation is durable on a majority.
   */
  propose(expected: bigint, wanted: CollectionSpec): Promise<ProposeOutcome>;
  /**
   * Adopts `spec` with its generation number as the newest one, if the log is empty or already has
   * it. It is used when all voters' stores were lost, with the generation that the members serve.
   */
  adopt(spec: CollectionSpec): Promise<ProposeOutcome>;
}

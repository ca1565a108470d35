// Computes the number of replicas for an availability goal. A group of replicas serves while a
// majority is up, so its availability is the upper half of a Poisson-binomial distribution over the
// availabilities of the replicas' places. The worst places are taken first, because a plan must
// hold for any choice of that many places. A Strong class gets the next odd number, at least three.
// Source: reference "Replica and availability formulas".

import { assert } from "#api/base/index.ts";
import type { ShardType } from "#api/oaas/v1alpha1/index.ts";

/** The maximum number of replicas that a plan chooses on its own. */
export const REPLICAS_MAX = 50;
/** A target above this one cannot be told apart from certainty in the arithmetic below. */
export const TARGET_MAX = 0.999999999;
/** Minimum replicas of a Strong class. With two, the first failure would stop it. */
export const STRONG_REPLICAS_MIN = 3;

/**
 * Probability that a majority (floor(n/2)+1) of n independent replicas is up, given the probability
 * of each; 0 for none. Exact up to rounding: O(n^2) convolution, no sampling.
 */
export function quorumAvailability(availabilities: readonly number[]): number {
  return weightedQuorum(availabilities, () => 1);
}

/**
 * Availability of data whose replicas are dealt out in turn to these sites, each of which fails as
 * a whole. Mst serves while one replica is up; the other types need a majority.
 */
export function siteAvailability(
  sites: readonly number[],
  replicas: number,
  shardType: ShardType,
): number {
  const used = sites.slice(0, replicas);
  if (shardType === "Mst") return 1 - used.reduce((allDown, p) => allDown * (1 - p), 1);
  return weightedQuorum(used, (index) => Math.ceil((replicas - index) / used.length));
}

/** `replicasAt` gives the number of replicas that fail together with a place. */
function weightedQuorum(
  availabilities: readonly number[],
  replicasAt: (index: number) => number,
): number {
  // up[k] is the probability that exactly k of the replicas seen so far are up.
  let up: readonly number[] = [1];
  for (const [index, p] of availabilities.entries()) {
    assert(p >= 0 && p <= 1, "an availability lies between 0 and 1");
    const before = up;
    const weight = replicasAt(index);
    up = Array.from({ length: before.length + weight }, (_, k) => {
      const stays = (before[k] ?? 0) * (1 - p);
      const joins = (before[k - weight] ?? 0) * p;
      return stays + joins;
    });
  }
  const quorum = Math.floor((up.length - 1) / 2) + 1;
  return up.slice(quorum).reduce((sum, p) => sum + p, 0);
}

/** A replica count and the availability that it achieves. */
export interface ReplicaCount {
  readonly replicas: number;
  /** The quorum availability of `replicas` replicas in the least available places. */
  readonly achieved: number;
  /** False if even all places together do not reach the target. */
  readonly reached: boolean;
}

/**
 * The smallest number of places, worst first, whose quorum availability reaches `target`; if none
 * does, all of them (at most {@link REPLICAS_MAX}, at least one).
 */
export function replicasForTarget(availabilities: readonly number[], target: number): ReplicaCount {
  const worstFirst = availabilities.toSorted((a, b) => a - b).slice(0, REPLICAS_MAX);
  const wanted = Math.min(target, TARGET_MAX);
  for (let n = 1; n <= worstFirst.length; n += 1) {
    const achieved = quorumAvailability(worstFirst.slice(0, n));
    if (achieved >= wanted) return { replicas: n, achieved, reached: true };
  }
  return {
    replicas: Math.max(1, worstFirst.length),
    achieved: quorumAvailability(worstFirst),
    reached: false,
  };
}

/** The next odd number from `replicas`, at least three, at most the largest odd one allowed. */
export function strongReplicas(replicas: number): number {
  const odd = replicas % 2 === 0 ? replicas + 1 : replicas;
  return Math.min(Math.max(odd, STRONG_REPLICAS_MIN), REPLICAS_MAX - 1);
}

/**
 * The most replicas that can raise the availability on this many nodes. A second replica on a node
 * fails with the first, and an even count survives no more failures than the odd one below it.
 */
export function usefulReplicas(nodes: number): number {
  return nodes % 2 === 0 ? nodes - 1 : nodes;
}

/** `count` rounded up to a power of two, at least one. */
export function nextPowerOfTwo(count: number): number {
  let power = 1;
  while (power < count) power *= 2;
  return power;
}

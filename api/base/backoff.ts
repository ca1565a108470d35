// Exponential backoff as a pure function, so that it also runs on a simulated clock.
import type { Rng } from "./ports.ts";

/** The first delay, and the limit of the later ones. */
export interface Backoff {
  readonly baseMs: number;
  readonly maxMs: number;
}

/** Caps the exponent, so that the delay stays finite after any number of attempts. */
const DOUBLINGS_MAX = 40;

/**
 * The delay after `attempt` failed, counted from 0: `baseMs * 2^attempt`, at most `maxMs`. With
 * `rng`, the delay is spread evenly over its upper half, so that clients do not retry in step.
 */
export function backoffMs(policy: Backoff, attempt: number, rng?: Pick<Rng, "next">): number {
  const fullMs = Math.min(policy.maxMs, policy.baseMs * 2 ** Math.min(attempt, DOUBLINGS_MAX));
  return rng === undefined ? fullMs : fullMs * (0.5 + rng.next() / 2);
}

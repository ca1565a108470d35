// Decides what a crash costs a stored call. A lost process fails all of its calls, and a runner can
// name the wrong one, so only repeated evidence counts. Source: docs/design/calls.md, "Crashes".
import { GrpcFailure } from "../grpc/index.ts";

/** A call that was named this often is given up. */
const CRASHES_MAX = 3;

/**
 * - spared: the call is retried, and has used no attempt.
 * - charged: the attempt counts like any failure of the function.
 * - fatal: the call becomes a dead letter.
 */
export type CrashVerdict = "spared" | "charged" | "fatal";

/** The verdict on an attempt; undefined if no lost or blocked process has caused its result. */
export function crashVerdictOf(result: unknown): CrashVerdict | undefined {
  const crash = result instanceof GrpcFailure ? result.details.crash : undefined;
  if (crash === undefined) return undefined;
  if (crash.count >= CRASHES_MAX) return "fatal";
  return crash.isCulprit && crash.count > 1 ? "charged" : "spared";
}

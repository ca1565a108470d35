// Helpers with which the director waits for a cluster whose pods may be down.
import { GrpcFailure } from "#workloads/platform/grpc/index.ts";

import { machine } from "../machine/globals.ts";

/** The limit on the total time of the pauses in one wait. */
const PATIENCE_MS = 90_000;
const PAUSE_MS_MAX = 2_000;

/** Returns the refusal of a request instead of throwing it. */
export async function orFailure<T>(request: Promise<T>): Promise<T | GrpcFailure> {
  try {
    return await request;
  } catch (cause: unknown) {
    if (cause instanceof GrpcFailure) return cause;
    throw cause;
  }
}

/** Asks until the answer is neither false nor a refusal. Throws if that takes too long. */
export async function eventually<T>(what: string, ask: () => Promise<T | false>): Promise<T> {
  for (let waitedMs = 0; ;) {
    const answer = await orFailure(ask());
    if (answer !== false && !(answer instanceof GrpcFailure)) return answer;
    if (waitedMs > PATIENCE_MS) {
      throw new Error(`waited in vain for ${what}`, answer === false ? {} : { cause: answer });
    }
    const pauseMs = Math.min(50 + waitedMs / 2, PAUSE_MS_MAX);
    waitedMs += pauseMs;
    await machine().kernel.sleep(pauseMs);
  }
}

// Runs a method on state that is not durable yet. Its requests wait until that state is durable, so
// no other object and no call can show a write that is then lost. The member holds back the answer.
import { assert, errorMessage } from "#api/base/index.ts";

import { holdRequests } from "../../call-context.ts";
import { notNow } from "../../errors.ts";
import type { MethodCall } from "./method-call.ts";

/**
 * Runs a call on unsynced state. A class that is not isolated waits for the sync before its method
 * begins. If the state may be lost, the call fails without a result, even if the method has caught
 * the error.
 */
export async function runUnsynced<T>(
  { world, ref, call }: MethodCall,
  run: () => Promise<T>,
): Promise<T> {
  const sync = world.awaitSync?.bind(world);
  assert(sync !== undefined, "a world with unsynced state can wait for it");
  let synced: Promise<void> | undefined;
  const awaitSync = (): Promise<void> =>
    (synced ??= sync(ref).catch((cause: unknown) => {
      throw notNow(`its object may have lost a write: ${errorMessage(cause)}`, { cause });
    }));
  if (call.carried?.isIsolated === true) holdRequests(awaitSync);
  else await awaitSync();
  try {
    return await run();
  } finally {
    await synced;
  }
}

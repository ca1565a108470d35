// Cancels a call and the durable calls below it, for `calls cancel --tree`.
//
// A parent is cancelled before its children, because it would otherwise react to their ends. It is
// then read again, for the children that it has started meanwhile. Dead letters are followed but
// not removed, so a second run on the root's letter completes a run that was cut short.
import { errorMessage } from "#api/base/index.ts";
import type { CallChild, CallDetail, CallWait } from "#api/workload/oaas/calls/call-inspection.ts";

import { waitsOf, type ShowChild } from "./bulk/tree.ts";

const CONCURRENCY = 32;

/** The requests and the output of a cancellation. */
export interface TreeHost {
  readonly show: ShowChild;
  /** Resolves to false if the call has already ended. */
  readonly cancel: (at: CallChild, id: string) => Promise<boolean>;
  readonly warn: (message: string) => void;
}

/**
 * Resolves to the number of calls below the root that could not be reached; each gets a warning.
 * Rejects if the root itself cannot be cancelled.
 */
export async function cancelTree(root: CallChild, host: TreeHost): Promise<number> {
  let missed = 0;
  const miss = (name: string, why: string): readonly CallWait[] => {
    missed += 1;
    host.warn(`${name} may go on: ${why}`);
    return [];
  };
  const follow = async ({ name, child }: CallWait): Promise<readonly CallWait[]> => {
    if (child === undefined) return miss(name, "an older release has started its parent");
    return await cancelOne(child, host).catch((cause: unknown) => miss(name, errorMessage(cause)));
  };
  const stack = [...(await cancelOne(root, host))];
  while (stack.length > 0) {
    for (const below of await Promise.all(stack.splice(-CONCURRENCY).map(follow)))
      stack.push(...below);
  }
  return missed;
}

/** Returns the open nested calls of the call. */
async function cancelOne(at: CallChild, host: TreeHost): Promise<readonly CallWait[]> {
  const before = await host.show(at);
  if (before === undefined || before.state === "finished") return [];
  const isCancelled = before.state !== "dead" && (await host.cancel(at, before.id));
  const now = isCancelled ? await host.show(at) : undefined;
  // A client may have used the key before, for a call whose letter is still kept.
  const after = now !== undefined && now.accepted_at === before.accepted_at ? now : before;
  if (after.abridged === true) {
    const name = `${before.function} on ${at.class}/${at.object}`;
    host.warn(`the dead letter of ${name} is too large to name its children: some may go on`);
  }
  return nestedCallsOf(after.abridged === true ? [before] : [before, after]);
}

function nestedCallsOf(reads: readonly CallDetail[]): readonly CallWait[] {
  const calls = reads.flatMap(waitsOf).filter(({ kind }) => kind === "call");
  return [...new Map(calls.map((wait) => [wait.child?.link ?? wait.name, wait])).values()];
}

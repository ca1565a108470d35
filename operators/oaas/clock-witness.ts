// Tells the data pods that report a skew the time of the API server.
//
// To the pods of a virtual machine that was paused, the right time looks like a wrong step of all
// their clocks. The API server is a second opinion, with which they can follow it at once
// (docs/design/time.md).
import { setTimeout as sleep } from "node:timers/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { Client, Manager } from "#controllers/runtime/index.ts";

import type { MemberClient } from "./grpc/member-client.ts";

/** Data pods compare their clocks at this interval too. */
const ROUND_MS = 2_000;

type Member = Pick<MemberClient, "view" | "witness">;

/** Makes one round. It asks the API server only if a member reports a skew. */
export async function witnessClocks(
  members: readonly Member[],
  client: Pick<Client, "serverTimeMs">,
  signal: AbortSignal,
): Promise<void> {
  const skewed = members.filter(
    ({ view }) => view.kind === "known" && view.status.clockSkewMs !== 0n,
  );
  const timeMs = skewed.length === 0 ? undefined : await client.serverTimeMs({ signal });
  if (timeMs !== undefined) await Promise.all(skewed.map((member) => member.witness(timeMs)));
}

/** Adds the rounds to the manager. */
export function addClockWitness(
  manager: Manager,
  pool: { readonly members: readonly Member[] },
  log: Logger,
): void {
  const run = async (signal: AbortSignal): Promise<void> => {
    while (await sleep(ROUND_MS, true, { signal }).catch(() => false)) {
      await witnessClocks(pool.members, manager.client, signal).catch((cause: unknown) =>
        log.warn("a data pod with a skewed clock got no time", { why: errorMessage(cause) }),
      );
    }
  };
  manager.addRunnable({ name: "clock-witness", leaderOnly: true, run });
}

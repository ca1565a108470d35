// Faults that close no connection and last for a long time. Calls must go on long before they end.
import { assert } from "#api/base/index.ts";

import type { Deployment } from "../cluster/cluster.ts";
import type { Pod } from "../cluster/pod.ts";
import { eventually } from "../cluster/polling.ts";
import { machine } from "../machine/globals.ts";
import { connect, type Order, type Orders } from "./callers.ts";
import type { SlowPart } from "./plan.ts";

/** A fault that has not been overcome by this time ends. */
const LASTS_MS = 25_000;
const CALL_EVERY_MS = 400;

interface Trouble {
  /** The method that needs the part. */
  readonly fnId: Order["fnId"];
  /** The time from the fault to the answer of a call that has begun after it. */
  readonly pauseMsMax: number;
  /** Begins the fault, and returns a function that ends it. */
  begin(leader: Pod, pods: Deployment): () => void;
}

const TROUBLES: Readonly<Record<SlowPart, Trouble>> = {
  "hung-disk": { fnId: "ordinary", pauseMsMax: 5_000, begin: (one) => slowDown([one], LASTS_MS) },
  // The Service may lead the runner to the stopped pod again and again, at a second each.
  "stopped-leader": {
    fnId: "durable",
    pauseMsMax: 15_000,
    begin: ({ process }) => {
      process.pausedUntilMs = machine().kernel.nowMs + LASTS_MS;
      return () => undefined;
    },
  },
  // As if a firewall had forgotten the connections of the runner and the gateway to the members.
  "silent-links": {
    fnId: "durable",
    pauseMsMax: 8_000,
    begin: (_, { members }) => {
      const processes = members.map(({ process }) => process);
      for (const socket of processes.flatMap((one) => machine().network.acceptedBy(one))) {
        const { peer } = socket;
        if (peer === undefined || processes.includes(peer.owner)) continue;
        socket.isMuted = peer.isMuted = true;
      }
      return () => undefined;
    },
  },
  // After the election, the first call waits for more syncs.
  "slow-election": {
    fnId: "ordinary",
    pauseMsMax: 10_000,
    begin: (leader, { members }) => {
      const speedUp = slowDown(members, 700);
      leader.kill();
      return () => {
        speedUp();
        leader.start();
      };
    },
  },
};

function slowDown(pods: readonly Pod[], ms: number): () => void {
  const set = (slowMs: number): void => {
    for (const { disk } of pods) if (disk !== undefined) disk.slowMs = slowMs;
  };
  set(ms);
  return () => set(0);
}

/** Runs calls through the fault, each until it is answered, and returns the violations. */
export async function runSlowPart(
  plot: SlowPart,
  orders: Orders,
  pods: Deployment,
): Promise<readonly string[]> {
  const { kernel } = machine();
  const trouble = TROUBLES[plot];
  const connection = connect();
  const call = async (order: Order): Promise<void> => {
    await eventually(`the answer of ${order.id}`, () => orders.send(connection, order, 20_000));
  };
  await call(orders.add(0, 1, "durable"));
  await kernel.sleep(kernel.between(0, 1_000));
  await call(orders.add(0, 1));
  const leader = pods.members.find(({ process }) => process.name === orders.leader);
  assert(leader !== undefined, "a member has called the runner");
  const [startMs, first] = [kernel.nowMs, orders.all.length];
  const end = trouble.begin(leader, pods);
  const calls: Promise<void>[] = [];
  const hasResumed = (): boolean => orders.all.slice(first).some((one) => one.answeredMs);
  while (!hasResumed() && kernel.nowMs < startMs + LASTS_MS) {
    calls.push(call(orders.add(orders.all.length, 1, trouble.fnId)));
    await kernel.sleep(CALL_EVERY_MS);
  }
  const pauseMs = Math.round(kernel.nowMs - startMs);
  end();
  await Promise.all(calls);
  return pauseMs > trouble.pauseMsMax ? [`progress: calls paused for ${pauseMs} ms`] : [];
}

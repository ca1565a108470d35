// The cases with a member that is slow or silent, and closes no connection.
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

import type { Server } from "#test/bench/classes/server.ts";
import { below } from "#test/bench/odgm/report.ts";

import { Stream } from "./load.ts";
import type { Pods } from "./pods.ts";
import { tellEffects, type Tell } from "./surges.ts";

/** The faults, with the pause in seconds that each must stay below. */
export const PAUSES = { "hung-syncs": 5, "stopped-leader": 3, "slow-election": 8 } as const;

const FAULT_MS = 20_000;

/** Offers calls through a fault, and reports when the first that began after it was answered. */
export async function runFault(
  server: Server,
  fault: keyof typeof PAUSES,
  { pods, tell }: { readonly pods: Pods; readonly tell: Tell },
): Promise<void> {
  const pidsOf = (role: RegExp): number[] =>
    server.processes().flatMap(({ name, pid }) => (role.test(name) ? [pid] : []));
  const signalLeader = (signal: NodeJS.Signals): void =>
    pidsOf(/^leader/).forEach((pid) => process.kill(pid, signal));
  const stream = new Stream(server, { objects: 200, ms: 0, patienceMs: FAULT_MS });
  let isOver = false;
  const load = stream.offer(50, () => !isOver);
  await sleep(2_000);
  const speedUp =
    fault === "hung-syncs"
      ? pods.slowSyncs(pidsOf(/^leader/), 10 * FAULT_MS)
      : pods.slowSyncs(pidsOf(/^follower/), fault === "slow-election" ? 700 : 0);
  if (fault !== "hung-syncs") signalLeader("SIGSTOP");
  const [startMs, first] = [performance.now(), stream.calls.length];
  const pauseMs = (): number =>
    Math.min(...stream.calls.slice(first).map(({ endMs = Infinity }) => endMs - startMs));
  while (pauseMs() === Infinity && performance.now() < startMs + FAULT_MS) await sleep(100);
  speedUp();
  signalLeader("SIGCONT");
  isOver = true;
  await load;
  tell({ bench: "pause", value: pauseMs() / 1_000, unit: "s", target: below(PAUSES[fault], "s") });
  await tellEffects(stream, tell);
}

/**
 * Stands for the Service of the data pods, and returns its address. It gives connections to the
 * members in turn, the leader first, and does not notice that one has stopped.
 */
export async function startService(members: readonly string[]): Promise<string> {
  let connections = 0;
  const service = createServer({ noDelay: true }, (client) => {
    const [host, port] = members[connections++ % members.length]?.split(":") ?? [];
    const member = connect({ host, port: Number(port), noDelay: true });
    client.pipe(member).pipe(client);
    client.on("error", () => member.destroy());
    member.on("error", () => client.destroy());
  });
  await once(service.unref().listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(service.address() as AddressInfo).port}`;
}

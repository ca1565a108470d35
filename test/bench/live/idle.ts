// The memory of idle sockets, in servers that have had no other load.
import { setTimeout as delay } from "node:timers/promises";

import type { Server } from "#test/bench/classes/server.ts";
import { ownMemoryMb } from "#test/bench/operator/proc.ts";

import { Room } from "./room.ts";
import type { Plan, Subject } from "./subject.ts";

/** workerd hibernates an object after ten seconds. */
const SETTLE_MS = 13_000;

/**
 * Fills rooms on both sides, and reports by how much the memory of their processes has grown. The
 * peer's figure has the ratio of ours to it. `retainedBytes` is that of our gateway.
 */
export async function measureIdle(
  subjects: readonly [ours: Subject, peer: Subject],
  retainedBytes: () => Promise<number>,
  plan: Plan,
): Promise<void> {
  const { clients, idleSockets: sockets, reporter, say } = plan;
  say(`${sockets} idle sockets`);
  const emptyBytes = await retainedBytes();
  const sides = subjects.map((subject) => ({ subject, before: memoryOf(subject.server) }));
  const rooms: Room[] = [];
  const fill = async (subject: Subject): Promise<void> => {
    for (let at = 0; at < sockets; at += clients) rooms.push(await Room.open(subject, plan));
  };
  await Promise.all(subjects.map(fill));
  await delay(SETTLE_MS);
  const unit = "kB per socket";
  let ours: number | undefined;
  for (const { subject, before } of sides) {
    const of = { server: subject.server.name, sockets };
    let value = 0;
    for (const [process, mb] of memoryOf(subject.server)) {
      const beforeMb = before.get(process) ?? 0;
      const part = { ...of, process, beforeMb: Math.round(beforeMb) };
      reporter.tell({ bench: "idle.resident", of: part, value: mb, unit: "MB" });
      value += ((mb - beforeMb) * 1000) / sockets;
    }
    const ratios = ours === undefined ? [] : [ours / value];
    reporter.tell({ bench: "idle.growth", of, value, unit, ratios });
    ours ??= value;
  }
  const value = ((await retainedBytes()) - emptyBytes) / 1000 / sockets;
  reporter.tell({ bench: "idle.gatewayRetained", of: { sockets }, value, unit });
  for (const room of rooms) room.assertConnected();
  for (const room of rooms) room.close();
}

/** Resident memory without mapped files, in MB, by the name of the process. */
function memoryOf(server: Server): ReadonlyMap<string, number> {
  const used = new Map<string, number>();
  for (const { name, pid } of server.processes()) {
    used.set(name, (used.get(name) ?? 0) + (ownMemoryMb(pid) ?? Number.NaN));
  }
  return used;
}

// Two equal rooms, of which one also has clients that never read their socket.
import { below, belowTimes, median } from "#test/bench/odgm/report.ts";

import { Room, type Run } from "./room.ts";
import { interleave, ratiosOf, usersOf, type Plan, type Subject } from "./subject.ts";

/** At 250 messages a second, this nears a room's limit, and fills every buffer within 3 s. */
const TEXT_LENGTH = 800;
const FILL_SECONDS = 2;
/** A channel's credit, its unread events and its socket's buffer add up to a little more. */
const KIB_MAX = 512;

/**
 * Reports the readers' p99 with the ratio to the other room, and the gateway's memory before the
 * clients come and after the last round. The gateway cuts them after a minute, which fails the run.
 */
export async function measureNonReaders(
  subject: Subject,
  retainedBytes: () => Promise<number>,
  plan: Plan,
): Promise<void> {
  const { clients, reporter, say, seconds } = plan;
  const guests = usersOf(2 * clients).slice(clients);
  const rooms = [await Room.open(subject, plan), await Room.open(subject, plan, guests)] as const;
  const [, stalled] = rooms;
  say("non-readers: warm-up");
  await stalled.run(FILL_SECONDS, TEXT_LENGTH);
  const withoutBytes = await retainedBytes();
  for (const { socket } of await stalled.join(guests, () => undefined)) socket.pause();
  await stalled.run(FILL_SECONDS, TEXT_LENGTH);
  const sides = rooms.map((room) => (): Promise<Run> => room.run(seconds, TEXT_LENGTH));
  const results = await interleave("non-readers", sides, plan);
  const withBytes = await retainedBytes();
  const [without = [], beside = []] = results.map((runs) => runs.map(({ p99 }) => p99));
  reporter.tell({
    bench: "nonReaders.othersP99",
    of: { clients, withoutMs: median(without).toFixed(1) },
    value: median(beside),
    unit: "ms",
    ratios: ratiosOf(beside, without),
    target: belowTimes(1.5),
  });
  const [withoutMb = "", withMb = ""] = [withoutBytes, withBytes].map((bytes) =>
    (bytes / 1e6).toFixed(1),
  );
  reporter.tell({
    bench: "nonReaders.gatewayMemory",
    of: { clients, withoutMb, withMb },
    value: (withBytes - withoutBytes) / 1024 / clients,
    unit: "KiB per client",
    target: below(KIB_MAX, "KiB"),
  });
  for (const room of rooms) {
    room.reportWrong(room === stalled ? "beside non-readers" : "large");
    room.close();
  }
}

// The cost and delay of deliveries in one room, beside workerd.
import { atLeastTimes, median } from "#test/bench/odgm/report.ts";

import { Room, type Run } from "./room.ts";
import { interleave, ratiosOf, type Plan, type Subject } from "./subject.ts";

const FIGURES = [
  ["perCpuSecond", "deliveries per CPU second"],
  ["p50", "ms"],
  ["p99", "ms"],
  ["batch", "messages per frame"],
] as const;

/** One load on our server, and on its peers. */
export interface Comparison {
  readonly load: string;
  readonly ours: Subject;
  /** `least` is the target for our deliveries per CPU second, divided by the peer's. */
  readonly peers: readonly { readonly subject: Subject; readonly least: number }[];
}

/** Measures all sides in interleaved rounds. A peer's figure has the ratio of ours to it. */
export async function compare({ load, ours, peers }: Comparison, plan: Plan): Promise<void> {
  const { reporter, say, seconds, warmUpSeconds } = plan;
  const rooms: Room[] = [];
  for (const subject of [ours, ...peers.map((peer) => peer.subject)]) {
    rooms.push(await Room.open(subject, plan));
  }
  say(`${load}: warm-up`);
  const warmPeers = async (): Promise<void> => {
    for (const room of rooms.slice(1)) await room.warmUp(warmUpSeconds / peers.length);
  };
  await Promise.all([rooms[0]?.warmUp(warmUpSeconds), warmPeers()]);
  const sides = rooms.map((room) => (): Promise<Run> => room.run(seconds));
  const results = await interleave(load, sides, plan);
  for (const [at, room] of rooms.entries()) {
    const [runs = [], ourRuns = [], peer] = [results[at], results[0], peers[at - 1]];
    const of = { load, rate: plan.rate, server: room.subject.name };
    for (const [figure, unit] of FIGURES) {
      const [values, own] = [runs.map((run) => run[figure]), ourRuns.map((run) => run[figure])];
      const ratios = peer === undefined ? [] : ratiosOf(own, values);
      const target = peer && figure === "perCpuSecond" ? atLeastTimes(peer.least) : undefined;
      reporter.tell({
        bench: `deliveries.${figure}`,
        of,
        value: median(values),
        unit,
        ratios,
        target,
      });
    }
    for (const process of runs[0]?.cpuMicros.keys() ?? []) {
      const value = median(runs.map(({ cpuMicros }) => cpuMicros.get(process) ?? 0));
      reporter.tell({ bench: "deliveries.cpu", of: { ...of, process }, value, unit: "µs" });
    }
    room.reportWrong(load);
    room.close();
  }
}

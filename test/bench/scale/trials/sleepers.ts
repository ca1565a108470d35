// The heap of a class with many sleeping workflows, beside one with a tenth of them, and the pause
// of its calls while a split moves the sleepers.
import { setTimeout as delay } from "node:timers/promises";

import { storeKeyOf } from "#workloads/core/grid/backup/index.ts";
import { decodeRecord, parseKey, RECORD_KIND } from "#workloads/core/grid/store/index.ts";

import { jsonOf } from "../audit.ts";
import { Callers } from "../callers.ts";
import type { Faults } from "../ledger.ts";
import { objectIdOf } from "../objects.ts";
import type { Footprint } from "../probes.ts";
import { PAUSE_MS_MAX } from "../report.ts";
import type { SeedRecord } from "../seed.ts";
import type { Session } from "../session.ts";
import { OBJECTS_PATH, ROLES, type Bed, type Findings } from "./bed.ts";
import { alternate, comparisonOf, rounded } from "./rounds.ts";
import { methodOf, SLEEPER_KEY, Sleepers, STEP_MARKS } from "./sleeper-records.ts";

/** The difference of two collected heaps that counts as noise. */
const HEAP_NOISE_MB = 4;
/** Calls that are answered before the split begins, and again after it has ended. */
const MARGIN_CALLS = 50;
const RESUME_MS = 60_000;
const WAIT_MS = 300 * 86_400_000;

/** The class of the sleepers. */
export const SLEEPERS_SOURCE = `import { method, OaaSObject, remote, sleep, until } from "oaas";

export default class Cart extends OaaSObject {
  count = 0;
  woken = false;

  @method({ workflow: true })
  async nap({ id }: { id: string }) {
    await sleep("nap", { after: ${WAIT_MS} });
    return "rested " + id;
  }

  @method({ workflow: true })
  async watch({ id }: { id: string }) {
    const mark = await this.step("mark", () => "${STEP_MARKS.run} " + id);
    const woken = await until("woken", remote<Cart>(this.ref).isWoken, { after: ${WAIT_MS} });
    return woken ? mark : "late";
  }

  @method()
  add() {
    return ++this.count;
  }

  @method()
  wake() {
    this.woken = true;
  }

  @method({ readonly: true })
  isWoken() {
    return this.woken;
  }
}
`;

/** A class with its sleepers. */
export interface Loaded {
  readonly session: Session;
  readonly all: Sleepers;
  readonly loadSeconds: number;
}

/** Compares the heaps, splits the large class, and checks every sleeper of it. */
export async function sleepers(bed: Bed, faults: Faults): Promise<Findings> {
  const { objects, say } = bed.options;
  const fewer = Math.floor(objects / 10);
  const [large, small] = [
    await loadSleepers(bed, objects, faults),
    await loadSleepers(bed, fewer, faults),
  ];
  const collectIn = ({ session }: Loaded) => {
    return () => session.cluster.probes.collect();
  };
  const pairs = await alternate([collectIn(large), collectIn(small)], bed.options, 1);
  await bed.close(small.session);
  const heaps = ROLES.map((role) => {
    const largest = (all: readonly Footprint[]): number =>
      Math.max(...all.filter((one) => one.role === role).map(({ heapMb }) => heapMb));
    return [role, comparisonOf(pairs.map(([one, two]) => [largest(one), largest(two)]))] as const;
  });
  const heapMb = Object.fromEntries(heaps);
  say(`splitting; loaded in ${large.loadSeconds} s, heaps in MB: ${JSON.stringify(heapMb)}`);
  const split = await splitUnderCalls(bed, large.session, faults);
  say(`checking; the split: ${JSON.stringify(split)}`);
  await auditSleepers(large, faults);
  await resume(large.session, large.all.sample.watch, faults);
  const { loadSeconds } = large;
  return {
    figures: { sleepers: objects, referenceSleepers: fewer, loadSeconds, heapMb, split },
    aims: {
      heap: heaps.every(([, { subject, reference }]) => subject - reference <= HEAP_NOISE_MB),
      pause: split.pauseMs <= PAUSE_MS_MAX,
    },
  };
}

/** Suspends two real workflows, replaces them with copies, and awaits the naps that are due. */
export async function loadSleepers(bed: Bed, count: number, faults: Faults): Promise<Loaded> {
  const session = await bed.open(SLEEPERS_SOURCE, count);
  for (const number of [0, 1]) {
    const id = objectIdOf(number);
    const path = `${OBJECTS_PATH}/${id}/invokes/${methodOf(number)}`;
    const request = { method: "POST", path, key: SLEEPER_KEY, json: { id }, status: 202 } as const;
    await session.cluster.gateway.send(request);
  }
  const real: SeedRecord[] = [];
  await session.readRecords((record) => real.push(record));
  const all = new Sleepers(count, real);
  const loadSeconds = await bed.load(session, all.records());
  await resume(session, all.sample.nap, faults);
  return { session, all, loadSeconds };
}

/** Wakes those of the sleepers that wait for a condition, and checks the result of each. */
async function resume({ cluster }: Session, numbers: readonly number[], faults: Faults) {
  const check = async (number: number): Promise<void> => {
    const [id, method] = [objectIdOf(number), methodOf(number)];
    const path = `${OBJECTS_PATH}/${id}`;
    if (method === "watch") await cluster.gateway.request("POST", `${path}/invokes/wake`, "wake");
    const resultPath = `${path}/results/${method}/async/${SLEEPER_KEY}`;
    const late = delay(RESUME_MS, undefined, { ref: false });
    const result = await Promise.race([cluster.gateway.request("GET", resultPath), late]);
    if (result === undefined) {
      const calls = await cluster.gateway.request("GET", `${path}/calls`);
      throw new Error(`${id} has not resumed: ${calls}`);
    }
    const wanted = JSON.stringify(`${method === "nap" ? "rested" : STEP_MARKS.copied} ${id}`);
    if (result !== wanted) faults.add(`${id} has returned ${result}, not ${wanted}`);
  };
  await Promise.all(numbers.map(check));
}

async function splitUnderCalls(bed: Bed, { cluster, ledger, state }: Session, faults: Faults) {
  const { callsPerSecond } = bed.options;
  const callers = new Callers({ cluster, ledger, faults, mix: "add", callsPerSecond });
  await callers.more(MARGIN_CALLS);
  cluster.probes.takePeaks();
  const startedMs = performance.now();
  state.layout = { ...state.layout, partitions: 2 * state.layout.partitions };
  await cluster.settle();
  const seconds = rounded((performance.now() - startedMs) / 1000);
  await cluster.awaitPreferredLeaders();
  await callers.more(MARGIN_CALLS);
  await callers.stop();
  const { turnMs = 0, memoryMb = 0 } = cluster.probes.takePeaks().get("member") ?? {};
  return {
    partitions: state.layout.partitions,
    seconds,
    calls: callers.answered,
    pauseMs: Math.round(callers.longestMs),
    turnMs: Math.round(turnMs),
    memoryMb: Math.round(memoryMb),
  };
}

/** Checks the records of all sleepers, and the counters of the called objects. */
export async function auditSleepers({ session, all }: Loaded, faults: Faults): Promise<void> {
  const counts = new Map<string, number>();
  await session.readRecords((record) => {
    all.take(record, faults);
    if (record.key[0] === 0) return;
    const { id, kind } = parseKey(storeKeyOf(record.key));
    if (kind !== RECORD_KIND.object) return;
    counts.set(id, Number(jsonOf(decodeRecord(record.value), "count")));
  });
  all.finish(faults);
  const { ledger } = session;
  for (let index = 0; index < ledger.size; index += 1) {
    const number = ledger.objectAt(index);
    ledger.observe(number, counts.get(objectIdOf(number)) ?? 0, faults);
  }
}

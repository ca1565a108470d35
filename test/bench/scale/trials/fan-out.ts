// Time and memory of a workflow that makes many calls through children, beside a tenth of them.
import type { Faults } from "../ledger.ts";
import { OBJECTS_PATH, ROLES, type Bed, type Findings } from "./bed.ts";
import { comparisonOf } from "./rounds.ts";

const CALLS_MAX = 100_000;
const CALLS_PER_CHILD = 250;
/** Ten times the calls may cost this many times as much. */
const RATIO_MAX = 12.5;

const SOURCE = `import { method, OaaSObject, remote } from "oaas";

export default class Cart extends OaaSObject {
  count = 0;

  @method({ workflow: true })
  async spread(sizes: number[]) {
    return await Promise.all(sizes.map((size, at) => remote<Cart>(this.ref.cls, "part-" + at).part(size)));
  }

  @method({ workflow: true })
  async part(size: number) {
    let last = 0;
    for (let item = 0; item < size; item += 1) last = await remote<Cart>(this.ref).add(item);
    return last;
  }

  @method()
  add(_item: number) {
    return ++this.count;
  }

  @method({ readonly: true })
  read() {
    return this.count;
  }
}
`;

/** Runs both sizes, each on a new class and through a kill. */
export async function fanOut(bed: Bed, faults: Faults): Promise<Findings> {
  const calls = Math.min(bed.options.objects, CALLS_MAX);
  const referenceCalls = Math.floor(calls / 10);
  const small = await spread(bed, referenceCalls, faults);
  const large = await spread(bed, calls, faults);
  const seconds = comparisonOf([[large.seconds, small.seconds]]);
  const memory = ROLES.map((role) => {
    const [one, two] = [large.peaks.get(role), small.peaks.get(role)];
    return [role, comparisonOf([[one?.memoryMb ?? NaN, two?.memoryMb ?? NaN]])] as const;
  });
  return {
    figures: { calls, referenceCalls, seconds, memoryMb: Object.fromEntries(memory) },
    aims: {
      time: seconds.ratio <= RATIO_MAX,
      memory: memory.every(([, { ratio }]) => ratio <= RATIO_MAX),
    },
  };
}

async function spread(bed: Bed, calls: number, faults: Faults) {
  const session = await bed.open(SOURCE);
  const { cluster } = session;
  const sizes = Array.from({ length: Math.ceil(calls / CALLS_PER_CHILD) }, (_, at) =>
    Math.min(CALLS_PER_CHILD, calls - at * CALLS_PER_CHILD),
  );
  const countOf = async (part: number): Promise<number> =>
    Number(await cluster.gateway.request("POST", `${OBJECTS_PATH}/part-${part}/invokes/read`));
  const kill = async (): Promise<void> => {
    const middle = Math.floor(sizes.length / 2);
    const third = (sizes[middle] ?? 0) / 3;
    await cluster.until("a third of a child's calls", async () => (await countOf(middle)) >= third);
    await cluster.killMembers([1]);
    await Promise.all([cluster.restartRunner(), cluster.startMembers([1])]);
  };
  cluster.probes.takePeaks();
  const startedMs = performance.now();
  const path = `${OBJECTS_PATH}/parent/invokes/spread`;
  const request = { method: "POST", path, key: "spread", json: sizes } as const;
  const [result] = await Promise.all([cluster.gateway.send(request), kill()]);
  const seconds = (performance.now() - startedMs) / 1000;
  const peaks = cluster.probes.takePeaks();
  bed.options.say(`${calls} calls in ${Math.round(seconds)} s`);
  if (result !== JSON.stringify(sizes)) faults.add(`the workflow has returned ${result}`);
  for (const [part, size] of sizes.entries()) {
    const count = await countOf(part);
    if (count !== size) faults.add(`child ${part} has made ${count} calls, not ${size}`);
  }
  await bed.close(session);
  return { seconds, peaks };
}

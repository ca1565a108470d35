// Compares a TypeScript class method with the same function written by hand. Both are real programs
// on this machine, both are Exclusive, and this process calls them through odgm. Prints one JSON
// line each, with calls per CPU second of the function and of all programs that serve the call.
//   npm run bench -- sdk [--seconds 5] [--rounds 3] [--objects 1000] [--callers 32]
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";

import { stop } from "esbuild";

import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { startProgram, type Program } from "#test/conformance/gateway/support/process.ts";
import { COLLECTION, Grid } from "#test/conformance/odgm/support/members.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";
import { checkSource } from "#workloads/runner/check.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
/** The clock tick rate of Linux on all machines that we know. */
const TICKS_PER_SECOND = 100;
const SOURCE = `import { method, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;

  @method()
  add({ amount }: { amount: number }) {
    this.count += amount;
    return { count: this.count };
  }
}
`;

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "5" },
    rounds: { type: "string", default: "3" },
    objects: { type: "string", default: "1000" },
    callers: { type: "string", default: "32" },
  },
});
const wanted = {
  seconds: Number(values.seconds),
  rounds: Number(values.rounds),
  objects: Number(values.objects),
  callers: Number(values.callers),
};
for (const [name, value] of Object.entries(wanted)) {
  if (Number.isInteger(value) && value > 0) continue;
  console.error(`--${name} must be a whole number above 0`);
  process.exit(2);
}

/** Seconds of processor time that a process has had. */
async function cpuSeconds(pid: number): Promise<number> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8");
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

const folder = scratch();
await checkSource(SOURCE, "counter.ts", join(folder, "class.mjs"));
const grid = await Grid.make({ isPlain: true });
const { odgm } = await grid.start(0);
await grid.format();
const address = odgm.at("grpc");
const env = renderFunctionEnv({ port: 0, odgmService: address, class: COLLECTION });
const start = (main: string, args: readonly string[]): Promise<Program> =>
  startProgram("function", args, "functions are served", env, join(ROOT, "workloads", main));
const programs = {
  add: await start("runner/main.ts", ["serve", folder]),
  increment: await start("sdk/samples/counter/main.ts", []),
};
const functions = Object.entries(programs).map(([name, { fields }]) => {
  const url = `http://127.0.0.1:${Number(fields["port"])}`;
  return { name, url, concurrency: "Exclusive" };
});
await grid.rollOut(0n, grid.spec(4, { functions }));
const client = createGrpcClient(OprcFunction, { address });

interface Measured {
  readonly calls: number;
  readonly functionSeconds: number;
  readonly allSeconds: number;
}

async function measure(fnId: keyof typeof programs, seconds: number): Promise<Measured> {
  const function_ = programs[fnId].pid;
  const grid_ = odgm.child.pid ?? 0;
  const before = [await cpuSeconds(function_), await cpuSeconds(grid_)] as const;
  const endsAtMs = performance.now() + seconds * 1_000;
  let calls = 0;
  const payload = Buffer.from('{"amount":1}');
  const caller = async (): Promise<void> => {
    while (performance.now() < endsAtMs) {
      const objectId = `${fnId}-${Math.floor(Math.random() * wanted.objects)}`;
      await client.invokeObj({ clsId: COLLECTION, fnId, objectId, payload }, { timeoutMs: 30_000 });
      calls += 1;
    }
  };
  await Promise.all(Array.from({ length: wanted.callers }, caller));
  const functionSeconds = (await cpuSeconds(function_)) - before[0];
  const gridSeconds = (await cpuSeconds(grid_)) - before[1];
  return { calls, functionSeconds, allSeconds: functionSeconds + gridSeconds };
}

const sums = { add: [0, 0, 0], increment: [0, 0, 0] };
for (const fn of ["add", "increment"] as const) await measure(fn, 2);
for (let round = 0; round < wanted.rounds; round += 1) {
  for (const fn of ["add", "increment"] as const) {
    const { calls, functionSeconds, allSeconds } = await measure(fn, wanted.seconds);
    sums[fn] = [calls, functionSeconds, allSeconds].map((value, at) => value + (sums[fn][at] ?? 0));
  }
}
const rates = Object.entries(sums).map(([fn, [calls = 0, own = 1, all = 1]]) => {
  const what = fn === "add" ? "class" : "by hand";
  const rate = { what, calls, perFunctionCpuSecond: calls / own, perCpuSecond: calls / all };
  console.log(JSON.stringify(rate));
  return rate;
});
const [ofClass, byHand] = rates;
const ratio = (ofClass?.perCpuSecond ?? 0) / (byHand?.perCpuSecond ?? 1);
console.log(JSON.stringify({ what: "class / by hand", perCpuSecond: Number(ratio.toFixed(2)) }));

client.close();
await Promise.all(Object.values(programs).map((program) => program.stop()));
grid.close();
await clearAll();
await stop();

// Measures the cost of one call on the public API with a native load tool (go/unary): gRPC and
// REST, at odgm and through the gateway, and a stateless function called directly and through the
// gateway. Direct and gateway runs alternate, so that each ratio compares neighbouring runs.
import { FUNCTION_ENV } from "#api/workload/oaas/programs/function.ts";
import { startProgram } from "#test/conformance/gateway/support/process.ts";

import { below, median, type Reporter } from "./report.ts";
import { nodeArgs } from "./subject.ts";
import { buildTool, runTool, Surface, type CountedRun, type Run } from "./surface.ts";

const WARM_UP_SECONDS = 1;
/** The rate of calls at which the target for a stateless echo applies. */
const ECHO_PER_SECOND = 500;
const ECHO = "echo";

/** Options of the benchmark of unary calls. */
export interface UnaryOptions {
  readonly odgm: string;
  readonly gateway: string;
  readonly echo: string;
  readonly sizes: readonly number[];
  readonly concurrency: number;
  readonly keys: number;
  readonly seconds: number;
  readonly pairs: number;
  readonly say: (line: string) => void;
}

interface Subjects {
  readonly tool: string;
  readonly surface: Surface;
  /** Address of the echo function. */
  readonly echo: string;
}

/** The routes of a call: directly to odgm, or through the gateway over either protocol. */
const PATHS = ["direct", "gateway", "gateway-rest"] as const;
type Path = (typeof PATHS)[number];

/** Measures unary calls with one Basic shard, a gateway in front of it and an echo function. */
export async function unary(options: UnaryOptions, reporter: Reporter): Promise<void> {
  // Run the function in its own process, as in a pod, so that this process cannot delay it.
  const nodeOptions = nodeArgs("sdk/samples/echo").join(" ");
  const functionEnv = { [FUNCTION_ENV.port]: "0", NODE_OPTIONS: nodeOptions };
  const served = "functions are served";
  const functions = await startProgram("echo", [], served, functionEnv, options.echo);
  const echoAddress = `127.0.0.1:${Number(functions.fields["port"])}`;
  const surface = await Surface.start(options, {
    functions: [{ name: ECHO, stateless: true, url: `http://${echoAddress}` }],
  });
  const subjects = { tool: await buildTool(options.say), surface, echo: echoAddress };
  for (const valueBytes of options.sizes) await records(subjects, options, valueBytes, reporter);
  await echo(subjects, options, reporter);
  await surface.end();
  await functions.stop();
}

async function records(
  { tool, surface }: Subjects,
  options: UnaryOptions,
  valueBytes: number,
  reporter: Reporter,
): Promise<void> {
  const { concurrency, seconds, pairs, keys } = options;
  const call = (path: Path, operation: "set" | "get", forSeconds: number): Promise<CountedRun> => {
    const flags = { operation, size: valueBytes, concurrency, keys, seconds: forSeconds };
    const protocol = path === "gateway-rest" ? "rest" : "grpc";
    return surface.call(tool, path === "direct" ? "odgm" : "gateway", { ...flags, protocol });
  };
  // Write every key before any is read.
  const everything = { operation: "set", size: valueBytes, concurrency, keys, all: true } as const;
  await surface.call(tool, "odgm", everything);
  for (const path of PATHS) await call(path, "set", WARM_UP_SECONDS);
  for (const operation of ["set", "get"] as const) {
    const rounds: Readonly<Record<Path, CountedRun>>[] = [];
    for (let pair = 0; pair < pairs; pair += 1) {
      const direct = await call("direct", operation, seconds);
      const gateway = await call("gateway", operation, seconds);
      rounds.push({
        direct,
        gateway,
        "gateway-rest": await call("gateway-rest", operation, seconds),
      });
      options.say(JSON.stringify({ operation, valueBytes, ...rounds.at(-1) }));
    }
    for (const path of PATHS) {
      tell(reporter, { operation, path, valueBytes, concurrency }, rounds, path);
    }
  }
}

const FIGURES = [
  ["calls", "perSecond", "1/s"],
  ["calls-per-cpu-second", "perCpuSecond", "1/s"],
  ["p50", "p50Ms", "ms"],
  ["p99", "p99Ms", "ms"],
] as const;

function tell(
  reporter: Reporter,
  of: Readonly<Record<string, string | number>>,
  rounds: readonly Readonly<Record<Path, CountedRun>>[],
  path: Path,
): void {
  for (const [name, field, unit] of FIGURES) {
    const value = median(rounds.map((round) => round[path][field]));
    const ratios = rounds.map((round) => round[path][field] / round.direct[field]);
    reporter.tell({
      bench: `unary.${name}`,
      of,
      value,
      unit,
      ...(path === "direct" ? {} : { ratios }),
    });
  }
}

/**
 * Measures the latency that the gateway adds to a function call, at a rate that both handle easily.
 */
async function echo(subjects: Subjects, options: UnaryOptions, reporter: Reporter): Promise<void> {
  const { seconds, pairs, keys } = options;
  const { tool, surface, echo: address } = subjects;
  const rate = ECHO_PER_SECOND;
  const flags = { operation: "invoke", function: ECHO, size: 100, keys, rate } as const;
  const call = (to: "function" | "gateway"): Promise<Run> =>
    runTool(tool, to === "function" ? address : surface.at.gateway, { ...flags, seconds });
  const added: number[] = [];
  await call("function");
  await call("gateway");
  for (let pair = 0; pair < pairs; pair += 1) {
    const [direct, gateway] = [await call("function"), await call("gateway")];
    added.push(gateway.p99Ms - direct.p99Ms);
    options.say(JSON.stringify({ echo: { direct, gateway } }));
  }
  const of = { perSecond: ECHO_PER_SECOND };
  const figure = { bench: "unary.echo-p99-added", of, value: median(added), unit: "ms" };
  reporter.tell({ ...figure, target: below(3, "ms") });
}

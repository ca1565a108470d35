// Compares our gateway and grid with upstream's, which speak the same REST and gRPC. The same
// native tools call them in alternating runs, while both are up. The benchmark does not start
// upstream's programs; the user passes their addresses. Our grid writes to a disk before it
// answers. Upstream does not encrypt traffic between its programs, so ours do not either here.
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";

import { runLoad } from "./load.ts";
import { RecordClient, RecordRequests } from "./records.ts";
import { atLeastTimes, median, type Reporter } from "./report.ts";
import { buildTool, runTool, Surface, type Flags, type Run } from "./surface.ts";
import { failuresText, valueOf } from "./ycsb.ts";

/** The addresses of the upstream programs. */
export interface Upstream {
  /** host:port of upstream's gateway. */
  readonly gateway: string;
  /** host:port of upstream's grid. */
  readonly odgm: string;
  /** An upstream class with one partition. */
  readonly cls: string;
}

/** Options of the comparison with the upstream programs. */
export interface BesideUpstreamOptions {
  readonly odgm: string;
  readonly gateway: string;
  readonly upstream: Upstream;
  readonly sizes: readonly number[];
  readonly keys: number;
  readonly seconds: number;
  readonly pairs: number;
  readonly say: (line: string) => void;
}

/** V8 finishes compiling the hot code only after several hundred thousand calls. */
const WARM_UP_SECONDS = 15;

type At = "gateway" | "odgm";

interface Comparison {
  readonly name: string;
  readonly at: At;
  readonly flags: Kind;
  /** The upstream operation to compare with, if it is of a different kind. */
  readonly reference?: Kind;
  /** Calls our grid over `oaas.DataStream`, where many calls share a message. */
  readonly isBatched?: boolean;
  /** The target: our rate of calls must be at least this multiple of upstream's. */
  readonly target: number;
}

type Kind = Pick<Flags, "protocol" | "operation" | "concurrency">;

const rest = (operation: "set" | "get", concurrency: number): Kind => ({
  protocol: "rest",
  operation,
  concurrency,
});
const grpc = (operation: "set" | "get"): Kind => ({ operation, concurrency: 64 });

const COMPARISONS: readonly Comparison[] = [
  { name: "rest-put-16", at: "gateway", flags: rest("set", 16), target: 1 },
  { name: "rest-put-64", at: "gateway", flags: rest("set", 64), target: 1 },
  { name: "rest-put-256", at: "gateway", flags: rest("set", 256), target: 1 },
  { name: "rest-get", at: "gateway", flags: rest("get", 64), reference: grpc("get"), target: 1 },
  { name: "grpc-set", at: "gateway", flags: grpc("set"), target: 2 },
  { name: "grpc-get", at: "gateway", flags: grpc("get"), target: 2 },
  { name: "odgm-set", at: "odgm", flags: grpc("set"), target: 0.9 },
  { name: "odgm-get", at: "odgm", flags: grpc("get"), target: 1 },
  { name: "odgm-set-batched", at: "odgm", flags: grpc("set"), isBatched: true, target: 1 },
  { name: "odgm-get-batched", at: "odgm", flags: grpc("get"), isBatched: true, target: 1 },
];

/** Compares the calls that have targets. */
export async function besideUpstream(
  options: BesideUpstreamOptions,
  reporter: Reporter,
): Promise<void> {
  const { upstream, keys, seconds, pairs, say } = options;
  const surface = await Surface.start(options, { isPlain: true });
  const tool = await buildTool(say);
  for (const valueBytes of options.sizes) {
    const load = { size: valueBytes, keys };
    type Call = Omit<Flags, "size" | "keys">;
    const ours = (at: At, flags: Call) => surface.call(tool, at, { ...load, ...flags });
    const theirs = (at: At, flags: Call) =>
      runTool(tool, upstream[at], { ...load, ...flags, class: upstream.cls });
    const stream = new RecordClient(
      [surface.at.odgm],
      new RecordRequests(COLLECTION, valueOf(valueBytes)),
    );
    // Write every key before any is read.
    const everything = { ...grpc("set"), all: true };
    await ours("gateway", everything);
    await theirs("gateway", everything);
    // Warm up both sides, so that the first comparison does not run against cold programs.
    await ours("gateway", { ...rest("set", 64), seconds: WARM_UP_SECONDS });
    await theirs("gateway", { ...rest("set", 64), seconds: WARM_UP_SECONDS });
    for (const { name, at, flags, reference = flags, isBatched, target } of COMPARISONS) {
      const rounds: { readonly ours: number; readonly upstream: number }[] = [];
      const call = (): Promise<Pick<Run, "perSecond">> =>
        isBatched === true
          ? streamed(stream, { ...flags, keys, seconds })
          : ours(at, { ...flags, seconds });
      await call();
      for (let pair = 0; pair < pairs; pair += 1) {
        const other = await theirs(at, { ...reference, seconds });
        const own = await call();
        rounds.push({ ours: own.perSecond, upstream: other.perSecond });
        say(JSON.stringify({ name, valueBytes, ours: own, upstream: other }));
      }
      const figure = { bench: `upstream.${name}`, of: { valueBytes }, unit: "1/s" };
      reporter.tell({
        ...figure,
        value: median(rounds.map((round) => round.ours)),
        ratios: rounds.map((round) => round.ours / round.upstream),
        target: atLeastTimes(target),
      });
    }
    stream.close();
  }
  await surface.end();
}

/** Throws if a call failed or a record was missing. */
async function streamed(
  { execute }: RecordClient,
  load: Kind & { readonly keys: number; readonly seconds: number },
): Promise<Pick<Run, "perSecond">> {
  const { operation, concurrency = 1, keys, seconds } = load;
  const { next } = seededRng(keys);
  const kind = operation === "get" ? "read" : "update";
  const result = await runLoad({
    source: {
      next: () => ({ kind, record: Math.floor(next() * keys), length: 0 }),
      inserted: () => undefined,
    },
    execute,
    loop: { kind: "closed", concurrency },
    seconds,
  });
  if (result.failures.size + result.missing > 0) {
    throw new Error(`calls failed: ${failuresText(result)}, ${result.missing} records missing`);
  }
  return { perSecond: result.operations / result.seconds };
}

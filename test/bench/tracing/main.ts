// `npm run bench -- tracing`: what tracing costs in calls per CPU second. Two `oaas dev` serve the
// same load at the same time, so that both see the same machine. The ratio varies by several
// percent from one pair of processes to the next, so the figure is the median over many pairs.
// JSON lines on stdout, progress on stderr. Exit code 1 if tracing that is switched off costs 2 %
// or more.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { runLoad } from "#test/bench/classes/loads.ts";
import type { Server } from "#test/bench/classes/server.ts";
import { oursAt } from "#test/bench/classes/subjects.ts";
import { median, Reporter, type Target } from "#test/bench/odgm/report.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { sourcesAt } from "#test/support/release-at.ts";

const USAGE = `npm run bench -- tracing [OPTIONS]

  --with REVISION     has tracing (the commit that added it)
  --without REVISION  has none (the parent of --with)
  --on RATIO          compares --with at this sampling ratio to --with switched off
  --pairs N           pairs of servers, one after the other (12)
  --rounds N          runs of 4 seconds per pair, after 16 seconds of warm-up (4)
`;
const LOAD = { method: "add", callers: 32, objects: 50 } as const;
const CHEAP: Target = { text: "> 0.98x", ok: ({ ratio = 0 }) => ratio > 0.98 };

const { values } = parseArgs({
  options: {
    with: { type: "string" },
    without: { type: "string" },
    on: { type: "string" },
    pairs: { type: "string", default: "12" },
    rounds: { type: "string", default: "4" },
    help: { type: "boolean", default: false },
  },
});

type Start = ReturnType<typeof oursAt>;

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

async function firstCommit(): Promise<string> {
  const path = "workloads/platform/tracing/spans.ts";
  const argv = ["git", "log", "-1", "--format=%h", "--diff-filter=A", "--", path];
  return (await check(hostRunner, argv)).stdout.trim();
}

/** Calls per CPU second of each server, while all of them are loaded. */
async function measure(servers: readonly Server[], seconds: number): Promise<readonly number[]> {
  const runs = await Promise.all(servers.map((server) => runLoad(server, LOAD, seconds)));
  return runs.map(
    ({ cpuMicros }) => 1e6 / [...cpuMicros.values()].reduce((sum, used) => sum + used, 0),
  );
}

/** Starts the servers in this order, and returns the mean calls per CPU second of each. */
async function measurePair(starts: readonly Start[]): Promise<readonly number[]> {
  const servers: Server[] = [];
  try {
    for (const start of starts) await start(scratch(), (server) => servers.push(server));
    await measure(servers, 16);
    const rounds: (readonly number[])[] = [];
    while (rounds.length < Number(values.rounds)) rounds.push(await measure(servers, 4));
    return servers.map((_, at) => rounds.reduce((sum, r) => sum + (r[at] ?? 0), 0) / rounds.length);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
  }
}

/** The two servers take turns at starting first. */
async function compare(starts: readonly Start[], reporter: Reporter): Promise<void> {
  const pairs: (readonly number[])[] = [];
  while (pairs.length < Number(values.pairs)) {
    const isSwapped = pairs.length % 2 === 1;
    const rates = await measurePair(isSwapped ? starts.toReversed() : starts);
    pairs.push(isSwapped ? rates.toReversed() : rates);
    const figures = pairs.at(-1)?.map(Math.round).join(" against ") ?? "";
    say(`pair ${pairs.length} of ${values.pairs}: ${figures} calls per CPU second`);
  }
  const { on } = values;
  reporter.tell({
    bench: "calls.perCpuSecond",
    of: on === undefined ? { tracing: "off", against: "absent" } : { tracing: on, against: "off" },
    value: median(pairs.map(([subject = 0]) => subject)),
    unit: "calls per CPU second",
    ratios: pairs.map(([subject = 0, reference = 0]) => subject / reference),
    target: on === undefined ? CHEAP : undefined,
  });
}

async function run(): Promise<void> {
  for (const name of ["pairs", "rounds"] as const) {
    if (!/^[1-9]\d*$/.test(values[name])) throw new Error(`--${name}: not a positive integer`);
  }
  await ensureHostPrograms(hostRunner, say, [WRK]);
  const subject = values.with ?? (await firstCommit());
  const reference = values.on === undefined ? (values.without ?? `${subject}^`) : subject;
  const sink = createServer((request, response) =>
    request.resume().on("end", () => response.end()),
  );
  await once(sink.listen(0, "127.0.0.1"), "listening");
  const off = { PATH: process.env["PATH"], HOME: process.env["HOME"] };
  const on = {
    ...off,
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${(sink.address() as AddressInfo).port}`,
    OTEL_TRACES_SAMPLER: "parentbased_traceidratio",
    OTEL_TRACES_SAMPLER_ARG: values.on,
  };
  const starts = [
    oursAt(await sourcesAt(subject), values.on === undefined ? off : on),
    oursAt(await sourcesAt(reference), off),
  ];
  const versions = { subject, reference, node: process.versions.node };
  const reporter = new Reporter({ name: "tracing", write: (text) => console.log(text), versions });
  try {
    await compare(starts, reporter);
  } finally {
    sink.close().closeAllConnections();
    await clearAll();
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

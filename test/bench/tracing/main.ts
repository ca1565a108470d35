// `npm run bench -- tracing`: what tracing costs in calls per CPU second. Two `oaas dev` serve the
// same load at the same time, so that both see the same machine. JSON lines on stdout, progress on
// stderr. Exit code 1 if tracing that is switched off costs 2 % or more.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/doors/host-packages.ts";
import { runLoad } from "#test/bench/classes/rounds.ts";
import type { Server } from "#test/bench/classes/server.ts";
import { oursAt } from "#test/bench/classes/subjects.ts";
import type { Target } from "#test/bench/odgm/report.ts";
import { median, Reporter } from "#test/bench/odgm/report.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll, scratch } from "#test/conformance/odgm/odgm-process.ts";
import { sourcesAt } from "#test/support/release-at.ts";

const USAGE = `npm run bench -- tracing [OPTIONS]

  --with REVISION     has tracing (the commit that added it)
  --without REVISION  has none (the parent of --with)
  --on RATIO          compares --with at this sampling ratio to --with switched off
  --rounds N          runs of 4 seconds, after 16 seconds of warm-up (12)
`;
const LOAD = { method: "add", callers: 32, objects: 50 } as const;
const CHEAP: Target = { text: "> 0.98x", ok: ({ ratio = 0 }) => ratio > 0.98 };

const { values } = parseArgs({
  options: {
    with: { type: "string" },
    without: { type: "string" },
    on: { type: "string" },
    rounds: { type: "string", default: "12" },
    help: { type: "boolean", default: false },
  },
});

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

async function firstCommit(): Promise<string> {
  const path = "workloads/platform/tracing/spans.ts";
  const argv = ["git", "log", "-1", "--format=%h", "--diff-filter=A", "--", path];
  return (await check(hostRunner, argv)).stdout.trim();
}

/** Calls per CPU second of each server, while all of them are loaded. */
async function measure(servers: readonly Server[], seconds: number): Promise<readonly number[]> {
  const runs = await Promise.all(servers.map((server) => runLoad(server, LOAD, seconds)));
  return runs.map(({ cpuMicros }) => 1e6 / cpuMicros.reduce((sum, used) => sum + used, 0));
}

async function compare(servers: readonly Server[], reporter: Reporter): Promise<void> {
  say("warm-up");
  await measure(servers, 16);
  const rounds: (readonly number[])[] = [];
  while (rounds.length < Number(values.rounds)) {
    say(`round ${rounds.length + 1} of ${values.rounds}`);
    rounds.push(await measure(servers, 4));
  }
  const { on } = values;
  reporter.tell({
    bench: "calls.perCpuSecond",
    of: on === undefined ? { tracing: "off", against: "absent" } : { tracing: on, against: "off" },
    value: median(rounds.map(([subject = 0]) => subject)),
    unit: "calls per CPU second",
    ratios: rounds.map(([subject = 0, reference = 0]) => subject / reference),
    target: on === undefined ? CHEAP : undefined,
  });
}

async function run(): Promise<void> {
  if (!/^[1-9]\d*$/.test(values.rounds)) throw new Error("--rounds: not a positive integer");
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
  const servers: Server[] = [];
  try {
    for (const start of starts) await start(scratch(), (server) => servers.push(server));
    await compare(servers, reporter);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    sink.close().closeAllConnections();
    await clearAll();
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

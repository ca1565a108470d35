// `npm run bench -- waiting-calls`: how long many durable calls take that each wait for a provider,
// and how late an ordinary and a durable alarm are meanwhile. JSON lines on stdout. Exit code 1 if
// a target was missed.
import { parseArgs } from "node:util";

import { below, exactly, Reporter } from "#test/bench/odgm/report.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";

import { measure } from "./measure.ts";

const USAGE = `npm run bench -- waiting-calls [OPTIONS]

  --calls N     durable calls, each on an object of its own (10000)
  --seconds N   time for which each waits for the provider (30)

The provider and the class each need about 4,000 open files.
`;

const { values } = parseArgs({
  options: {
    calls: { type: "string", default: "10000" },
    seconds: { type: "string", default: "30" },
    help: { type: "boolean", default: false },
  },
});

function count(option: "calls" | "seconds"): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} ${text}: not a positive integer`);
  return Number(text);
}

async function run(): Promise<void> {
  const of = { calls: count("calls"), waitSeconds: count("seconds") };
  const load = { calls: of.calls, waitMs: of.waitSeconds * 1_000, deadlineMs: 900_000 };
  const { seconds, lateMs, requests, waitingMax } = await measure(scratch(), load).finally(
    clearAll,
  );
  const versions = { node: process.versions.node };
  const reporter = new Reporter({
    name: "waiting-calls",
    write: (text) => console.log(text),
    versions,
  });
  const latestMs = lateMs.length === 0 ? Number.NaN : Math.max(...lateMs);
  const figures = [
    { bench: "duration", value: seconds, unit: "s", target: below(180, "s") },
    { bench: "latest-alarm", value: latestMs, unit: "ms", target: below(2_000, "ms") },
    { bench: "alarms", value: lateMs.length, unit: "alarms" },
    { bench: "repeated-steps", value: requests - of.calls, unit: "requests", target: exactly(0) },
    { bench: "concurrency", value: waitingMax, unit: "calls" },
  ];
  for (const figure of figures) reporter.tell({ ...figure, of });
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

// `npm run bench -- classes`: one counter class in `oaas dev`, workerd and Restate. JSON lines on
// stdout, progress on stderr; docs/benchmarks/classes.md has the method. Exit code 1 if a target
// was missed.
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/doors/host-packages.ts";
import { Reporter } from "#test/bench/odgm/report.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll, scratch } from "#test/conformance/odgm/odgm-process.ts";

import { measureRounds } from "./rounds.ts";
import type { Server } from "./server.ts";
import { installPeers, PEER_VERSIONS, startOurs, startRestate, startWorkerd } from "./subjects.ts";

const USAGE = `npm run bench -- classes [OPTIONS]

  --rounds N    runs of each server, per load (5)
  --seconds N   length of a run (3)
  --warm-up N   seconds of writes to each server before the first run (10)
  --alone       measures only ours, and installs nothing
`;

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "3" },
    "warm-up": { type: "string", default: "10" },
    alone: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

function count(option: "rounds" | "seconds" | "warm-up"): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} ${text}: not a positive integer`);
  return Number(text);
}

async function run(): Promise<void> {
  const [rounds, seconds, warmUpSeconds] = [count("rounds"), count("seconds"), count("warm-up")];
  await ensureHostPrograms(hostRunner, say, [WRK]);
  if (!values.alone) await installPeers(say);
  const commit = await check(hostRunner, ["git", "rev-parse", "--short=10", "HEAD"]);
  const own = { ours: commit.stdout.trim(), node: process.versions.node };
  const versions = values.alone ? own : { ...own, ...PEER_VERSIONS };
  const reporter = new Reporter({ name: "classes", write: (text) => console.log(text), versions });
  const servers: Server[] = [];
  try {
    for (const start of values.alone ? [startOurs] : [startOurs, startWorkerd, startRestate]) {
      await start(scratch(), (server) => servers.push(server));
    }
    await measureRounds(servers, { rounds, seconds, warmUpSeconds, say }, reporter);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    await clearAll();
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

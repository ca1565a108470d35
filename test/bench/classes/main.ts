// `npm run bench -- classes`: one counter class in `oaas dev`, workerd and Restate. JSON lines on
// stdout, progress on stderr; docs/benchmarks/classes.md has the method. Exit code 1 if a target
// was missed.
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { Reporter } from "#test/bench/odgm/report.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";

import { startOursOnRaft } from "./raft-class.ts";
import { measureRounds } from "./rounds.ts";
import type { Server } from "./server.ts";
import { installPeers, PEER_VERSIONS, restateWith, startOurs, startWorkerd } from "./subjects.ts";

const USAGE = `npm run bench -- classes [OPTIONS]

  --rounds N    runs of each server, per load (5)
  --seconds N   length of a run (3)
  --warm-up N   seconds of writes to each server before the first run (20)
  --members N   only the servers with 1 or with 3 members (both)
  --alone       measures only ours, and installs nothing
`;

/** The servers that run side by side, ours first. */
const GROUPS = [
  { members: 1, starts: [startOurs, startWorkerd, restateWith(1)] },
  { members: 3, starts: [startOursOnRaft, restateWith(3)] },
];

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "3" },
    "warm-up": { type: "string", default: "20" },
    members: { type: "string" },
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
  const groups = GROUPS.filter(({ members }) => [undefined, `${members}`].includes(values.members));
  if (groups.length === 0) throw new Error(`--members ${values.members}: give 1 or 3`);
  await ensureHostPrograms(hostRunner, say, [WRK]);
  if (!values.alone) await installPeers(say);
  const commit = await check(hostRunner, ["git", "rev-parse", "--short=10", "HEAD"]);
  const own = { ours: commit.stdout.trim(), node: process.versions.node };
  const versions = values.alone ? own : { ...own, ...PEER_VERSIONS };
  const reporter = new Reporter({ name: "classes", write: (text) => console.log(text), versions });
  for (const { members, starts } of groups) {
    const servers: Server[] = [];
    try {
      for (const start of values.alone ? starts.slice(0, 1) : starts) {
        await start(scratch(), (server) => servers.push(server));
      }
      await measureRounds(servers, { members, rounds, seconds, warmUpSeconds, say }, reporter);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
      await clearAll();
    }
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

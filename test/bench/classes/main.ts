// `npm run bench -- classes`: one counter class in our servers, workerd and Restate. JSON lines on
// stdout, progress and tables on stderr; docs/benchmarks/classes.md has the method. Exit code 1 if
// a target was missed.
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { ensureHostPrograms } from "#hack/cluster/host-packages.ts";
import { Reporter } from "#test/bench/odgm/report.ts";
import { removeBundles } from "#test/bench/odgm/subject.ts";
import { WRK } from "#test/bench/odgm/surface.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { ROOT } from "#test/integration/cli/project-folder.ts";
import { start as startLogin } from "#test/support/oidc-provider.ts";
import { sourcesAt } from "#test/support/release-at.ts";

import { Probes } from "./counts.ts";
import { LOADS, type NamedLoad } from "./loads.ts";
import { oursOnRaft } from "./raft-class.ts";
import { report, tablesOf } from "./report.ts";
import { measure, type Results } from "./rounds.ts";
import type { Server } from "./server.ts";
import { installPeers, oursInDev, PEER_VERSIONS, restateWith, startWorkerd } from "./subjects.ts";

const LOAD_NAMES = [...new Set(LOADS.map(({ name }) => name))];

const USAGE = `npm run bench -- classes [OPTIONS]

  --beside REVISION  also runs this commit of ours, as a further server
  --load NAME        only this load; may be repeated (all)
  --members N        only the servers with 1 or with 3 members (both)
  --rounds N         runs of each server, per load (4)
  --seconds N        length of a run (2)
  --warm-up N        calls to each server before the first run of a method (30000)
  --alone            leaves out workerd and Restate, and installs nothing

The loads are ${LOAD_NAMES.join(", ")}.
`;

/** The servers that run side by side. */
const GROUPS = [
  { members: 1, ours: oursInDev, peers: [startWorkerd, restateWith(1)] },
  { members: 3, ours: oursOnRaft, peers: [restateWith(3)] },
  { members: 3, hasRule: true, ours: oursOnRaft, peers: [] },
];

const { values } = parseArgs({
  options: {
    beside: { type: "string" },
    load: { type: "string", multiple: true, default: LOAD_NAMES },
    members: { type: "string" },
    rounds: { type: "string", default: "4" },
    seconds: { type: "string", default: "2" },
    "warm-up": { type: "string", default: "30000" },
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

function chosenLoads(): readonly NamedLoad[] {
  const unknown = values.load.find((name) => !LOAD_NAMES.includes(name));
  if (unknown !== undefined)
    throw new Error(`--load ${unknown}: give one of ${LOAD_NAMES.join(", ")}`);
  const loads = LOADS.filter(
    ({ name, members }) =>
      values.load.includes(name) && [undefined, `${members}`].includes(values.members),
  );
  if (loads.length === 0) throw new Error(`--members ${values.members}: there is no such load`);
  return loads;
}

async function run(): Promise<void> {
  const [rounds, seconds, warmUpCalls] = [count("rounds"), count("seconds"), count("warm-up")];
  const chosen = chosenLoads();
  const { beside, alone } = values;
  await ensureHostPrograms(hostRunner, say, [WRK]);
  if (!alone) await installPeers(say);
  const roots = new Map([["ours", ROOT]]);
  if (beside !== undefined) roots.set(beside, await sourcesAt(beside));
  const commit = await check(hostRunner, ["git", "rev-parse", "--short=10", "HEAD"]);
  const own = { ours: commit.stdout.trim(), node: process.versions.node };
  const versions = alone ? own : { ...own, ...PEER_VERSIONS };
  const reporter = new Reporter({ name: "classes", write: (text) => console.log(text), versions });
  const all: Results[] = [];
  for (const { members, hasRule, ours, peers } of GROUPS) {
    const loads = chosen.filter((load) => load.members === members && load.hasRule === hasRule);
    if (loads.length === 0) continue;
    const probes = new Probes(scratch());
    const login = hasRule === true ? await startLogin({ audience: "bench" }) : undefined;
    const starts = [...roots].map(([name, root]) => ours({ name, root, env: probes.env, login }));
    const servers: Server[] = [];
    try {
      for (const start of alone ? starts : [...starts, ...peers]) {
        await start(scratch(), (server) => servers.push(server));
      }
      const results = await measure(servers, loads, {
        rounds,
        seconds,
        warmUpCalls,
        probes,
        say,
      });
      report(results, reporter);
      all.push(results);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
      await clearAll();
      await login?.stop();
      removeBundles();
    }
  }
  process.stderr.write(tablesOf(new Map(all.flatMap((results) => [...results]))));
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

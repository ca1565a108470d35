// `npm run bench -- overload`: surges, heavy neighbours, and members that are slow or silent. JSON
// lines on stdout, progress on stderr; docs/benchmarks/overload.md has the method. Exit code 1 if a
// target was missed.
import { existsSync } from "node:fs";
import { parseArgs } from "node:util";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { oursOnRaft } from "#test/bench/classes/raft-class.ts";
import type { Server } from "#test/bench/classes/server.ts";
import { installPeers, restateWith, type Start } from "#test/bench/classes/subjects.ts";
import { exactly, Reporter } from "#test/bench/odgm/report.ts";
import { removeBundles } from "#test/bench/odgm/subject.ts";
import { memoryMb } from "#test/bench/operator/proc.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { ROOT } from "#test/integration/cli/project-folder.ts";
import { sourcesAt } from "#test/support/release-at.ts";

import { Pods } from "./pods.ts";
import { runFault, startService, type PAUSES } from "./slow-parts.ts";
import { ourClass, RESTATE_CLASS } from "./subjects.ts";
import { capacityOf, runBesideHeavy, runBesideStored, runBurst, runSurge } from "./surges.ts";
import type { Surge, Tell } from "./surges.ts";

const SURGE_MS = 20_000;

/** A case. Each runs on new servers. */
interface Case {
  readonly subject?: "isolated" | "Restate";
  readonly run: (server: Server, tell: Tell, pods: Pods) => Promise<void>;
}

function surge(which: Surge): Case["run"] {
  return async (server, tell) => {
    const capacity = await capacityOf(server, which.objects);
    await runSurge(server, which, { capacity, surgeMs: SURGE_MS, tell });
  };
}

function fault(name: keyof typeof PAUSES): Case["run"] {
  return (server, tell, pods) => runFault(server, name, { pods, tell });
}

const SURGES = ([3, 10] as const).flatMap((times) =>
  [200, 1].flatMap((objects) =>
    (["plain", "client"] as const).map((callers): [string, Case] => [
      `${times}x-${objects === 1 ? "one-object-" : ""}${callers}`,
      { run: surge({ times, objects, callers }) },
    ]),
  ),
);

const CASES: Readonly<Record<string, Case>> = {
  ...Object.fromEntries(SURGES),
  "10x-patient-client": {
    run: surge({ times: 10, objects: 200, callers: "client", patienceMs: 4_000 }),
  },
  "3x-crowd": { run: surge({ times: 3, objects: 200, callers: "crowd" }) },
  "3x-restate": { subject: "Restate", run: surge({ times: 3, objects: 200, callers: "plain" }) },
  "beside-heavy": {
    run: async (server, tell) => runBesideHeavy(server, await capacityOf(server, 200), tell),
  },
  "beside-queued": { run: (server, tell) => runBesideStored(server, "queued", tell) },
  "beside-sends": { run: (server, tell) => runBesideStored(server, "sends", tell) },
  "burst-plain": { run: (server, tell) => runBurst(server, {}, tell) },
  "burst-client": { run: (server, tell) => runBurst(server, { usesClient: true }, tell) },
  "burst-one-object-client": {
    run: (server, tell) => runBurst(server, { usesClient: true, objects: 1 }, tell),
  },
  "hung-syncs": { run: fault("hung-syncs") },
  "stopped-leader": { run: fault("stopped-leader") },
  "stopped-leader-isolated": { subject: "isolated", run: fault("stopped-leader") },
  "slow-election": { run: fault("slow-election") },
};

const USAGE = `npm run bench -- overload [OPTIONS]

  --case PATTERN      only the cases that this regular expression matches (all)
  --release REVISION  runs this commit of ours instead

It needs root, for the memory limits. The cases are ${Object.keys(CASES).join(", ")}.
`;

const { values } = parseArgs({
  options: {
    case: { type: "string", default: "" },
    release: { type: "string" },
    help: { type: "boolean", default: false },
  },
});

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

async function startOf({ subject }: Case, pods: Pods): Promise<Start> {
  if (subject === "Restate") {
    await installPeers(say);
    return restateWith(3, 1, RESTATE_CLASS);
  }
  const root = values.release === undefined ? ROOT : await sourcesAt(values.release);
  const source = ourClass(subject === "isolated");
  return oursOnRaft({ name: "ours", root, env: pods.env }, { source, serviceOf: startService });
}

async function runCase(name: string, one: Case, reporter: Reporter): Promise<void> {
  const isOurs = one.subject !== "Restate";
  const tell: Tell = ({ target, ...figure }) =>
    reporter.tell({ ...figure, of: { case: name }, target: isOurs ? target : undefined });
  const pods = await Pods.make(scratch(), say);
  const servers: Server[] = [];
  try {
    const start = await startOf(one, pods);
    await start(scratch(), (server) => servers.push(server));
    for (const server of servers) {
      const pids = server.processes().map(({ pid }) => pid);
      await one.run(server, tell, pods);
      const alive = pids.filter((pid) => existsSync(`/proc/${pid}`));
      const ended = pids.length - alive.length;
      tell({ bench: "restarts", value: ended, unit: "processes", target: exactly(0) });
      const peak = Math.max(...alive.map((pid) => memoryMb(pid).peak));
      tell({ bench: "largest-process", value: peak, unit: "MB" });
    }
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    await clearAll();
    await pods.remove();
    removeBundles();
  }
}

async function run(): Promise<void> {
  const chosen = Object.entries(CASES).filter(([name]) => new RegExp(values.case).test(name));
  if (chosen.length === 0) throw new Error(`--case ${values.case} matches no case; see --help`);
  const revision = ["git", "rev-parse", "--short=10", values.release ?? "HEAD"];
  const ours = (await check(hostRunner, revision)).stdout.trim();
  const versions = { ours, node: process.versions.node };
  const reporter = new Reporter({ name: "overload", write: (text) => console.log(text), versions });
  for (const [name, one] of chosen) {
    say(name);
    await runCase(name, one, reporter);
  }
  if (reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

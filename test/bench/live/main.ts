// `npm run bench -- live`: rooms on WebSockets, beside workerd's. JSON lines on stdout, progress on
// stderr; docs/benchmarks/classes.md has the method. Exit code 1 if a target was missed.
import { parseArgs } from "node:util";

import { assert } from "#api/base/index.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import type { Server } from "#test/bench/classes/server.ts";
import { installPeers, PEER_VERSIONS } from "#test/bench/classes/subjects.ts";
import { Reporter } from "#test/bench/odgm/report.ts";
import { removeBundles } from "#test/bench/odgm/subject.ts";
import { clearAll, scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import { SPACING_MS } from "#workloads/gateway/watch/presence-link.ts";
import { POLL_SPACING_MS } from "#workloads/gateway/watch/watched-object.ts";

import { compare } from "./deliveries.ts";
import { measureIdle } from "./idle.ts";
import { measureNonReaders } from "./non-readers.ts";
import { measureOrdinaryCalls } from "./ordinary-calls.ts";
import { ourBroadcasts, ourFeeds } from "./our-rooms.ts";
import { oursFor, retainedBytes } from "./ours.ts";
import { usersOf, type Plan } from "./subject.ts";
import { startWorkerdRooms, workerdRooms } from "./workerd.ts";

/** The running servers. */
interface Bed {
  readonly ours: Server;
  readonly workerd: Server;
  readonly retained: () => Promise<number>;
}

type Part = (bed: Bed, plan: Plan) => Promise<void>;

/** workerd sends at once, and in batches as far apart as ours. */
function peersOf(workerd: Server, isStored: boolean, least: number) {
  const spacings = [isStored ? POLL_SPACING_MS : SPACING_MS, 0];
  return spacings.map((spacingMs) => ({
    subject: workerdRooms(workerd, { spacingMs, isStored }),
    least,
  }));
}

/** The parts of each group run in this order, on the same servers. */
const GROUPS: readonly Readonly<Record<string, Part>>[] = [
  {
    stored: ({ ours, workerd }, plan) => {
      const comparison = {
        load: "stored",
        ours: ourFeeds(ours),
        peers: peersOf(workerd, true, 0.5),
      };
      return compare(comparison, { ...plan, rate: count("stored-rate") });
    },
    broadcast: ({ ours, workerd }, plan) =>
      compare(
        { load: "broadcast", ours: ourBroadcasts(ours), peers: peersOf(workerd, false, 1) },
        plan,
      ),
    calls: ({ ours }, plan) => measureOrdinaryCalls(ourBroadcasts(ours), plan),
    "non-readers": ({ ours, retained }, plan) =>
      measureNonReaders(ourBroadcasts(ours), retained, plan),
  },
  {
    idle: ({ ours, workerd, retained }, plan) => {
      const peer = workerdRooms(workerd, { spacingMs: SPACING_MS, isStored: false });
      return measureIdle([ourBroadcasts(ours), peer], retained, plan);
    },
  },
];
const PART_NAMES = GROUPS.flatMap((group) => Object.keys(group));

const USAGE = `npm run bench -- live [OPTIONS]

  --part NAME       only this part; may be repeated (all)
  --clients N       clients of a room (50)
  --rate N          broadcasts of a room in a second (250)
  --stored-rate N   stored messages of a room in a second (100)
  --rounds N        runs of each side, per part (4)
  --seconds N       measured length of a run; covers one renewal of grants (3)
  --warm-up N       seconds of each load before its first run (20)
  --idle N          idle sockets (5000)

The parts are ${PART_NAMES.join(", ")}.
`;

const { values } = parseArgs({
  options: {
    part: { type: "string", multiple: true, default: PART_NAMES },
    clients: { type: "string", default: "50" },
    rate: { type: "string", default: "250" },
    "stored-rate": { type: "string", default: "100" },
    rounds: { type: "string", default: "4" },
    seconds: { type: "string", default: "3" },
    "warm-up": { type: "string", default: "20" },
    idle: { type: "string", default: "5000" },
    help: { type: "boolean", default: false },
  },
});

const say = (line: string): void => void process.stderr.write(`bench: ${line}\n`);

function count(option: Exclude<keyof typeof values, "help" | "part">): number {
  const text = values[option];
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${option} ${text}: not a positive integer`);
  return Number(text);
}

async function runGroup(parts: readonly Part[], plan: Plan): Promise<void> {
  const servers: Server[] = [];
  const folder = scratch();
  try {
    await oursFor(usersOf(2 * plan.clients))(folder, (server) => servers.push(server));
    await startWorkerdRooms(scratch(), (server) => servers.push(server));
    const [ours, workerd] = servers;
    assert(ours !== undefined && workerd !== undefined, "both servers have started");
    const bed = { ours, workerd, retained: (): Promise<number> => retainedBytes(ours, folder) };
    for (const part of parts) await part(bed, plan);
  } finally {
    await Promise.all(servers.map((server) => server.stop()));
    await clearAll();
    removeBundles();
  }
}

async function run(): Promise<void> {
  const unknown = values.part.find((name) => !PART_NAMES.includes(name));
  if (unknown !== undefined)
    throw new Error(`--part ${unknown}: give one of ${PART_NAMES.join(", ")}`);
  const commit = await check(hostRunner, ["git", "rev-parse", "--short=10", "HEAD"]);
  const versions = {
    ours: commit.stdout.trim(),
    node: process.versions.node,
    workerd: PEER_VERSIONS.workerd,
  };
  const plan: Plan = {
    clients: count("clients"),
    rate: count("rate"),
    rounds: count("rounds"),
    seconds: count("seconds"),
    warmUpSeconds: count("warm-up"),
    idleSockets: count("idle"),
    reporter: new Reporter({ name: "live", write: (text) => console.log(text), versions }),
    say,
  };
  if (plan.idleSockets % plan.clients !== 0) {
    throw new Error(`--idle ${plan.idleSockets}: give a multiple of --clients`);
  }
  await installPeers(say);
  for (const group of GROUPS) {
    const chosen = Object.entries(group).filter(([name]) => values.part.includes(name));
    if (chosen.length > 0)
      await runGroup(
        chosen.map(([, part]) => part),
        plan,
      );
  }
  if (plan.reporter.missed > 0) process.exitCode = 1;
}

if (values.help) process.stderr.write(USAGE);
else await run();

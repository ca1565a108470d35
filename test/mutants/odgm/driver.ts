// Deliberate bugs in the code around the Raft core: the driver of groups, its commit, its
// snapshots, and a partition's state machine. Simulations of whole groups detect them.
import type { Killer, Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const RAFT = "workloads/odgm/raft";
const SHARDS = "workloads/odgm/shards";
const COMMITTER = "workloads/odgm/storage/committer.ts";
const LOG = `${RAFT}/log.ts`;
const inLog = testsOf(`${RAFT}/log.test.ts`);
const inSteering = testsOf(`${RAFT}/steering.test.ts`);
const inGrid = testsOf("test/simulation/odgm/grid.test.ts");
const inApplier = testsOf(`${RAFT}/applier.test.ts`);
const inHeld = testsOf(`${RAFT}/matched-index.test.ts`);
const inLease = testsOf(`${RAFT}/lease-reads.test.ts`);
const inElections = testsOf(`${RAFT}/elections.test.ts`);
const inHost = testsOf(`${RAFT}/host.test.ts`);
const inTrouble = testsOf(`${RAFT}/trouble.test.ts`);
const inMachine = testsOf(`${SHARDS}/raft/raft-machine.test.ts`);
const SEEDS: Killer = inGrid("a grid of whole shard groups keeps its promises");
const MERGING: Killer = inGrid(
  "replicas that merge keep their promises, one that was left out while deletions were purged, too",
);
const LEAVING: Killer = inGrid(
  "replicas that merge keep their promises while one of them leaves for good or for a while",
);
const RETURNING: Killer = inGrid(
  "replicas that merge keep what one of them takes that comes back and has not heard the others yet",
);

const REMAINS: Killer = testsOf(`${SHARDS}/mst/mst-remains.test.ts`)(
  "data newer than the cut is restored once the resync is complete",
);

/** Mutants of the code in workloads/odgm that Raft shards depend on. */
export const DRIVER_MUTANTS: readonly Mutant[] = [
  {
    id: "commit-told-before-it-is-durable",
    breaks: "everything is answered before the disk has it",
    file: COMMITTER,
    find: "      await this.#store.commit([...batch.writes.values()], { sync: batch.sync, isAlone });",
    replace:
      "      void this.#store.commit([...batch.writes.values()], { sync: batch.sync }).catch(() => 0);",
    killers: [SEEDS],
  },
  {
    id: "commit-never-synced",
    breaks: "term, vote and log are in the page cache when they are acknowledged",
    file: COMMITTER,
    find: "    if (options.sync !== false) batch.sync = true;\n",
    replace: "",
    killers: [SEEDS],
  },
  {
    id: "asleep-for-who-does-not-lead",
    breaks: "a group whose leader learned everything anew while it slept has none for ever",
    file: `${RAFT}/leadership.ts`,
    find: '      if (replica.leader === member) replica.step({ kind: "campaign" });\n',
    replace: "",
    killers: [
      inTrouble(
        "a leader that has to learn everything anew while its group sleeps is replaced, although its process is there",
      ),
    ],
  },
  {
    id: "elections-wait-for-timeouts",
    breaks: "a group whose leader vanished may need a second election, and a third",
    file: `${RAFT}/group.ts`,
    find: "    eagerElections: true,\n",
    replace: "",
    killers: [
      inElections(
        "a leader that vanishes is replaced by the first election, links 60 ms, disks 100 ms",
      ),
    ],
  },
  {
    id: "driver-forgets-the-vote",
    breaks: "term and vote never reach the store",
    file: LOG,
    find: "    if (persist.hard !== undefined) writes.push(this.hardWrite(persist.hard));\n",
    replace: "",
    killers: [SEEDS],
  },
  {
    id: "what-was-cut-stays-in-the-store",
    breaks: "entries of a lost leadership are back after a restart",
    file: LOG,
    find: "      this.removeEntries(writes, last + 1, this.queued.last);\n",
    replace: "",
    killers: [
      inLog("the log of a group ends after a restart where another leader's entries ended"),
    ],
  },
  {
    id: "learner-promoted-early",
    breaks: "a majority counts members that hold nothing yet",
    file: `${RAFT}/steering.ts`,
    find: "  if (lagging.length > 0) return {",
    replace: "  if (lagging.length > 99) return {",
    killers: [
      inSteering(
        "members are promoted together with the removal of those that leave, once they have caught up",
      ),
    ],
  },
  {
    id: "level-raised-early",
    breaks: "a group uses what a member of the release before does not know",
    file: "workloads/core/grid/raft/leader.ts",
    find: "lowest = Math.min(lowest, supports);",
    replace: "lowest = Math.max(lowest, supports);",
    killers: [SEEDS],
  },
  {
    id: "read-without-a-round",
    breaks: "a strong read shows what a leader had that is none any more",
    file: `${SHARDS}/raft/raft-shard.ts`,
    find: "const read = isStrong ? (): void => this.readLinearizable(done) : (): void => done(undefined);",
    replace: "const read = (): void => (isStrong ? done(undefined) : done(undefined));",
    killers: [SEEDS],
  },
  {
    id: "repetition-is-another-write",
    breaks: "a request that is sent again is carried out again",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "    if (identity === undefined) return this.executeWrite(command, at, state);",
    replace: "    if (identity !== null) return this.executeWrite(command, at, state);",
    killers: [
      inMachine(
        "a write of a session runs once, over a restart too, and is forgotten when it is settled",
      ),
    ],
  },
  {
    id: "sessions-forgotten-over-restarts",
    breaks: "after a restart or a snapshot a repeated request is carried out again",
    file: `${SHARDS}/raft/raft-machine.ts`,
    find: "    const records = readSessions(state, timeMs);\n",
    replace: "    const records = { timeMs, sessions: [], results: [], keys: [] };\n",
    killers: [
      inMachine(
        "a write of a session runs once, over a restart too, and is forgotten when it is settled",
      ),
    ],
  },
  {
    id: "lease-granted-before-a-stall",
    breaks: "a leader that stood still answers by a lease that is over",
    file: `${RAFT}/replica.ts`,
    find: 'if (ready.kind === "ready" && ready.stillHolds?.() === false) this.read("quorum", done);',
    replace:
      'if (ready.kind === "refused" && ready.reason === "failed") this.read("quorum", done);',
    killers: [
      inLease(
        "a read by lease asks a majority if the process stood still until the lease was over",
      ),
    ],
  },
  {
    id: "entries-of-a-state-that-was-replaced",
    breaks: "entries that a snapshot holds already are applied to it again",
    file: `${RAFT}/applier.ts`,
    find: "  drop(): void {\n    this.waiting = [];\n    this.next = 0;",
    replace: "  drop(): void {",
    killers: [inApplier("applying of what a snapshot replaces never happens")],
  },
  {
    id: "digest-never-taken",
    breaks: "a replica whose state differs is not found",
    file: `${RAFT}/applier.ts`,
    find: "    if (index % settings.digestEntries === 0) this.takeDigest(index);\n",
    replace: "",
    killers: [inHost("a state that differs from the leader's is rebuilt")],
  },
  {
    id: "cut-although-somebody-lacks-it",
    breaks: "a member that was away for a moment needs a snapshot",
    file: `${RAFT}/matched-index.ts`,
    find: "Math.min(...this.members",
    replace: "Math.max(...this.members",
    killers: [inHeld("cuts what all have, on every member, and nothing that one lacks")],
  },
  {
    id: "removed-replica-found-again",
    breaks: "a replica that was removed just now begins with what is being deleted",
    file: `${RAFT}/removed-logs.ts`,
    find: "return !this.gone.has(group) && GroupLog",
    replace: "return GroupLog",
    killers: [
      inTrouble(
        "a replica that was removed just now is not held, and comes back with nothing, although the disk still has it all",
      ),
    ],
  },
  {
    id: "begins-anew-with-what-it-had",
    breaks: "a replica that missed purged deletions brings back what was deleted",
    file: `${SHARDS}/mst/mst-shard.ts`,
    find: "this.#objects.empty({ everything: isLeaving, since }, () => {",
    replace: "this.#objects.commit({ mark: { ack: 0, cut: 0, joined: false }, since }, () => {",
    killers: [MERGING],
  },
  {
    id: "learns-nothing-from-who-was-alone",
    breaks: "a replica that comes back never serves if the others were one",
    file: "workloads/core/grid/mst/replica.ts",
    find: "Math.max(ack, cut) < this.#mark.cut",
    replace: "Math.min(ack, cut) < this.#mark.cut",
    killers: [RETURNING],
  },
  {
    id: "back-as-if-never-gone",
    breaks: "a replica that was left out takes writes before it has heard what the others purged",
    file: `${SHARDS}/mst/mst-records.ts`,
    find: " || since < Number(group.since)",
    replace: "",
    killers: [
      testsOf(`${SHARDS}/mst/mst-left-out.test.ts`)(
        "serves nothing before it has heard the others, and keeps what it had until then",
      ),
    ],
  },
  {
    id: "all-that-was-left-comes-back",
    breaks: "a replica that lost writes brings back what was deleted and purged",
    file: `${SHARDS}/mst/mst-remains.ts`,
    find: "objectSince(state, cut())",
    replace: "objectSince(state, 0)",
    killers: [REMAINS],
  },
  {
    id: "nothing-that-was-left-comes-back",
    breaks: "a replica that lost some writes loses all that only it had",
    file: `${SHARDS}/mst/mst-remains.ts`,
    find: "      if (left !== undefined) objects.merge(id, left);\n",
    replace: "",
    killers: [REMAINS],
  },
  {
    id: "let-go-of-before-it-was-heard",
    breaks: "a replica is let go of that has writes which nobody else has",
    file: `${SHARDS}/mst/mst-handover.ts`,
    find: "!unpulled.includes(name) && ",
    replace: "",
    killers: [LEAVING],
  },
  {
    id: "retired-with-writes-on-their-way",
    breaks: "others learn from a replica that is to go while it still writes",
    file: `${SHARDS}/mst/mst-handover.ts`,
    find: "return this.#leaving?.isSettled === false;",
    replace: "return false;",
    killers: [
      testsOf(`${SHARDS}/mst/mst-handover.test.ts`)(
        "a retiring replica redirects writes, and has retired once its own are durable and handed out",
      ),
    ],
  },
  {
    id: "session-that-does-not-see-its-write",
    breaks: "a replica answers a session before the session's last write has come",
    file: "workloads/core/grid/mst/acks.ts",
    find: "    return time <= Math.max(this.#promises.get(member) ?? 0, this.ack());",
    replace: "    return time >= 0;",
    killers: [MERGING],
  },
  {
    id: "fresh-without-having-asked",
    breaks: "a replica that has not asked the others lately answers a read with a bound",
    file: "workloads/core/grid/mst/replica.ts",
    find: "      return startedMs !== undefined && monotonicMs - startedMs <= boundMs;",
    replace: "      return startedMs !== undefined && boundMs >= 0;",
    killers: [MERGING],
  },
];

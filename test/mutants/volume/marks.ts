// Deliberate bugs in what a resync may skip: dirty marks, checkpoints and deferred writes.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLIENT = "workloads/rawstor/volume";
const OBJECT = "workloads/ost/store/object.ts";
const CHECKPOINTS = "workloads/ost/volumes/checkpoints.ts";
const inSimulation = testsOf("test/simulation/volume/marks.test.ts");
const inCleaner = testsOf(`${CLIENT}/dirty-cleaner.test.ts`);
const inDeferred = testsOf("test/conformance/ost/deferred.test.ts");
const inCheckpoints = testsOf("test/conformance/ost/checkpoints.test.ts");
const inOtherRelease = testsOf("test/conformance/ost/other-release.test.ts");
const partial = inSimulation(
  "a returning replica is compared only where it missed writes, after a power loss and by another client",
);
const busy = inSimulation(
  "dirty marks stay on every region with an unflushed write, whenever it meets a pass",
);
const seen = inDeferred("deferred writes are seen by every later request");
const anchored = inDeferred(
  "deferred writes always leave the replica a durable mark, which tells of their loss",
);
const listed = inCheckpoints(
  "checkpoints list cleared, marked, filled and new regions, also after kill -9",
);
const downgraded = inOtherRelease(
  "a disk that release 28b0dd5a serves in between tells of the deferred writes that a crash left, and never applies them later",
);

/** The mutants of dirty marks, checkpoints and deferred writes. */
export const MARK_MUTANTS: readonly Mutant[] = [
  {
    id: "own-changes-ignored",
    breaks: "a returning replica keeps a write that never reached the others",
    file: `${CLIENT}/changed-ranges.ts`,
    find: "RegionSet.of([missed, own])",
    replace: "RegionSet.of([missed])",
    killers: [inSimulation("a returning replica loses a write that only it has")],
  },
  {
    id: "any-checkpoint-counts",
    breaks: "a replica that was rolled back is compared only where the others changed lately",
    file: `${CLIENT}/changed-ranges.ts`,
    find: "await current.query((object) => object.changedSince(id));",
    replace:
      "await current.run(async (one) => one.changedSince((await one.checkpoints()).at(-1) ?? id));",
    killers: [
      inSimulation("a returning replica is compared as a whole after its disk was rolled back"),
    ],
  },
  {
    id: "checkpoint-displaced",
    breaks: "new checkpoints displace the one that an absent replica has",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: "if (await this.#isOldCheckpointNeeded()) return false;",
    replace: "",
    killers: [partial],
  },
  {
    id: "rewritten-region-cleaned",
    breaks: "a region that was written after the flush of a pass loses its mark",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: "batch.filter((region) => !this.#written.has(region));",
    replace: "batch;",
    killers: [busy],
  },
  {
    id: "flush-overtakes-write",
    breaks: "the flush of a pass begins before a slow write has ended",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: "for (const batch of batches) (await lockAround(io, batch))();",
    replace: "",
    killers: [inCleaner("flushes a slow write before it clears the mark of its region")],
  },
  {
    id: "cleaner-evicts",
    breaks: "clearing marks costs an idle volume the replica of a restarting target",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: "if (!isUnanswered(cause)) onError(cause);",
    replace: "onError(cause);",
    killers: [inSimulation("dirty marks wait for a target that restarts while the volume is idle")],
  },
  {
    id: "returning-target-waits",
    breaks: "the rebuild of a restarted target begins up to a minute after its return",
    file: `${CLIENT}/maintenance.ts`,
    find: "isUnanswered(cause) && count <= PROMPT_RETRIES",
    replace: "false",
    killers: [inSimulation("a returning replica is rebuilt soon after a reboot of any length")],
  },
  {
    id: "pending-region-cleaned",
    breaks: "a region in which the replicas still differ loses its mark",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: " && !resync.isPending(region)",
    replace: "",
    killers: [
      inSimulation(
        "a takeover with many dirty regions keeps the marks of the regions that it has not resynced when it closes",
      ),
    ],
  },
  {
    id: "pending-region-read",
    breaks: "two reads of one block disagree after a takeover",
    file: `${CLIENT}/resync.ts`,
    find: "while (this.isPending(region)) await this.#attemptUntil(region, deadlineAtMs);",
    replace: "",
    killers: [
      inSimulation(
        "a takeover with many dirty regions serves before it compares, and reads the same from either replica",
      ),
    ],
  },
  {
    id: "read-waits-for-hung-disk",
    breaks: "a read after a takeover waits for ever for a replica whose disk hangs",
    file: `${CLIENT}/resync.ts`,
    find: "this.#attempt(region, this.#parts.onReadFailed)",
    replace: "this.#attempt(region, this.#parts.onFailed)",
    killers: [
      inSimulation(
        "a takeover with many dirty regions leaves out a replica whose disk hangs while a read waits for its region",
      ),
    ],
  },
  {
    id: "lossy-replica-cleaned",
    breaks: "a replica that has lost writes loses its marks and counts as complete",
    file: `${CLIENT}/dirty-cleaner.ts`,
    find: "(hasLoss() ? Promise.resolve() : object.clean(regions))",
    replace: "object.clean(regions)",
    killers: [
      inCleaner(
        "keeps the marks of a replica that loses writes while the request waits to be sent",
      ),
    ],
  },
  {
    id: "snapshot-before-resync",
    breaks: "a snapshot differs between the replicas",
    file: `${CLIENT}/stripe-layers.ts`,
    find: "await this.#parts.resync.finish();",
    replace: "",
    killers: [
      inSimulation(
        "a takeover with many dirty regions finishes the resync before a snapshot is cut",
      ),
    ],
  },
  {
    id: "rebuild-before-resync",
    breaks: "a replica is rebuilt from replicas that differ",
    file: `${CLIENT}/maintenance.ts`,
    find: "if (!this.#parts.resync.isDone) return",
    replace: 'if (!this.#parts.resync.isDone && copies.every((one) => one.state !== "Out")) return',
    killers: [
      inSimulation(
        "a takeover with many dirty regions finishes the resync before a replica is rebuilt",
      ),
    ],
  },
  {
    id: "lossy-replica-stays",
    breaks: "the background resync copies from a replica that lost writes",
    file: `${CLIENT}/takeover.ts`,
    find: "isPostponed && behind !== undefined &&",
    replace: "false && behind !== undefined &&",
    killers: [
      inSimulation(
        "a takeover with many dirty regions does not copy from a replica that lost writes",
      ),
    ],
  },
  {
    id: "deferred-not-resumed",
    breaks: "a crash of the target's process loses answered writes",
    file: "workloads/ost/deferred/recovery.ts",
    find: "table.find(write.id)?.resume(write);",
    replace: "log.clear(write);",
    killers: [
      inDeferred(
        "deferred writes are answered while no sync ends, and survive kill -9 in their order",
      ),
    ],
  },
  {
    id: "deferred-not-flushed",
    breaks: "a flush or a snapshot misses a deferred write",
    file: OBJECT,
    find: "const earlier = this.settle();",
    replace: "const earlier = undefined;",
    killers: [seen],
  },
  {
    id: "deferred-not-read",
    breaks: "a read misses a deferred write",
    file: OBJECT,
    find: "const earlier = this.#deferred.settle(segments);",
    replace: "const earlier = undefined;",
    killers: [seen],
  },
  {
    id: "deferred-without-mark",
    breaks: "a replica that lost a deferred write has no mark and counts as complete",
    file: OBJECT,
    find: "this.owned?.marks.hasDurableMark() !== true",
    replace: "this.owned === undefined",
    killers: [anchored],
  },
  {
    id: "last-mark-cleared",
    breaks: "the last durable mark is cleared while a write is deferred",
    file: OBJECT,
    find: "!marks.hasDurableMark(regions) || ",
    replace: "",
    killers: [anchored],
  },
  {
    id: "log-not-synced",
    breaks: "after a power loss a logged write replaces a newer, durable one",
    file: OBJECT,
    find: "this.#needsLogSync = true;",
    replace: "",
    killers: [
      inDeferred(
        "after a power loss no logged write replaces a durable one, and every change has its mark",
      ),
    ],
  },
  {
    id: "fill-not-listed",
    breaks: "the regions that an interrupted rebuild changed are not compared again",
    file: OBJECT,
    find: " || this.owned?.checkpoints.isEmpty === false",
    replace: "",
    killers: [listed],
  },
  {
    id: "cleared-not-listed",
    breaks: "a checkpoint forgets the regions whose marks are cleared",
    file: CHECKPOINTS,
    find: "if (!this.#list.every(isListed)) await this.#store(this.#list);",
    replace: "",
    killers: [listed],
  },
  {
    id: "older-file-trusted",
    breaks: "an object whose file was rolled back keeps its checkpoints",
    file: CHECKPOINTS,
    find: "list.slice(0, list.findIndex(({ id }) => id === named) + 1);",
    replace: "list;",
    killers: [inCheckpoints("checkpoints end when the object's file is replaced by an older one")],
  },
  {
    id: "older-release-unnoticed",
    breaks: "old deferred writes and checkpoints count after an older release served the disk",
    file: "workloads/ost/disk/continuity.ts",
    find: "if (!existsSync(continuity.#proofPath)) await continuity.discard();",
    replace: "",
    killers: [downgraded],
  },
  {
    id: "deferring-unannounced",
    breaks: "an older release claims to have the writes that a crash left in the log",
    file: "workloads/ost/disk/suspicion.ts",
    find: "isOn ? `${String(count + 1)}\\n${DEFERRING}`",
    replace: "isOn ? `${String(count)}\\ndeferred`",
    killers: [downgraded],
  },
];

// Deliberate bugs in how a rebuild compares, copies and paces, and in what it leaves running.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLIENT = "workloads/rawstor/volume";
const COPY = `${CLIENT}/compare-copy.ts`;
const THROTTLE = `${CLIENT}/throttle.ts`;
const LAYERS = `${CLIENT}/stripe-layers.ts`;
const VOLUME = `${CLIENT}/redundant-volume.ts`;
const inSimulation = testsOf("test/simulation/volume/snapshots/rebuild.test.ts");
const timesOut = inSimulation(
  "on a slow disk a request that times out evicts no copy, and the rebuild ends",
);
const keepsRate = inSimulation(
  "a rebuild keeps to the rate of the map, which may change while it runs",
);

/** The mutants of rebuilds. */
export const REBUILD_MUTANTS: readonly Mutant[] = [
  {
    id: "holes-after-lost-writes",
    breaks: "a rebuild skips a write that its source has lost and another copy has",
    file: COPY,
    find: "linkOf().query(",
    replace: "linkOf().run(",
    killers: [inSimulation("a rebuild does not take the holes of a source that has lost writes")],
  },
  {
    id: "changes-after-lost-writes",
    breaks: "a returning copy misses a write whose mark one current copy has lost",
    file: `${CLIENT}/changed-ranges.ts`,
    find: "current.query(",
    replace: "current.run(",
    killers: [
      inSimulation("a rebuild does not take the changed regions of a source that has lost writes"),
    ],
  },
  {
    id: "snapshot-retried-without-room",
    breaks: "a snapshot without room pauses I/O and raises the epoch at every retry",
    file: `${CLIENT}/room-wait.ts`,
    find: "< shortage.neededBytes",
    replace: "< 0",
    killers: [
      testsOf("test/simulation/volume/snapshots/limits.test.ts")(
        "keeps the epoch while a target lacks room, and takes the snapshot once it has",
      ),
    ],
  },
  {
    id: "slow-source-evicted",
    breaks: "a maintenance request that times out costs the volume a healthy copy",
    file: `${CLIENT}/slow-replica.ts`,
    find: "link === undefined || !isUnanswered",
    replace: "link === undefined || !isUnanswered || cause.message !== undefined",
    killers: [timesOut],
  },
  {
    id: "dead-source-kept",
    breaks: "an idle volume counts a copy as current whose target is gone",
    file: `${CLIENT}/slow-replica.ts`,
    find: "failure = cause;",
    replace: "failure = undefined;",
    killers: [inSimulation("on a slow disk a source that is gone is still left out")],
  },
  {
    id: "windows-never-shrink",
    breaks: "a rebuild repeats for ever a request that is too large for the disk",
    file: COPY,
    find: "throttle.failureCount > 0",
    replace: "throttle.failureCount < 0",
    killers: [timesOut],
  },
  {
    id: "slow-source-stays",
    breaks: "a rebuild never turns from a slow source to a quick one",
    file: THROTTLE,
    find: "failureCount % Math.max(1, sources.length)",
    replace: "failureCount % 1",
    killers: [inSimulation("on a slow disk a rebuild turns to another source if one is too slow")],
  },
  {
    id: "held-ranges-unbounded",
    breaks: "one request makes an older target read the index pages of a gigabyte",
    file: `${CLIENT}/layer-rebuild.ts`,
    find: "INDEX_PAGES_MAX = 32",
    replace: "INDEX_PAGES_MAX = 512",
    killers: [
      inSimulation("on a slow disk no request makes a target of the older release read many pages"),
    ],
  },
  {
    id: "pieces-in-turn",
    breaks: "each scattered block costs a sync of its own",
    file: THROTTLE,
    find: "Math.min(SLOTS_MAX, this.#slots + 1)",
    replace: "1",
    killers: [
      inSimulation(
        "on a slow disk scattered blocks of the live object and of a layer are copied side by side",
      ),
    ],
  },
  {
    id: "rebuild-floods-disk",
    breaks: "the requests of users wait behind a long queue of a rebuild",
    file: THROTTLE,
    find: "SLOW_MS = 200",
    replace: "SLOW_MS = Infinity",
    killers: [
      inSimulation("on a slow disk a rebuild keeps the queue of the disk short for its users"),
    ],
  },
  {
    id: "holes-compared",
    breaks: "a rebuild reads the checksum page of every hole",
    file: COPY,
    find: "isShort ? region : this.#nextRegion(region)",
    replace: "isShort || region < 1000 ? region : this.#nextRegion(region)",
    killers: [inSimulation("a rebuild of a sparse terabyte costs what the volume holds")],
  },
  {
    id: "holes-of-one-side",
    breaks: "a returning copy keeps data that was discarded while it was away",
    file: COPY,
    find: "Math.min(...nexts)",
    replace: "Math.max(...nexts)",
    killers: [inSimulation("a rebuild clears old data where the source has a hole")],
  },
  {
    id: "no-checkpoints",
    breaks: "a rebuild leaves all its data to one flush, which times out",
    file: COPY,
    find: "await this.#checkpointIfDue();",
    replace: "",
    killers: [inSimulation("a rebuild syncs the new copy at checkpoints")],
  },
  {
    id: "rebuild-unpaced",
    breaks: "a rebuild exceeds its rate",
    file: THROTTLE,
    find: "this.#bucket.take(bytes);",
    replace: "",
    killers: [keepsRate],
  },
  {
    id: "healing-rate-ignored",
    breaks: "the healing rate of a volume has no effect",
    file: VOLUME,
    find: "membership.spec.healingBytesPerSecond ??",
    replace: "",
    killers: [keepsRate],
  },
  {
    id: "rebuild-blocks-maintenance",
    breaks: "growth and repairs wait for a long rebuild",
    file: `${CLIENT}/maintenance.ts`,
    find: "resolve(true);",
    replace: "",
    killers: [inSimulation("a rebuild holds up neither growth nor the repair of a damaged block")],
  },
  {
    id: "rebuild-outlives-lost-writes",
    breaks: "a rebuilt copy keeps writes that its source has lost, so the two differ",
    file: VOLUME,
    find: 'hasLostWrites ? copiesIn(this.spec, "Syncing") : []',
    replace: 'copiesIn(this.spec, "Syncing").slice(0, 0)',
    killers: [
      inSimulation(
        "a rebuild starts again when the only source has lost writes that the new copy has",
      ),
    ],
  },
  {
    id: "syncing-copy-takes-no-snapshots",
    breaks: "a rebuild never catches up with rotating snapshots",
    file: LAYERS,
    find: "this.#filled.add(link);",
    replace: "this.#filled.delete(link);",
    killers: [
      inSimulation(
        "a syncing copy catches up with snapshots that rotate faster than it can copy one",
      ),
    ],
  },
  {
    id: "unfilled-copy-takes-snapshots",
    breaks: "a snapshot on a rebuilt copy lacks the data that was copied after it",
    file: LAYERS,
    find: "this.#filled.has(link)",
    replace: "link !== undefined",
    killers: [inSimulation("a syncing copy gets no layer before its live object is filled")],
  },
  {
    id: "syncing-copy-fails-snapshot",
    breaks: "a syncing copy without room keeps the volume from taking snapshots",
    file: LAYERS,
    find: "if (cause instanceof RawstorError) return [];",
    replace: "",
    killers: [
      inSimulation(
        "a syncing copy that refuses a layer does not fail the snapshot, and gets it later",
      ),
    ],
  },
];

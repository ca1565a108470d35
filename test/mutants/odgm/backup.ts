// Deliberate bugs in long-running reads: snapshots of the store, and the digest of a conversion.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const KV = "workloads/platform/kv";
const LINES = "workloads/core/grid/lines";
const inLines = testsOf(`${LINES}/lines.test.ts`);
const inSnapshots = testsOf(`${KV}/snapshots.test.ts`);
const ONE_MOMENT = inSnapshots("copies the range as of one moment while checkpoints change it");

const inCuts = testsOf("test/conformance/odgm/backup/backup-cut.test.ts");
const EXPIRY = inCuts(
  "a raft partition resumes its writes without the Job, and then refuses to confirm",
);

/** Mutants of reads that span many event-loop turns while writes go on. */
export const BACKUP_MUTANTS: readonly Mutant[] = [
  {
    id: "snapshot-sees-later-writes",
    breaks: "a backup mixes records of different moments",
    file: `${KV}/pins.ts`,
    find: "      if (!isReleased) host.writer.preserved.add(preserved);\n",
    replace: "",
    killers: [ONE_MOMENT],
  },
  {
    id: "preserved-record-overwritten",
    breaks: "a backup holds a later value of a key that was changed twice",
    file: `${KV}/preserved-range.ts`,
    find: "    if (checkpoint.get(key) !== undefined) return undefined;\n",
    replace: "",
    killers: [ONE_MOMENT],
  },
  {
    id: "preserved-records-outlive-a-crash",
    breaks: "a backup holds values from the moment of an interrupted one",
    file: `${KV}/pins.ts`,
    find: "unusedPinNumber(backend.checkpoint);",
    replace: "0;",
    killers: [inSnapshots("removes the records that a crash during a snapshot has left")],
  },
  {
    id: "import-loses-rows",
    breaks: "an import accepts an object that has lost a row",
    file: `${LINES}/reader.ts`,
    find: "rows !== count",
    replace: "rows < count",
    killers: [inLines("writes a large object in short lines, and refuses it if one is lost")],
  },
  {
    id: "import-keeps-rounded-numbers",
    breaks: "a number that jq has rounded is imported",
    file: `${LINES}/writer.ts`,
    find: ' && longNumbersOf(text) === ""',
    replace: "",
    killers: [inLines("imports exactly what it has exported, also after harmless rewrites")],
  },
  {
    id: "import-takes-added-nulls",
    breaks: "nulls that DuckDB has added become values",
    file: `${LINES}/line.ts`,
    find: "countNulls(values) > nulls",
    replace: "countNulls(values) < 0",
    killers: [inLines("refuses a file with the message: nulls were added")],
  },
  {
    id: "import-reuses-push-keys",
    breaks: "a push after an import overwrites a row",
    file: `${LINES}/reader.ts`,
    find: "Number(role.key) + 1",
    replace: "Number(role.key)",
    killers: [inLines("completes a short file with counters, stored ids and times to live")],
  },
  {
    id: "cut-compares-no-marks",
    breaks: "a backup claims one instant although a hold has expired",
    file: "workloads/odgm/backup/server/cut.ts",
    find: "hold.mark() !== mark",
    replace: "hold.mark() === `${mark}?`",
    killers: [EXPIRY],
  },
  {
    id: "cut-asks-no-quorum",
    breaks: "a backup holds the state of a leader that was replaced",
    file: "workloads/odgm/backup/server/cut.ts",
    find: "await Promise.all(confirmations);",
    replace: "void Promise.allSettled(confirmations);",
    killers: [inCuts("confirms no cut without a quorum")],
  },
  {
    id: "cut-ignores-moves",
    breaks: "a backup holds half of a restore or a move",
    file: "workloads/odgm/backup/server/cut.ts",
    find: "ledger.incoming.length > 0;",
    replace: "false;",
    killers: [inCuts("pins no partition whose objects are on their way")],
  },
  {
    id: "digest-adds-a-pending-write",
    breaks: "a converted partition has a digest that no other replica computes",
    file: "workloads/odgm/convert/live-digest.ts",
    find: "      if ((this.#written.get(text) ?? 0) > round) continue;\n",
    replace: "      if (round < 0) continue;\n",
    killers: [
      testsOf("workloads/odgm/convert/conversion.test.ts")(
        "keeps a digest up to date with writes, and leaves only the latest to the pause",
      ),
    ],
  },
];

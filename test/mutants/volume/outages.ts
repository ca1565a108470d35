// Deliberate bugs in what a volume does during outages, restarts and the loss of writes.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLIENT = "workloads/rawstor/volume";
const inOutages = testsOf("test/simulation/volume/outages.test.ts");
const inSimulation = testsOf("test/simulation/volume/simulation.test.ts");
const inMachine = testsOf("workloads/core/rawstor/volume/machine.test.ts");

/** The mutants of outages and restarts. */
export const OUTAGE_MUTANTS: readonly Mutant[] = [
  {
    id: "late-write-shares-buffer",
    breaks: "a write that timed out is sent again with the bytes of another request",
    file: `${CLIENT}/volume-io.ts`,
    find: "new Uint8Array(pending.data)",
    replace: "pending.data.slice()",
    killers: [
      inOutages(
        "a buffer that is reused after a failed write never reaches a volume with 1 copies",
      ),
    ],
  },
  {
    id: "retry-shares-buffer",
    breaks: "the retry of a fenced client's write carries the bytes of another request",
    file: `${CLIENT}/volume-io.ts`,
    find: "if (isNeeded || pending.sendCount > 0)",
    replace: "if (isNeeded)",
    killers: [
      inOutages(
        "a buffer that is reused after a failed write is not sent by the retries of a fenced client",
      ),
    ],
  },
  {
    id: "flush-ignores-loss",
    breaks: "a flush succeeds on a copy that has lost the writes before it",
    file: `${CLIENT}/copy-link.ts`,
    find: "if (this.hasLostWrites && needsAllWrites(request)) {",
    replace: 'if (this.hasLostWrites && request.kind === "read") {',
    killers: [
      inOutages("lost writes fail a flush that waited for 900 ms"),
      inOutages("lost writes hold up a flush while the map counts the copy that lost them"),
    ],
  },
  {
    id: "open-requests-hide-loss",
    breaks: "a flush that is under way when the loss is found succeeds",
    file: "workloads/core/rawstor/volume/machine.ts",
    find: 'if (!isExclusive(op)) this.#rejectAndRemove(op, "in-doubt");',
    replace: 'if (op.failedOn.size > 0) this.#rejectAndRemove(op, "in-doubt");',
    killers: [
      inMachine(
        "after the last copy has lost writes every flush and read under way fails, also one that the copy has not failed",
      ),
    ],
  },
  {
    id: "lossy-copies-wait-for-each-other",
    breaks: "a volume whose copies all lost power never serves again",
    file: `${CLIENT}/membership.ts`,
    find: "!link.isComplete && !haveAllLost",
    replace: "!link.isComplete",
    killers: [inOutages("lost writes on all 2 copies are reported, and the volume recovers")],
  },
  {
    id: "changed-backup-believed",
    breaks: "a restored map that reaches the client's epoch makes a stale copy current",
    file: `${CLIENT}/membership.ts`,
    find: "return namesOf(stored) !== namesOf(known);",
    replace: "return false;",
    killers: [inSimulation("keeps a stale copy out of a restored map, older mds")],
  },
  {
    id: "stop-notice-ignored",
    breaks: "a planned restart stalls writes as long as a crash does",
    file: `${CLIENT}/copy-link.ts`,
    find: "if (this.#hasStopped || time.nowMs() >= untilMs) {",
    replace: "if (time.nowMs() >= untilMs) {",
    killers: [
      inOutages(
        "a target that announces its stop is left out within a second if its address refuses",
      ),
    ],
  },
  {
    id: "every-restart-counts-as-flushed",
    breaks: "a loss of power is taken for an orderly reboot",
    file: `${CLIENT}/copy-link.ts`,
    find: 'if (this.#lastConnection?.stop === "flushed")',
    replace: "if (this.#lastConnection !== undefined)",
    killers: [inOutages("lost writes on all 1 copies are reported, and the volume recovers")],
  },
];

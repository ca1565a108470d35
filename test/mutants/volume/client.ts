// Deliberate bugs in the volume client outside of its state machine: connections to copies, the
// map, takeover and maintenance. Also bugs in the target's own fencing.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLIENT = "workloads/rawstor/volume";
const inSimulation = testsOf("test/simulation/volume/simulation.test.ts");
const inGrants = testsOf("workloads/ost/volumes/write-grants.test.ts");
const lossy = inSimulation(
  "does not go on with a copy that lost answered writes while the other one is cut off",
);
const inDoubt = inSimulation(
  "reads nothing from a last copy that lost writes until a flush has told so",
);

/** The mutants of the volume client. */
export const CLIENT_MUTANTS: readonly Mutant[] = [
  {
    id: "damage-stays",
    breaks: "a block that no copy has keeps all later blocks from being mended",
    file: `${CLIENT}/block-repair.ts`,
    find: "if (run.data === undefined) continue;",
    replace: "if (run.data === undefined) return false;",
    killers: [inSimulation("mends damage that no read meets, also behind blocks that no copy has")],
  },
  {
    id: "lossy-copy-is-spare",
    breaks: "the copy with the last writes is left out because one without them answers",
    file: `${CLIENT}/membership.ts`,
    find: 'throw new CopyError("gone", copy.target, "lacks writes");',
    replace: "",
    killers: [lossy],
  },
  {
    id: "silent-copies-are-spare",
    breaks: "the last copy that has the data is left out while all others are silent",
    file: `${CLIENT}/membership.ts`,
    find: "if (!causes.every((one) => one instanceof CopyError)) throw cause;\n      return false;",
    replace: "return causes.length > 0;",
    killers: [
      inSimulation("keeps a silent copy in the map when the other one loses its disk meanwhile"),
      lossy,
    ],
  },
  {
    id: "restart-forgotten",
    breaks: "the next client takes a copy for whole whose target was restarted",
    file: `${CLIENT}/takeover.ts`,
    find: "link.completeIncarnation = complete[link.target] ?? link.completeIncarnation;",
    replace: "link.completeIncarnation = link.incarnation;",
    killers: [lossy],
  },
  {
    id: "old-map-believed",
    breaks: "a copy that was left out is read again after a backup was restored",
    file: `${CLIENT}/takeover.ts`,
    find: "if (record.epoch >= spec.epoch) return true;",
    replace: "if (record.epoch >= spec.epoch) return false;",
    killers: [inSimulation("follows the targets when the map is an old backup's")],
  },
  {
    id: "lost-writes-read",
    breaks: "a read returns what was there before writes that were answered",
    file: `${CLIENT}/redundant-volume.ts`,
    find: 'if (this.#state.isInDoubt && request.kind === "read") {',
    replace: "if (this.#isClosed) {",
    killers: [inDoubt],
  },
  {
    id: "restart-unnoticed",
    breaks: "writes that a loss of power took are never missed",
    file: `${CLIENT}/copy-link.ts`,
    find: "if (isNewIncarnation && this.#changeCount > this.#flushedCount) {",
    replace: "if (isNewIncarnation && this.#changeCount < this.#flushedCount) {",
    killers: [inDoubt, lossy],
  },
  {
    id: "fence-retried",
    breaks: "a client that lost the volume goes on trying",
    file: `${CLIENT}/copy-link.ts`,
    find: "if ((cause.epoch ?? 0) <= this.#epoch) return undefined;",
    replace: "if ((cause.epoch ?? 0) >= 0) return undefined;",
    killers: [inSimulation("fences off the client before, whose writes land nowhere")],
  },
  {
    id: "uneven-copies-opened",
    breaks: "two reads of one block differ after a client died while it wrote",
    file: `${CLIENT}/takeover.ts`,
    find: "await equalize(ordered, ",
    replace: "await equalize([], ",
    killers: [inSimulation("makes copies equal after a client that died in the middle of a write")],
  },
  {
    id: "reads-for-too-long",
    breaks: "a client that was cut off reads what another one has overwritten",
    file: "workloads/core/rawstor/volume/machine.ts",
    find: "export const READ_LEASE_MS = 6_000;",
    replace: "export const READ_LEASE_MS = 60_000;",
    killers: [inSimulation("goes on without a copy only when no client can read it any more")],
  },
  {
    id: "copy-not-filled",
    breaks: "a copy that was away counts as current without the writes it has missed",
    file: `${CLIENT}/salvage.ts`,
    find: "object.fill(token, offset, data)",
    replace: "object.fill(token, offset, data.subarray(0, 0))",
    killers: [inSimulation("fills a copy that was away, while it takes every new write")],
  },
  {
    id: "late-writes-land",
    breaks: "a write of a broken connection lands on top of a later one",
    file: "workloads/ost/volumes/write-grants.ts",
    find: "if (!this.#isRevoked) return this.#running.run(change);",
    replace: "if (this.#running !== undefined) return this.#running.run(change);",
    killers: [
      inGrants("a new connection waits for the changes of the old one, which makes no more"),
    ],
  },
  {
    id: "old-changes-not-awaited",
    breaks: "a write that is under way on a closed connection lands after later ones",
    file: "workloads/ost/volumes/write-grants.ts",
    find: "    await this.#running.ended();\n",
    replace: "",
    killers: [inGrants("a closed connection is waited for, too")],
  },
];

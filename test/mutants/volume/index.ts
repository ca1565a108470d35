// Deliberate bugs in volumes with copies: the map, the client's machine, placement. `npm run
// mutants -- volume` shows for each which test detects it.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";
import { BAD_SECTOR_MUTANTS } from "./bad-sectors.ts";
import { CLIENT_MUTANTS } from "./client.ts";
import { EXPORT_MUTANTS } from "./export.ts";
import { MARK_MUTANTS } from "./marks.ts";
import { OUTAGE_MUTANTS } from "./outages.ts";
import { PASSPHRASE_MUTANTS } from "./passphrase.ts";
import { REBUILD_MUTANTS } from "./rebuild.ts";
import { REFUSED_LAYER_MUTANTS } from "./refused-layers.ts";
import { REQUEST_PATH_MUTANTS } from "./request-path.ts";
import { SNAPSHOT_MUTANTS } from "./snapshots.ts";

const MAP = "api/workload/rawstor/volume/volume-map.ts";
const MACHINE = "workloads/core/rawstor/volume/machine.ts";
const PLACEMENT = "controllers/rawstor-volume/plan/placement.ts";
const COPIES = "controllers/rawstor-volume/plan/copies.ts";
const inMap = testsOf("api/workload/rawstor/volume/volume-map.test.ts");
const inMachine = testsOf("workloads/core/rawstor/volume/machine.test.ts");
const inPlacement = testsOf("controllers/rawstor-volume/plan/placement.test.ts");
const inController = testsOf("controllers/rawstor-volume/reconcile.test.ts");

/** All mutants of volumes. */
export const VOLUME_MUTANTS: readonly Mutant[] = [
  ...BAD_SECTOR_MUTANTS,
  ...CLIENT_MUTANTS,
  ...EXPORT_MUTANTS,
  ...MARK_MUTANTS,
  ...OUTAGE_MUTANTS,
  ...PASSPHRASE_MUTANTS,
  ...REBUILD_MUTANTS,
  ...REFUSED_LAYER_MUTANTS,
  ...REQUEST_PATH_MUTANTS,
  ...SNAPSHOT_MUTANTS,
  {
    id: "last-copy-left-out",
    breaks: "a volume goes on without any current copy",
    file: MAP,
    find: 'if (copiesIn(spec, "Current").length === 1) {',
    replace: 'if (copiesIn(spec, "Current").length === 0) {',
    killers: [inMap("a map keeps its last current copy")],
  },
  {
    id: "lease-not-asked",
    breaks: "a client that lost the volume still leaves copies out",
    file: MAP,
    find: "if (spec.lease?.holder !== change.holder) {",
    replace: "if (spec.lease === undefined) {",
    killers: [inMap("a map refuses a client that lost the lease")],
  },
  {
    id: "no-epoch-for-a-client",
    breaks: "targets cannot tell the new client from the old one",
    file: MAP,
    find: "  const epoch = spec.epoch + 1;\n  const next = {\n    holder",
    replace: "  const epoch = spec.epoch;\n  const next = {\n    holder",
    killers: [inMap("a map begins an epoch with each client")],
  },
  {
    id: "repair-takes-a-used-volume",
    breaks: "a repair fences off the pod that uses the volume",
    file: MAP,
    find: "if (isBackground && lease !== undefined && lease.background !== true) {",
    replace: "if (isBackground && lease === undefined) {",
    killers: [inMap("a map lets nothing repair in the background while it is used")],
  },
  {
    id: "unfilled-copy-counts",
    breaks: "a copy that lacks writes is read",
    file: MAP,
    find: '["Syncing", "Current"]',
    replace: '["Out", "Current"]',
    killers: [inMap("a map does not count a copy that was never filled")],
  },
  {
    id: "acknowledges-early",
    breaks: "a write is acknowledged before every copy has it",
    file: MACHINE,
    find: "if (op.pendingOn.size > 0 || op.failedOn.size > 0) return;",
    replace: "if (op.doneOn.size === 0) return;",
    killers: [inMachine("a write is acknowledged when every copy has it")],
  },
  {
    id: "failed-copy-forgotten",
    breaks: "a write is acknowledged while the map still names a copy that lacks it",
    file: MACHINE,
    find: "      else op.failedOn.set(member.target, member.failure);\n",
    replace: "",
    killers: [inMachine("a write waits until the map goes on without a copy that failed")],
  },
  {
    id: "overlaps-not-ordered",
    breaks: "copies apply two writes of one block in different orders",
    file: MACHINE,
    find: "return a.offset < b.offset + b.lengthBytes && b.offset < a.offset + a.lengthBytes;",
    replace: "return a.offset === b.offset && a.lengthBytes === b.lengthBytes;",
    killers: [inMachine("a write waits for one that overlaps, and is not held up by others")],
  },
  {
    id: "reads-without-lease",
    breaks: "a client that was cut off reads what another one has overwritten",
    file: MACHINE,
    find: "return isValid;",
    replace: "return true;",
    killers: [inMachine("a read waits until every other copy has answered lately")],
  },
  {
    id: "reads-a-filling-copy",
    breaks: "a read returns what a copy had before it was left out",
    file: MACHINE,
    find: 'member.state !== "Current" || op.damagedOn.has(member.target)',
    replace: "op.damagedOn.has(member.target)",
    killers: [inMachine("a read never goes to a copy that is being filled")],
  },
  {
    id: "lost-writes-untold",
    breaks: "a flush succeeds although the writes before it are gone",
    file: MACHINE,
    find: 'this.#state.isInDoubt = !ops.some(({ request }) => request.kind === "flush");',
    replace: "",
    killers: [inMachine("a flush fails once when the last copy has lost writes")],
  },
  {
    id: "uneven-range-opened",
    breaks: "a write that timed out lands on top of a later one",
    file: MACHINE,
    find: '      else this.#rejectCaller(op, "timeout");',
    replace: '      else this.#rejectAndRemove(op, "timeout");',
    killers: [inMachine("a write ends in time, and its range stays closed until its copies agree")],
  },
  {
    id: "too-few-copies-count",
    breaks: "a write is acknowledged on fewer copies than the policy wants",
    file: MACHINE,
    find: "return this.#currentCount >= this.#state.minCopies;",
    replace: "return this.#currentCount >= 1;",
    killers: [
      inMachine(
        "a write counts only on enough copies, and lets the work go first that brings them",
      ),
    ],
  },
  {
    id: "fenced-client-goes-on",
    breaks: "requests of a client that lost the volume hang",
    file: MACHINE,
    find: "    this.#state.isFenced = true;\n",
    replace: "",
    killers: [inMachine("a client that lost the volume gets no answer but that")],
  },
  {
    id: "one-domain-twice",
    breaks: "both copies go with one host",
    file: PLACEMENT,
    find: "|| domains.has(domain)) continue;",
    replace: ") continue;",
    killers: [inPlacement("place never puts two copies into one Host")],
  },
  {
    id: "full-target-chosen",
    breaks: "a volume is placed where it has no room",
    file: PLACEMENT,
    find: "if (one.freeBytes < wanted.sizeBytes) return",
    replace: "if (one.freeBytes < 0) return",
    killers: [inPlacement("place says what is short: a full and a foreign target")],
  },
  {
    id: "stale-copy-taken-unasked",
    breaks: "an old annotation throws away the writes of a healthy volume",
    file: "controllers/rawstor-volume/plan/promotion.ts",
    find: "isStuck : served === 0;",
    replace: "isStuck : true;",
    killers: [
      inController("a stale copy is taken only when the current ones are gone and a user names it"),
    ],
  },
  {
    id: "drained-before-replaced",
    breaks: "a drain takes the last copy but one before its successor is filled",
    file: COPIES,
    find: "if (isNew || current.length < copies) return { changes: [] };",
    replace: "if (isNew) return { changes: [] };",
    killers: [
      inController(
        "a copy moves away from a target that is drained, and the target is let go last",
      ),
    ],
  },
];

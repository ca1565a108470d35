// Deliberate bugs in how a volume tells its NBD export of lost writes.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const inQemu = testsOf("test/conformance/nbd/qemu.test.ts");
const inMap = testsOf("api/workload/rawstor/volume/volume-export.test.ts");
const lossFoundBy = (finder: string) =>
  inQemu(`writes that ${finder} finds lost keep clients out until that is acknowledged`);

/** The mutants of the NBD export. */
export const EXPORT_MUTANTS: readonly Mutant[] = [
  {
    id: "takeover-loss-unrecorded",
    breaks: "an NBD client reconnects over writes that a takeover found lost",
    file: "workloads/rawstor/volume/takeover.ts",
    find: '(await membership.recordLostWrites(() => undefined)) === "fenced"',
    replace: "false",
    killers: [lossFoundBy("mds")],
  },
  {
    id: "running-loss-unrecorded",
    breaks: "a restarted export forgets the loss that its predecessor saw",
    file: "workloads/rawstor/volume/redundant-volume.ts",
    find: '(await this.#membership.recordLostWrites(this.#onFailed)) === "fenced"',
    replace: "false",
    killers: [lossFoundBy("the running export")],
  },
  {
    id: "promotion-loss-unrecorded",
    breaks: "an NBD client continues on a promoted copy that lacks its writes",
    file: "api/workload/rawstor/volume/volume-map.ts",
    find: "withLostWrites({ ...rest, epoch: spec.epoch + 1, copies })",
    replace: "{ ...rest, epoch: spec.epoch + 1, copies }",
    killers: [inMap("the promotion of a stale copy is a loss of writes")],
  },
];

// Deliberate bugs in how the client treats layers that a target has refused.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const LAYERS = "workloads/rawstor/volume/stripe-layers.ts";
const REFILL = "workloads/rawstor/volume/layer-refill.ts";
const inSimulation = testsOf("test/simulation/volume/snapshots/refused-layers.test.ts");
const inPlace = inSimulation("refused layers are filled again while their copy stays current");

/** The mutants of refused layers. */
export const REFUSED_LAYER_MUTANTS: readonly Mutant[] = [
  {
    id: "refused-layer-evicts",
    breaks: "a copy with a correct live object is left out because of a snapshot",
    file: LAYERS,
    find: "states.indexOf(undefined)",
    replace: 'states.findIndex((one) => one !== "complete")',
    killers: [inPlace],
  },
  {
    id: "refused-layers-oldest-first",
    breaks: "a layer is compared with a base that is still wrong",
    file: REFILL,
    find: "of refused.reverse()",
    replace: "of refused",
    killers: [inPlace],
  },
  {
    id: "refused-layer-lost-early",
    breaks: "a snapshot is given up although the copy that is away has it",
    file: LAYERS,
    find: "targets.length > 0 &&",
    replace: "targets.length > 1 &&",
    killers: [inSimulation("refused layers wait for the copy that is away")],
  },
  {
    id: "refused-layer-judged-by-later-map",
    breaks: "a snapshot is given up just as the copy that has it becomes current",
    file: LAYERS,
    find: "absentHolders(listed, ",
    replace: "absentHolders(this.spec, ",
    killers: [
      inSimulation("refused layers are kept if their copy becomes current during a review"),
    ],
  },
  {
    id: "refused-layer-trusts-map",
    breaks: "a returning copy waits for ever for a snapshot that it has lost too",
    file: LAYERS,
    find: "snapshot, syncing)",
    replace: "snapshot, [])",
    killers: [inSimulation("refused layers are Lost if the other copy returns without them")],
  },
  {
    id: "refused-layer-blocks-rebuild",
    breaks: "a new copy waits for ever for a snapshot whose only holder is away",
    file: REFILL,
    find: "isRebuildWaiting: isShort &&",
    replace: "isRebuildWaiting: isShort && away.length === 0 &&",
    killers: [inSimulation("a rebuild needs refused layers from a copy that stays away")],
  },
];

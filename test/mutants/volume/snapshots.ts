// Deliberate bugs in snapshots and stripes: the chain of layers, taking, deleting and rebuilding.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CHAIN = "workloads/core/rawstor/ost/volumes/layer-chain.ts";
const CLIENT = "workloads/rawstor/volume";
const TAKER = `${CLIENT}/snapshot-taker.ts`;
const STRIPED = "workloads/rawstor/stripes/striped-volume.ts";
const inSimulation = testsOf("test/simulation/volume/snapshots/snapshots.test.ts");
const inSeeds = inSimulation("seeds keep every rule");
const inPowerCuts = inSimulation(
  "a power cut after each step in turn changes no snapshot of one copy",
);
const oneMoment = inSimulation(
  "a snapshot shows one moment while a user writes to all stripes and a target is slow",
);
const noLeak = inSimulation(
  "a snapshot that is deleted leaves no layer and no entry on any stripe",
);
const afterCrash = (map: string) =>
  testsOf("test/simulation/volume/snapshots/revert.test.ts")(
    `a crash half-way keeps users out, and the revert continues, with ${map}`,
  );

/** The mutants of snapshots and stripes. */
export const SNAPSHOT_MUTANTS: readonly Mutant[] = [
  {
    id: "growth-not-stored",
    breaks: "a map from a backup keeps its old size, and snapshots lack the added space",
    file: "api/workload/rawstor/volume/volume-size.ts",
    find: "epoch: spec.epoch + 1",
    replace: "epoch: spec.epoch",
    killers: [inSimulation("a map from before a growth gets the size from the targets")],
  },
  {
    id: "deleting-layer-overlooked",
    breaks: "a write during a deletion puts new data into the older snapshot",
    file: CHAIN,
    find: "chain.slice(keeper, index).reverse()",
    replace: "chain.slice(keeper, keeper + 1)",
    killers: [inSimulation("a snapshot stays as it is while its newer neighbour is being deleted")],
  },
  {
    id: "filling-layer-keeps-nothing",
    breaks: "a write changes the snapshot that a new copy is receiving",
    file: CHAIN,
    find: 'at < index && layer.state !== "deleting"',
    replace: 'at < index && layer.state === "complete"',
    killers: [
      inSimulation("a new copy gets a snapshot that users overwrite while it is being filled"),
    ],
  },
  {
    id: "held-ranges-omit-layer",
    breaks: "a rebuild does not compare the blocks that a snapshot holds",
    file: CHAIN,
    find: "return chain.slice(index, end",
    replace: "return chain.slice(index + 1, end",
    killers: [inPowerCuts],
  },
  {
    id: "old-layer-on-top",
    breaks: "a rebuild puts the layers of a new copy into the wrong order",
    file: CHAIN,
    find: "index: above === -1 ? chain.length : above",
    replace: "index: chain.length",
    killers: [inSimulation("a new copy gets the layers of several snapshots in their order")],
  },
  {
    id: "only-first-stripe-locked",
    breaks: "writes to the other stripes go on while their layers are created",
    file: TAKER,
    find: "stripes.map(async (stripe) => releases.push(await stripe.lock()))",
    replace: "stripes.slice(0, 1).map(async (stripe) => releases.push(await stripe.lock()))",
    killers: [oneMoment],
  },
  {
    id: "stripes-cut-in-turn",
    breaks: "each stripe of a snapshot shows another moment",
    file: TAKER,
    find: "    const releases: (() => void)[] = [];\n",
    replace: `    const releases: (() => void)[] = [];
    for (const stripe of stripes) {
      await stripe.lock().then((release) => stripe.cut({ name, sequence }).finally(release));
    }
`,
    killers: [oneMoment],
  },
  {
    id: "ready-before-stripes",
    breaks: "a snapshot is Ready while a later stripe may still drop its layer",
    file: TAKER,
    find: "await allEnded(cuts.slice(1).map(commit));",
    replace: "for (const cut of cuts) await commit(cut);",
    killers: [inSimulation("a snapshot is not Ready before every stripe has recorded it")],
  },
  {
    id: "later-stripes-keep-deleted",
    breaks: "a deleted snapshot keeps its space on all stripes but the first",
    file: TAKER,
    find: 'return kept.filter(({ layer = "" }) => !ready.includes(layer));',
    replace: "return [];",
    killers: [noLeak],
  },
  {
    id: "layers-never-deleted",
    breaks: "the layer of a deleted snapshot stays on the targets",
    file: `${CLIENT}/stripe-layers.ts`,
    find: "all.delete(id, name)",
    replace: "all.list(id)",
    killers: [noLeak],
  },
  {
    id: "layer-damage-stays",
    breaks: "a damaged block of a snapshot is never mended",
    file: `${CLIENT}/layer-repair.ts`,
    find: "damagedBlocks > 0",
    replace: "damagedBlocks < 0",
    killers: [inSimulation("a snapshot is mended where one copy is damaged")],
  },
  {
    id: "rebuild-skips-layers",
    breaks: "a copy becomes current without the snapshots",
    file: `${CLIENT}/replica-rebuild.ts`,
    find: "await layers.fill()",
    replace: "membership.spec.epoch",
    killers: [inPowerCuts],
  },
  {
    id: "synced-in-any-epoch",
    breaks: "a copy becomes current without a snapshot that was taken at the end of its rebuild",
    file: `${CLIENT}/replica-rebuild.ts`,
    find: '{ kind: "synced", holder, target, seenEpoch }',
    replace: '{ kind: "synced", holder, target }',
    killers: [
      inSimulation(
        "a new copy gets a snapshot that becomes Ready just before the copy would be current",
      ),
    ],
  },
  {
    id: "half-filled-layer-counts",
    breaks: "a layer whose fill was interrupted is never finished",
    file: `${CLIENT}/layer-rebuild.ts`,
    find: 'one.name === name && one.state === "complete"',
    replace: "one.name === name",
    killers: [inPowerCuts],
  },
  {
    id: "backup-forgets-snapshots",
    breaks: "a map from a backup makes the client delete newer snapshots",
    file: `${CLIENT}/takeover.ts`,
    find: "...storedSnapshots(map),",
    replace: "",
    killers: [
      inSimulation("a snapshot comes back from the targets when the map is an old backup's"),
    ],
  },
  {
    id: "snapshot-stops-joining-copy",
    breaks: "each attempt at a snapshot makes a rebuild fail that is just starting",
    file: `${CLIENT}/membership.ts`,
    find: "!joining.some(({ target }) => target === name)",
    replace: "name !== undefined",
    killers: [
      inSimulation("a new copy joins although a snapshot raises the epoch while it connects"),
    ],
  },
  {
    id: "rebuild-locks-behind-writes",
    breaks: "a rebuild waits for a write that waits for the rebuild",
    file: "workloads/core/rawstor/volume/machine.ts",
    find: "if (!isReadOrLock(first) || first.isStarted) return;",
    replace: 'if (first.request.kind !== "read" || first.isStarted) return;',
    killers: [inSimulation("a new copy is filled while a write waits for it")],
  },
  {
    id: "flush-reaches-one-stripe",
    breaks: "flushed writes to later stripes are lost with the power",
    file: STRIPED,
    find: 'if (kind === "flush") return [',
    replace: 'if (kind === "flush" && index === 0) return [',
    killers: [inSimulation("a flush makes the writes to all stripes survive a loss of power")],
  },
  {
    id: "discard-misses-stripes",
    breaks: "a discard that crosses a chunk leaves old data behind",
    file: STRIPED,
    find: "return to > from ?",
    replace: "return to > from && index === 0 ?",
    killers: [inSeeds],
  },
  {
    id: "revert-keeps-later-data",
    breaks: "a revert leaves data where the snapshot has a hole",
    file: `${CLIENT}/stripe-revert.ts`,
    find: "isHole ? device.discard(offset, lengthBytes) :",
    replace: "isHole ? Promise.resolve() :",
    killers: [inSeeds],
  },
  {
    id: "revert-opened-after-correction",
    breaks: "a restored map lets a user open a half-reverted volume",
    file: `${CLIENT}/takeover.ts`,
    find: "if (isBackground || !isReverting(membership.spec)) return true;",
    replace: "return true;",
    killers: [inSeeds],
  },
  {
    id: "revert-hidden-by-epoch",
    breaks: "failed opens of a restored map hide an unfinished revert",
    file: `${CLIENT}/takeover.ts`,
    find: "return isCurrent && knowsLaterRevert(",
    replace: "return false && knowsLaterRevert(",
    killers: [afterCrash("such a map whose epoch has passed the targets'")],
  },
];

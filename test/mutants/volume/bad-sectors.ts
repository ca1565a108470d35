// Deliberate bugs in the handling of blocks that cannot be read.
import type { Mutant } from "#hack/mutants/model.ts";

import { testsOf } from "../killer.ts";

const CLIENT = "workloads/rawstor/volume";
const SALVAGE = `${CLIENT}/salvage.ts`;
const inScripts = testsOf("test/simulation/volume/bad-sectors.test.ts");
const onTargets = testsOf("test/conformance/volume/bad-sectors.test.ts");
const aroundDamage = onTargets(
  "reads and partial writes go around bad sectors, and only a dead disk is left out",
);
const inReseal = testsOf("workloads/ost/disk/known-bad.test.ts");

/** The mutants of unreadable blocks. */
export const BAD_SECTOR_MUTANTS: readonly Mutant[] = [
  {
    id: "read-needs-one-whole-copy",
    breaks: "a read fails although each of its blocks is intact on some copy",
    file: `${CLIENT}/split-read.ts`,
    find: "if (halves === undefined) return undefined;",
    replace: "if (halves === undefined || range.lengthBytes > 0) return undefined;",
    killers: [
      inScripts("a read joins blocks that are damaged on different copies, and repairs them"),
    ],
  },
  {
    id: "damage-takes-its-neighbours",
    breaks: "a rebuild gives up intact blocks next to a damaged one",
    file: SALVAGE,
    find: "if (halves === undefined) return [",
    replace: "if (halves === undefined || lengthBytes > 0) return [",
    killers: [inScripts("a rebuild takes each block from the copy that has it")],
  },
  {
    id: "lost-block-is-skipped",
    breaks: "a rebuilt copy answers zeros or older bytes for a lost block",
    file: SALVAGE,
    find: "else await sink.markDamaged(",
    replace: "else if (run.offset < 0) await sink.markDamaged(",
    killers: [
      inScripts("a rebuild does not leave an older block in place of a lost one"),
      inScripts("a rebuild copies a lost block of a snapshot as known-bad"),
    ],
  },
  {
    id: "lost-block-loses-its-checksum",
    breaks: "a rebuild destroys the only intact copy of a block",
    file: SALVAGE,
    find: "if (!expected.includes(UNKNOWN_CHECKSUM)) break;",
    replace: "if (expected.includes(UNKNOWN_CHECKSUM)) break;",
    killers: [
      inScripts(
        "a rebuild keeps the checksum of a lost block, so that a returning copy brings the block back",
      ),
    ],
  },
  {
    id: "lost-page-destroys-intact-blocks",
    breaks: "a rebuild destroys intact blocks because the source has lost their checksums",
    file: "workloads/core/rawstor/ost/volumes/damaged-checksums.ts",
    find: " || stored === unverified(wanted)",
    replace: "",
    killers: [
      inScripts(
        "a rebuild keeps a block whose bytes the source has, although their checksum is lost",
      ),
    ],
  },
  {
    id: "known-bad-over-a-newer-write",
    breaks: "a rebuild destroys a block that was just overwritten",
    file: SALVAGE,
    find: "markLive(link, offset, checksums, token)",
    replace: "markLive(link, offset, checksums, token > 0 ? undefined : token)",
    killers: [inScripts("a rebuild keeps a write that overtakes the copy of a lost block")],
  },
  {
    id: "lossy-copy-mends",
    breaks: "a takeover replaces a damaged block by an older one",
    file: `${CLIENT}/equalize.ts`,
    find: "link.isComplete || !first.isComplete",
    replace: "link.isComplete || link !== first",
    killers: [
      inScripts(
        "a takeover does not replace a damaged block by the older one of a copy that lost writes",
      ),
    ],
  },
  {
    id: "partial-write-evicts",
    breaks: "a copy is left out because a write covers a part of a damaged block",
    file: `${CLIENT}/partial-write.ts`,
    find: "if (!(await isDamaged(link, block))) continue;",
    replace: "if (block >= 0) continue;",
    killers: [aroundDamage],
  },
  {
    id: "chunk-needs-one-whole-copy",
    breaks: "a chunk cannot be read although each of its blocks is intact on some copy",
    file: "workloads/rawstor/immutable/chunk-reader.ts",
    find: "if (sources.length < 2) return undefined;",
    replace: "if (sources.length < 3) return undefined;",
    killers: [onTargets("a chunk is read from two copies that are damaged in different blocks")],
  },
  {
    id: "crash-validates-filler",
    breaks: "after a crash, a known-bad block answers its filler as data",
    file: "workloads/ost/disk/known-bad.ts",
    find: "isUnknown || hasFiller(block) ||",
    replace: "isUnknown ||",
    killers: [inReseal("a crash seals torn blocks, and no damaged ones")],
  },
  {
    id: "crash-validates-unverified",
    breaks: "after a crash, a block whose checksum was lost counts as intact",
    file: "workloads/ost/disk/known-bad.ts",
    find: "isUnknown || hasFiller(block) ||",
    replace: "hasFiller(block) ||",
    killers: [inReseal("a crash seals torn blocks, and no damaged ones")],
  },
  {
    id: "older-layer-stays-damaged",
    breaks: "a snapshot stays damaged on one copy although another copy has its block",
    file: `${CLIENT}/layer-repair.ts`,
    find: "complete.slice(0, index + 1)",
    replace: "complete.slice(index, index + 1)",
    killers: [
      inScripts("a block that a layer has lost on all copies is repaired from an older layer"),
    ],
  },
  {
    id: "retired-before-repair",
    breaks: "the only intact copy of a block is retired",
    file: `${CLIENT}/maintenance.ts`,
    find: "await blockRepair.repairOthers(target);",
    replace: "",
    killers: [
      inScripts("a surplus copy repairs the blocks that only it has intact before it is retired"),
    ],
  },
  {
    id: "retired-before-snapshot-repair",
    breaks: "the only intact copy of a snapshot's block is retired",
    file: `${CLIENT}/maintenance.ts`,
    find: "await layers.repairOthers(target);",
    replace: "",
    killers: [
      inScripts("a surplus copy repairs the snapshots of the other copies before it is retired"),
    ],
  },
  {
    id: "full-repair-evicts",
    breaks: "a copy is left out because it has no room for a repair",
    file: `${CLIENT}/block-repair.ts`,
    find: 'cause.failure !== "full"',
    replace: 'cause.failure !== "damaged"',
    killers: [inScripts("a repair that finds no room leaves the copy current")],
  },
];

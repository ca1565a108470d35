// Reads blocks from each target directly, because a client would hide a replica that lacks a write.
import { assert, errorMessage } from "#api/base/index.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import { ID, keyOf } from "#test/conformance/mds/volume-bed.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { TargetObject } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith, objectIdOf } from "#workloads/rawstor/volume/open-volume.ts";

import { inParallel } from "./in-parallel.ts";
import { acceptedVersionOf, BLOCK_BYTES, type Expected } from "./ledger.ts";
import { say, type Subject } from "./subject.ts";

const VOLUME = objectIdOf(ID);
const PROBLEMS_SHOWN = 5;

/** The data to read, and its expected content. */
export interface Check {
  /** The name of a snapshot's layer. Absent: the live object. */
  readonly layer?: string;
  readonly blocks: readonly number[];
  readonly expected: Expected;
}

/** The outcome over all current replicas. */
export interface Verified {
  readonly verifiedReplicas: number;
  readonly verifiedBlocks: number;
  readonly lostBlocks: number;
}

/** Checks every written block, and the given snapshots, on each current replica. */
export async function verify(
  subject: Subject,
  snapshots: readonly Check[] = [],
): Promise<Verified> {
  const { ledger, bed } = subject;
  say("verifying");
  await subject.speedUp();
  const blocks = [...new Set([...ledger.acknowledged.keys(), ...ledger.unsettled])];
  const replicas = copiesIn(bed.spec(), "Current");
  assert(replicas.length > 0, "a replica is current");
  const problems: string[] = [];
  let verifiedBlocks = 0;
  for (const check of [{ blocks, expected: ledger.expected }, ...snapshots] as readonly Check[]) {
    const found = await Promise.all(
      replicas.map(({ address }) => readVersions(subject, address, check)),
    );
    for (const block of check.blocks) {
      const versions = found.map((one) => one.get(block));
      // A write that was never acknowledged may be on some replicas only, until it is resynced.
      const mustAgree = check.layer !== undefined || !ledger.unsettled.has(block);
      const isRight = versions.every(
        (version) => typeof version === "number" && (!mustAgree || version === versions[0]),
      );
      const where = `block ${String(block)} of ${check.layer ?? "the volume"}`;
      if (!isRight) problems.push(`${where}, by replica: ${versions.join("; ")}`);
    }
    verifiedBlocks += check.blocks.length;
  }
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.error(`lost: ${problem}`);
  return { verifiedReplicas: replicas.length, verifiedBlocks, lostBlocks: problems.length };
}

/** Returns the version of each block, or a description of its fault. */
async function readVersions(
  subject: Subject,
  address: string,
  check: Check,
): Promise<ReadonlyMap<number, number | string>> {
  const found = new Map<number, number | string>();
  // The client may install a new epoch at any time; the next attempt reads the remaining blocks.
  const attempt = async (): Promise<boolean> => {
    const { epoch } = subject.bed.spec();
    const connect = connectWith(() => keyOf(ID));
    const target = await connect({ address, volume: VOLUME, client: "verifier", epoch });
    try {
      const source = await (check.layer === undefined
        ? target.open(VOLUME)
        : target.layers?.open(VOLUME, check.layer));
      const remaining = check.blocks.filter((block) => !found.has(block)).values();
      await inParallel(32, async () => {
        for (const block of remaining) found.set(block, await readVersion(source, block, check));
      });
      return true;
    } finally {
      target.close();
    }
  };
  await waitUntil(attempt, { what: `the blocks on ${address}`, deadlineMs: 180_000 });
  return found;
}

async function readVersion(
  source: Pick<TargetObject, "read"> | undefined,
  block: number,
  { expected }: Check,
): Promise<number | string> {
  if (source === undefined) return "the object or layer is missing";
  try {
    const bytes = await source.read(block * BLOCK_BYTES, BLOCK_BYTES);
    return acceptedVersionOf(block, bytes, expected) ?? "wrong content";
  } catch (cause: unknown) {
    if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_DAMAGED") throw cause;
    return errorMessage(cause);
  }
}

// Finds room for the journal on full disks. A segment is deleted only when the journal has caught
// up, so a journal without room would keep a full store full. Immutable volumes cannot be reused.
// The journal therefore keeps empty volumes as a reserve, and trades them for the volumes that it
// needs, while its claim keeps the gateways from taking that room.
import type { JournalRole } from "#api/workload/s3/s3-journal.ts";
import { GATEWAY, PREFIX, RESERVE_WANTED_KEY } from "#workloads/core/s3/layout/entries.ts";

import { scanAll } from "../store/scan.ts";
import { type JournalContext, sleep } from "./context.ts";
import { isNoSpace } from "./errors.ts";
import type { OpenVolume, Tenure } from "./tenure.ts";
import { bytesOf, changesFrom, type JournalVolume } from "./volumes.ts";

/** The units of the smallest volume of changes. */
export const CHANGES_UNITS = 4;
/** A reserve that is this many times too large is given up. */
const SURPLUS = 4;
/** The attempts to get the room of removed volumes, spread over `releaseMs`. */
const RELEASE_ATTEMPTS = 10;

/**
 * Creates a volume, a smaller one if space is short, and from the reserve if need be. During a
 * claim, it asks for `frugalBytes`.
 */
export async function createWithRoom(
  tenure: Tenure,
  role: JournalRole,
  bytes: number,
  frugalBytes = bytes,
): Promise<OpenVolume> {
  const create = (): Promise<OpenVolume> =>
    createLargest(tenure, role, tenure.state.claimedBytes === undefined ? bytes : frugalBytes);
  try {
    return await create();
  } catch (cause: unknown) {
    if (!isNoSpace(cause) || !(await claimRoom(tenure))) throw cause;
    return await onceReleased(tenure, create);
  }
}

/** Ends a claim. The reserve first takes back the room that the journal had and does not use. */
export async function endClaim(tenure: Tenure): Promise<void> {
  const { state, context } = tenure;
  const volumes = await tenure.list();
  const unusedBytes = (state.claimedBytes ?? 0) - bytesOf(volumes);
  let bytes = Math.min(unusedBytes, wantedBytes(tenure, volumes) - bytesOf(reserveOf(volumes)));
  try {
    while (bytes > 0) {
      const volume = await onceReleased(tenure, () => createLargest(tenure, "reserve", bytes));
      bytes -= volume.writer.sizeBytes;
      await tenure.close(volume);
    }
  } catch (cause: unknown) {
    if (!isNoSpace(cause)) throw cause;
    context.log.warn("other volumes have taken a part of the journal's reserve", { bytes });
  }
  state.claimedBytes = undefined;
}

/** Lets the reserve follow the size of the index, unless gateways need the room. */
export async function adjustReserve(
  tenure: Tenure,
  volumes: readonly JournalVolume[],
): Promise<void> {
  const reserve = reserveOf(volumes);
  const [wanted, had] = [wantedBytes(tenure, volumes), bytesOf(reserve)];
  const isSurplus = had > SURPLUS * wanted && tenure.state.checkpoints.length > 0;
  if ((had >= wanted && !isSurplus) || (await isSpaceShort(tenure.context))) return;
  // Growing by at least a half keeps the number of volumes small.
  const bytes = isSurplus ? wanted : Math.max(wanted - had, had / 2);
  await tenure.close(
    await tenure.create("reserve", Math.min(bytes, tenure.context.tuning.volumeBytesMax)),
  );
  if (isSurplus) for (const { name } of reserve) await tenure.context.segments.remove(name);
}

/**
 * The next checkpoint is at most as large as the last one plus the changes since, and a third of
 * its volumes may stay unused. It also needs its manifest, and a volume of changes meanwhile.
 */
function wantedBytes({ state, context }: Tenure, volumes: readonly JournalVolume[]): number {
  const newest = state.checkpoints.at(-1);
  const changedBytes = bytesOf(changesFrom(volumes, newest?.changesFrom ?? [state.term, 0]));
  const fixedBytes = (CHANGES_UNITS + 2) * context.tuning.unitBytes;
  return 2 * (newest?.bytes ?? 0) + 1.5 * changedBytes + fixedBytes;
}

function reserveOf(volumes: readonly JournalVolume[]): JournalVolume[] {
  return volumes.filter(({ role }) => role === "reserve");
}

/** False for a journal that has never had a checkpoint, which delays no deletion and can wait. */
async function claimRoom(tenure: Tenure): Promise<boolean> {
  const { state, context } = tenure;
  if (!state.isBinding) return false;
  const volumes = await tenure.list();
  state.claimedBytes ??= bytesOf(volumes);
  await tenure.confirm();
  for (const { name } of reserveOf(volumes)) await context.segments.remove(name);
  return true;
}

async function createLargest(
  tenure: Tenure,
  role: JournalRole,
  bytes: number,
): Promise<OpenVolume> {
  const { unitBytes, volumeBytesMax } = tenure.context.tuning;
  for (let tried = Math.min(bytes, volumeBytesMax); ; tried /= 4) {
    try {
      return await tenure.create(role, tried);
    } catch (cause: unknown) {
      if (!isNoSpace(cause) || tried <= unitBytes) throw cause;
    }
  }
}

async function onceReleased<T>({ context, lease }: Tenure, create: () => Promise<T>): Promise<T> {
  const { beatMs, releaseMs } = context.tuning;
  for (let attempt = 1; ; attempt += 1) {
    await sleep(context, attempt === 1 ? beatMs : releaseMs / RELEASE_ATTEMPTS, lease.signal);
    try {
      return await create();
    } catch (cause: unknown) {
      if (!isNoSpace(cause) || attempt === RELEASE_ATTEMPTS) throw cause;
    }
  }
}

async function isSpaceShort({ index }: JournalContext): Promise<boolean> {
  for await (const { value } of scanAll(index, PREFIX.gateway)) {
    if (GATEWAY.decode(value).short) return true;
  }
  return (await index.get(RESERVE_WANTED_KEY)) !== undefined;
}

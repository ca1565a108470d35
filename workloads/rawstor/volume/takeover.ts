// The takeover, which runs whenever a client opens a volume and has obtained the lease. It fences
// the previous client by installing a new epoch on the replicas, then resyncs the dirty regions,
// where an interrupted write may have left the replicas different. If there are many, it leaves
// them to resync.ts. See docs/design/volumes.md.
import {
  isReverting,
  knowsLaterRevert,
  REVERTING_MESSAGE,
} from "#api/workload/rawstor/volume/revert-state.ts";
import { copiesIn } from "#api/workload/rawstor/volume/volume-map.ts";
import type { VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";
import { TAKEOVER_MS } from "#workloads/core/rawstor/volume/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyError, type CopyLink } from "./copy-link.ts";
import { equalize } from "./equalize.ts";
import { allEnded } from "./layer-link.ts";
import type { Membership, StoredMap } from "./membership.ts";
import { pause } from "./ports.ts";
import { rangesOf, RegionSet } from "./region-set.ts";
import { mayResume } from "./stored-attachment.ts";
import { storedEncryption } from "./stored-key.ts";
import { storedSnapshots } from "./stored-snapshots.ts";

/** The default of `resyncAtOpenMax`. These 128 MiB take a few seconds at worst. */
const RESYNC_AT_OPEN_MAX = 64;
const RETRY_MS = 250;
/**
 * How long the takeover waits for its first probe of all targets. The limit is short because the
 * target of an out-of-date replica may be down for a long time.
 */
const PROBE_TIMEOUT_MS = 1_000;

/**
 * Fences the previous client and resyncs the replicas. On success, all current replicas have every
 * acknowledged write and this client's epoch; the others are marked `Out` in the volume map.
 * Returns the regions in which the current replicas may still differ. Throws RawstorError if the
 * client is fenced, cannot resume its attachment, or does not finish by `deadlineAtMs`.
 */
export async function takeOver(membership: Membership, deadlineAtMs: number): Promise<RegionSet> {
  await probeAllTargets(membership);
  // A rebuild that the previous client left unfinished cannot be continued; it restarts later.
  for (const { target } of copiesIn(membership.spec, "Syncing")) await leaveOut(membership, target);
  const reached = await fenceCurrentCopies(membership, deadlineAtMs);
  for (let links = reached; ;) {
    if (!links.some((link) => link.isComplete)) await handleLossOnAllCopies(membership);
    const result = await resyncDirtyRegions(membership, links);
    if (!(result instanceof CopyError)) return result;
    links = await leaveOutAndFenceAgain(membership, result, deadlineAtMs);
  }
}

/**
 * Handles the case that every replica restarted with dirty regions and may have lost unflushed
 * writes. A new mount recovers as after a power failure. An existing mount would assume that those
 * writes are stored, so resuming it fails with RAWSTOR_IN_DOUBT. A background repair removes the
 * attachment from the targets, so that a later attempt to resume fails too. The clients of an NBD
 * export outlive every attachment, so for them the loss is recorded in the map.
 */
async function handleLossOnAllCopies(membership: Membership): Promise<void> {
  const { attach, isBackground } = membership.options;
  if (attach?.kind === "resume") {
    const message = "every copy restarted and may have lost the writes since the last flush";
    throw new RawstorError("RAWSTOR_IN_DOUBT", message);
  }
  if (isBackground) membership.isResumable = false;
  if ((await membership.recordLostWrites(() => undefined)) === "fenced") {
    throw new RawstorError("RAWSTOR_FENCED", "another client has opened the volume");
  }
}

/**
 * Asks every target in the volume map for its epoch, and corrects the map if it is outdated. `Out`
 * replicas are asked too: in a map restored from a backup, one of them may hold the newest writes.
 * Afterwards only the connections to current replicas stay open.
 */
async function probeAllTargets(membership: Membership): Promise<void> {
  const links = membership.spec.copies.map((copy) => membership.linkTo(copy));
  const handshakes = Promise.allSettled(links.map((link) => link.handshake()));
  await Promise.race([handshakes, pause(membership.options.time, PROBE_TIMEOUT_MS)]);
  assertResumable(membership, links);
  await correctOutdatedMap(membership, links);
  const current = copiesIn(membership.spec, "Current").map(({ target }) => target);
  for (const target of [...membership.links.keys()]) {
    if (!current.includes(target)) membership.unlink(target);
  }
}

/**
 * Installs this client's epoch on every current replica and returns the connections to them. A
 * replica whose object is missing is left out of the map at once; an unreachable replica only after
 * the previous client's read lease has expired. If no other replica has all acknowledged writes,
 * the failed one is retried until `deadlineAtMs`.
 */
async function fenceCurrentCopies(
  membership: Membership,
  deadlineAtMs: number,
): Promise<readonly CopyLink[]> {
  const { time } = membership.options;
  // When the first replica accepted the new epoch. From then on the previous client cannot renew
  // its read lease.
  let fencedAtMs = Infinity;
  for (;;) {
    const current = copiesIn(membership.spec, "Current");
    const links = current.map((copy) => membership.linkTo(copy));
    await Promise.allSettled(links.map((link) => link.handshake()));
    assertResumable(membership, links);
    for (const { target } of current) membership.writeSet.add(target);
    if (await correctOutdatedMap(membership, links)) continue;
    loadCompleteIncarnations(links);
    const failed = new Map<string, CopyError>();
    await membership.install((target, cause) => failed.set(target, cause));
    if (failed.size < links.length) fencedAtMs = Math.min(fencedAtMs, time.nowMs());
    const fenced = [...failed.values()].find(({ failure }) => failure === "fenced");
    if (fenced !== undefined) throw fencedError(fenced);
    // Check again: a target may have answered for the first time while the epoch was installed.
    assertResumable(membership, links);
    loadCompleteIncarnations(links);
    const reached = links.filter(({ target }) => !failed.has(target));
    const missing = await markCleanAndFindMissing(reached);
    const [unavailable] = [...missing, ...failed.keys()];
    if (unavailable === undefined) {
      await membership.reportStall(undefined);
      return links;
    }
    const hasReadLeaseExpired = time.nowMs() >= fencedAtMs + TAKEOVER_MS;
    const mayLeaveOut = missing.includes(unavailable) || hasReadLeaseExpired;
    if (mayLeaveOut && (await leaveOut(membership, unavailable)) === "out") continue;
    const why = failed.get(unavailable)?.message ?? `${unavailable} has no object of the volume`;
    const incomplete = reached.filter((one) => !missing.includes(one.target) && !one.isComplete);
    const restartNotes = incomplete.map(
      ({ target }) => `; ${target} was restarted and may lack writes`,
    );
    const message = `a required copy is unavailable: ${why}${restartNotes.join("")}`;
    if (mayLeaveOut) await membership.reportStall(message);
    if (time.nowMs() >= deadlineAtMs) throw new RawstorError("RAWSTOR_UNREACHABLE", message);
    await pause(time, RETRY_MS);
  }
}

/**
 * Throws RAWSTOR_FENCED if this client resumes an attachment that has ended according to the newest
 * record on the targets, because the node's page cache may then be stale. A background repair does
 * not throw, but stops storing that attachment on the targets. The record of an `Out` replica
 * counts only if its epoch shows that the volume map is outdated.
 */
function assertResumable(membership: Membership, links: readonly CopyLink[]): void {
  const { options, spec, attachment } = membership;
  const { attach, node, isBackground } = options;
  const current = copiesIn(spec, "Current").map(({ target }) => target);
  const witnesses = links.filter(
    ({ target, initialRecord }) =>
      current.includes(target) || (initialRecord?.epoch ?? 0) >= spec.epoch,
  );
  const newest = sortedInitialRecords(witnesses).findLast(({ map }) => "copies" in map);
  if (newest === undefined) return;
  if (isBackground && attachment !== undefined) {
    membership.isResumable &&= mayResume(newest.map, attachment.node, attachment.number);
  }
  if (attach?.kind !== "resume" || mayResume(newest.map, node, attach.number)) return;
  const message =
    `the attachment of node ${node} had ended at epoch ${String(newest.epoch)}: ` +
    "another client has opened the volume, or writes were lost";
  throw new RawstorError("RAWSTOR_FENCED", message);
}

/**
 * Corrects the volume map if a target already had this client's epoch or a newer one, and returns
 * whether it did. Such a map was restored from a backup, and may list a replica as current that has
 * missed writes since. Throws RAWSTOR_UNREACHABLE if it did not know that a revert is running.
 */
async function correctOutdatedMap(
  membership: Membership,
  links: readonly CopyLink[],
): Promise<boolean> {
  // Skip records without a replica list, which mds writes when it creates or deletes an object.
  const newest = sortedInitialRecords(links).findLast(({ map }) => "copies" in map);
  if (newest === undefined || !isAhead(newest, membership, links)) return false;
  const { map } = newest;
  const epoch = Math.max(newest.epoch, membership.spec.epoch);
  const { sizeBytes = 0, copies = [] } = map as Partial<StoredMap>;
  const { holder, isBackground } = membership.options;
  const encryption = storedEncryption(map);
  const change = {
    kind: "correct",
    holder,
    epoch,
    sizeBytes,
    copies,
    ...storedSnapshots(map),
    ...(encryption === undefined ? {} : { encryption }),
  } as const;
  const answer = await membership.change(change, () => undefined);
  if (answer.kind === "ok") {
    if (isBackground || !isReverting(membership.spec)) return true;
    throw new RawstorError("RAWSTOR_UNREACHABLE", REVERTING_MESSAGE);
  }
  const code = answer.reason === "Fenced" ? "RAWSTOR_FENCED" : "RAWSTOR_REFUSED";
  throw new RawstorError(code, answer.message);
}

/** Whether the record, which one of `links` had, is newer than the volume map. */
function isAhead(record: VolumeRecord, { spec }: Membership, links: readonly CopyLink[]): boolean {
  if (record.epoch >= spec.epoch) return true;
  const holder = links.find(({ initialRecord }) => initialRecord === record)?.target;
  const isCurrent = copiesIn(spec, "Current").some(({ target }) => target === holder);
  return isCurrent && knowsLaterRevert(storedSnapshots(record.map), spec);
}

/** The epoch and map that each target held before this client connected, oldest epoch first. */
function sortedInitialRecords(links: readonly CopyLink[]): readonly VolumeRecord[] {
  const records = links.flatMap(({ initialRecord: record }) =>
    record === undefined ? [] : [record],
  );
  return records.sort((a, b) => a.epoch - b.epoch);
}

/**
 * Loads from the targets' records the incarnation (boot) in which each replica last had all
 * acknowledged writes. The newest record wins. A replica whose target has a different incarnation
 * now may have lost unflushed writes.
 */
function loadCompleteIncarnations(links: readonly CopyLink[]): void {
  const stored = sortedInitialRecords(links).map(
    ({ map }) => (map as Partial<StoredMap>).incarnations,
  );
  const complete: StoredMap["incarnations"] = Object.assign({}, ...stored);
  for (const link of links)
    link.completeIncarnation = complete[link.target] ?? link.completeIncarnation;
}

/**
 * Marks each replica without dirty regions as complete: it had no unflushed writes that a restart
 * could have lost. Returns the targets that have no object of the volume, for example because their
 * disk was replaced.
 */
async function markCleanAndFindMissing(links: readonly CopyLink[]): Promise<readonly string[]> {
  const found = await Promise.all(
    links.map(async (link) => {
      try {
        const dirty = await link.run((object) => object.dirtyRegions());
        if (dirty.length === 0) link.markComplete();
        return [];
      } catch (cause: unknown) {
        return cause instanceof CopyError && cause.isMissing ? [link.target] : [];
      }
    }),
  );
  return found.flat();
}

/**
 * Makes the replicas identical in the regions that are dirty on any of them, if those are few, and
 * flushes them. The source is a replica with all acknowledged writes, if there is one. Returns the
 * regions that remain, or the error of a replica that has to be left out.
 */
async function resyncDirtyRegions(
  { spec, options }: Membership,
  links: readonly CopyLink[],
): Promise<RegionSet | CopyError> {
  for (const link of links) link.assumeUnflushed();
  const ordered = [...links].sort((a, b) => Number(b.isComplete) - Number(a.isComplete));
  try {
    const lists = await allEnded(ordered.map((link) => link.run((one) => one.dirtyRegions())));
    const dirty = RegionSet.of(links.length < 2 ? [] : lists);
    const isPostponed = dirty.size > (options.resyncAtOpenMax ?? RESYNC_AT_OPEN_MAX);
    const behind = links.find((link) => !link.isComplete);
    // In the background any replica may become the source, so none may lack another's writes.
    if (isPostponed && behind !== undefined && links.some((link) => link.isComplete)) {
      return new CopyError("gone", behind.target, "was restarted and may lack writes");
    }
    if (!isPostponed) await equalize(ordered, rangesOf(dirty, spec.sizeBytes), options.time);
    await Promise.all(ordered.map((link) => link.flush()));
    for (const link of ordered) link.markComplete();
    return isPostponed ? dirty : new RegionSet();
  } catch (cause: unknown) {
    if (cause instanceof CopyError) return cause;
    throw cause;
  }
}

/**
 * Leaves out a replica that failed during the resync, unless it is the only complete one, and
 * returns the connections for the next attempt. All replicas are fenced by now, so there is no read
 * lease to wait for.
 */
async function leaveOutAndFenceAgain(
  membership: Membership,
  failed: CopyError,
  deadlineAtMs: number,
): Promise<readonly CopyLink[]> {
  if (failed.failure === "fenced") throw fencedError(failed);
  await leaveOut(membership, failed.target);
  if (membership.options.time.nowMs() >= deadlineAtMs) {
    throw new RawstorError("RAWSTOR_UNREACHABLE", `copies cannot be made equal: ${failed.message}`);
  }
  return fenceCurrentCopies(membership, deadlineAtMs);
}

async function leaveOut(membership: Membership, target: string): Promise<"out" | "kept"> {
  const { holder } = membership.options;
  // Failures to install the new epoch are ignored here; `fenceCurrentCopies` detects them next.
  const answer = await membership.change({ kind: "leave-out", holder, target }, () => undefined);
  if (answer.kind === "ok") return "out";
  if (answer.reason === "LastCopy") return "kept";
  throw new RawstorError("RAWSTOR_FENCED", answer.message);
}

function fencedError(cause: CopyError): RawstorError {
  return new RawstorError("RAWSTOR_FENCED", cause.message, { cause });
}

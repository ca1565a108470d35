// The beginning of each opening: every copy is fenced off from the client before, and made equal
// where that client may have been in the middle of a write.
import { copiesIn } from "#api/workload/volume-map.ts";
import type { VolumeRecord } from "#workloads/core/rawstor/ost/index.ts";
import { REGION_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { TAKEOVER_MS } from "#workloads/core/rawstor/volume/index.ts";

import { RawstorError } from "../errors.ts";
import type { CopyLink } from "./copy-link.ts";
import { CopyError } from "./copy-link.ts";
import { equalize } from "./equalize.ts";
import type { Membership, StoredMap } from "./membership.ts";
import { pause } from "./ports.ts";
import { mayResume } from "./stored-attachment.ts";

/** Regions that are compared side by side. */
const REGIONS_AT_ONCE = 4;
const RETRY_MS = 250;
/** Stale copies may be away for long: opening does not wait for them. */
const CONSULT_MS = 1_000;

/**
 * Every current copy that can be had is equal and has the present epoch when it resolves; the
 * others are out of the map. Answers the regions that have marks. Throws RawstorError if that
 * cannot be done until `deadlineAtMs`.
 */
export async function takeOver(
  membership: Membership,
  deadlineAtMs: number,
): Promise<readonly number[]> {
  await consult(membership);
  // What the last client was filling begins anew.
  for (const { target } of copiesIn(membership.spec, "Syncing")) await leaveOut(membership, target);
  const reached = await reach(membership, deadlineAtMs);
  for (let links = reached; ;) {
    if (!links.some((link) => link.isWhole)) acceptLoss(membership);
    const done = await attempt(links, membership.spec.sizeBytes);
    if (!(done instanceof CopyError)) return done;
    links = await without(membership, done, deadlineAtMs);
  }
}

/**
 * Every copy has restarted while regions were dirty. A new mount recovers as after a power cut; one
 * that lives on would take its unflushed writes for stored, so it must not resume.
 */
function acceptLoss(membership: Membership): void {
  const { attach, isBackground } = membership.options;
  if (attach?.kind === "resume") {
    const message = "every copy restarted and may have lost the writes since the last flush";
    throw new RawstorError("RAWSTOR_IN_DOUBT", message);
  }
  if (isBackground) membership.isResumable = false;
}

/**
 * Asks all targets of the map for a newer epoch, those of stale copies, too: in the map of a backup
 * the one with the last writes may be among them.
 */
async function consult(membership: Membership): Promise<void> {
  const links = membership.spec.copies.map((copy) => membership.linkTo(copy));
  const asked = Promise.allSettled(links.map((link) => link.greet()));
  await Promise.race([asked, pause(membership.options.time, CONSULT_MS)]);
  assertResumable(membership, links);
  await correct(membership, links);
  const current = copiesIn(membership.spec, "Current").map(({ target }) => target);
  for (const target of [...membership.links.keys()]) {
    if (!current.includes(target)) membership.unlink(target);
  }
}

/** Links of all current copies, with the epoch installed. */
async function reach(membership: Membership, deadlineAtMs: number): Promise<readonly CopyLink[]> {
  const { time } = membership.options;
  /**
   * When the first copy had the new epoch: from then on the client before loses its right to read.
   */
  let fencedAtMs = Infinity;
  for (;;) {
    const current = copiesIn(membership.spec, "Current");
    const links = current.map((copy) => membership.linkTo(copy));
    await Promise.allSettled(links.map((link) => link.greet()));
    assertResumable(membership, links);
    for (const { target } of current) membership.admitted.add(target);
    if (await correct(membership, links)) continue;
    learn(links);
    const failed = new Map<string, CopyError>();
    await membership.install((target, cause) => failed.set(target, cause));
    if (failed.size < links.length) fencedAtMs = Math.min(fencedAtMs, time.nowMs());
    const fenced = [...failed.values()].find(({ failure }) => failure === "fenced");
    if (fenced !== undefined) throw fencedError(fenced);
    // A target may have answered for the first time during the installation.
    assertResumable(membership, links);
    learn(links);
    const reached = links.filter(({ target }) => !failed.has(target));
    const empty = await inspect(reached);
    const [lost] = [...empty, ...failed.keys()];
    if (lost === undefined) {
      await membership.complain(undefined);
      return links;
    }
    const isOver = time.nowMs() >= fencedAtMs + TAKEOVER_MS;
    const mayGo = empty.includes(lost) || isOver;
    if (mayGo && (await leaveOut(membership, lost)) === "out") continue;
    const why = failed.get(lost)?.message ?? `${lost} has no object of the volume`;
    const others = reached.filter((one) => !empty.includes(one.target) && !one.isWhole);
    const lossy = others.map(({ target }) => `; ${target} was restarted and may lack writes`);
    const message = `a required copy is unavailable: ${why}${lossy.join("")}`;
    if (mayGo) await membership.complain(message);
    if (time.nowMs() >= deadlineAtMs) throw new RawstorError("RAWSTOR_UNREACHABLE", message);
    await pause(time, RETRY_MS);
  }
}

/**
 * Throws if the client resumes an attachment that the targets have seen end: its node's caches
 * would not match the data. A repair does not store such an attachment again. Stale copies count
 * only if they know more than the map.
 */
function assertResumable(membership: Membership, links: readonly CopyLink[]): void {
  const { options, spec, attachment } = membership;
  const { attach, node, isBackground } = options;
  const current = copiesIn(spec, "Current").map(({ target }) => target);
  const witnesses = links.filter(
    ({ target, before }) => current.includes(target) || (before?.epoch ?? 0) >= spec.epoch,
  );
  const newest = recordsOf(witnesses).findLast(({ map }) => "copies" in map);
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
 * Has the map follow a target with a newer epoch; false if there is none. Then the map is that of
 * a backup, and may count a copy that was left out since.
 */
async function correct(membership: Membership, links: readonly CopyLink[]): Promise<boolean> {
  // One without copies is of a volume that no client has had, or is being released.
  const newest = recordsOf(links).findLast(({ map }) => "copies" in map);
  if (newest === undefined || newest.epoch < membership.spec.epoch) return false;
  const { epoch, map } = newest;
  const { sizeBytes = 0, copies = [] } = map as Partial<StoredMap>;
  const { holder } = membership.options;
  const change = { kind: "correct", holder, epoch, sizeBytes, copies } as const;
  const answer = await membership.change(change, () => undefined);
  if (answer.kind === "ok") return true;
  const code = answer.reason === "Fenced" ? "RAWSTOR_FENCED" : "RAWSTOR_REFUSED";
  throw new RawstorError(code, answer.message);
}

/** What the targets knew before this client, oldest first. */
function recordsOf(links: readonly CopyLink[]): readonly VolumeRecord[] {
  const records = links.flatMap(({ before }) => (before === undefined ? [] : [before]));
  return records.sort((a, b) => a.epoch - b.epoch);
}

/** Which copies have had every answered write, and in which incarnation, the targets know. */
function learn(links: readonly CopyLink[]): void {
  const known = recordsOf(links).map(({ map }) => (map as Partial<StoredMap>).incarnations);
  const whole: StoredMap["incarnations"] = Object.assign({}, ...known);
  for (const link of links) link.whole = whole[link.target] ?? link.whole;
}

/**
 * Settles copies that cannot lack anything: nothing was written since all were equal. Answers the
 * targets that have nothing of the volume: their disk is another one.
 */
async function inspect(links: readonly CopyLink[]): Promise<readonly string[]> {
  const found = await Promise.all(
    links.map(async (link) => {
      try {
        const marked = await link.run((object) => object.dirtyRegions());
        if (marked.length === 0) link.settle();
        return [];
      } catch (cause: unknown) {
        return cause instanceof CopyError && cause.isMissing ? [link.target] : [];
      }
    }),
  );
  return found.flat();
}

/** Makes the copies equal in all regions with marks, which it answers, or the copy that failed. */
async function attempt(
  links: readonly CopyLink[],
  sizeBytes: number,
): Promise<readonly number[] | CopyError> {
  for (const link of links) link.distrust();
  const ordered = [...links].sort((a, b) => Number(b.isWhole) - Number(a.isWhole));
  try {
    const lists = await Promise.all(
      ordered.map((link) => link.run((object) => object.dirtyRegions())),
    );
    const marked = [...new Set(lists.flat())];
    const regions = links.length < 2 ? [] : [...marked];
    const work = async (): Promise<void> => {
      for (let region = regions.pop(); region !== undefined; region = regions.pop()) {
        const offset = region * REGION_BYTES;
        const lengthBytes = Math.min(REGION_BYTES, sizeBytes - offset);
        if (lengthBytes > 0) await equalize(ordered, { offset, lengthBytes });
      }
    };
    // None may go on: a write that is late would land on what the next user writes.
    const ended = await Promise.allSettled(Array.from({ length: REGIONS_AT_ONCE }, work));
    const failed = ended.find((one) => one.status === "rejected");
    if (failed !== undefined) throw failed.reason;
    await Promise.all(ordered.map((link) => link.flush()));
    for (const link of ordered) link.settle();
    return marked;
  } catch (cause: unknown) {
    if (cause instanceof CopyError) return cause;
    throw cause;
  }
}

/** The links to go on with after one failed; all are fenced, so it may go unless it is needed. */
async function without(
  membership: Membership,
  failed: CopyError,
  deadlineAtMs: number,
): Promise<readonly CopyLink[]> {
  if (failed.failure === "fenced") throw fencedError(failed);
  await leaveOut(membership, failed.target);
  if (membership.options.time.nowMs() >= deadlineAtMs) {
    throw new RawstorError("RAWSTOR_UNREACHABLE", `copies cannot be made equal: ${failed.message}`);
  }
  return reach(membership, deadlineAtMs);
}

async function leaveOut(membership: Membership, target: string): Promise<"out" | "kept"> {
  const { holder } = membership.options;
  // Copies that cannot be told of the new epoch are found by the next round.
  const answer = await membership.change({ kind: "leave-out", holder, target }, () => undefined);
  if (answer.kind === "ok") return "out";
  if (answer.reason === "LastCopy") return "kept";
  throw new RawstorError("RAWSTOR_FENCED", answer.message);
}

function fencedError(cause: CopyError): RawstorError {
  return new RawstorError("RAWSTOR_FENCED", cause.message, { cause });
}

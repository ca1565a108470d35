// Deletes the unused blobs of each class that sets `files.deleteUnusedAfterDays`, once a day. The
// leader of partition 0 runs the cleanup. If two members run it at once, they only duplicate work.
// Every hour, it also looks for late uploads of erased objects.
import { errorReasons, type CancelTimer, type Clock } from "#api/base/index.ts";
import type { Method } from "#api/gen/oaas-stream_pb.ts";
import { CALLER_HEADER, NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import { blobOwnerOf } from "#workloads/core/grid/entries/index.ts";

import { eraseLateBlobs } from "../files/erased-blobs.ts";
import { scanReferences } from "../files/references.ts";
import { clearUnused } from "../files/unused-blobs.ts";
import type { CallingHost } from "../invoke/function-call.ts";
import type { ServedCollection } from "../member/collection.ts";
import { classState } from "../meta/class-settings.ts";
import {
  announceClasses,
  classFolderOf,
  leadsFirstPartition,
  type FolderHost,
} from "./file-sharing.ts";

/** The parts of a member that the cleanup needs. */
export type CleanupHost = FolderHost & Pick<CallingHost, "data" | "callers">;

const DAY_MS = 86_400_000;
/** Interval of the checks for classes that are due. A failed pass is retried at the next check. */
const CHECK_MS = 3_600_000;
const CHECKS_PER_PASS = DAY_MS / CHECK_MS;
const READ_MS = 30_000;
const STRONG = { ...NO_DEMAND, strong: true };

/** Runs the cleanup and {@link announceClasses} until `signal` is aborted. */
export function cleanUpFiles(host: CleanupHost, signal: AbortSignal): void {
  const { member, time, log } = host;
  announceClasses(host, signal);
  let checks = 0;
  /** For each class, the number of the check in which its last pass succeeded. */
  const lastPass = new Map<string, number>();
  let stop: CancelTimer;
  const check = async (): Promise<void> => {
    checks += 1;
    for (const collection of member.collections) {
      const { name: cls } = collection;
      const isDue = checks >= (lastPass.get(cls) ?? -Infinity) + CHECKS_PER_PASS;
      try {
        if (await cleanUp(host, collection, isDue, signal)) lastPass.set(cls, checks);
      } catch (cause: unknown) {
        if (signal.aborted) return;
        log.warn("unused files are not deleted", { collection: cls, error: errorReasons(cause) });
      }
    }
    if (!signal.aborted) stop = time.timers.schedule(CHECK_MS, () => void check());
  };
  stop = time.timers.schedule(CHECK_MS, () => void check());
  signal.addEventListener("abort", () => stop(), { once: true });
}

/** Checks one class. Returns whether this member has made a pass over its unused blobs. */
async function cleanUp(
  host: CleanupHost,
  collection: ServedCollection,
  isDue: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  const { name: cls, spec, isHashed, owners } = collection;
  const { files: store, types, access } = classState(spec) ?? {};
  if (!leadsFirstPartition(collection) || spec.disabled || spec.resting) return false;
  const nowMs = steadyTime(host.time.clock);
  const folder = classFolderOf(host, collection, { nowMs, signal });
  if (folder === undefined) return false;
  const owner = blobOwnerOf(host.member.founder, host.issuer);
  const scanned = {
    cls,
    partitions: isHashed ? [0] : [...owners.keys()],
    closedKeys: [...(access?.keys() ?? [])].filter((key) => types?.get(key) === "File"),
    read: (method: Method, request: Uint8Array) => read(host, cls, { method, request }, signal),
  };
  await eraseLateBlobs(folder, { owner, nowMs: nowMs() }, () => scanReferences(scanned, { nowMs }));
  if (store?.deleteUnusedAfterDays === undefined || !isDue) return false;
  if (spec.sites.length > 1) {
    throw new Error("files.deleteUnusedAfterDays is not supported for a class with several sites");
  }
  const scan = await scanReferences(scanned, { nowMs });
  const keptMs = store.deleteUnusedAfterDays * DAY_MS;
  const cleared = await clearUnused(folder, scan, { owner, keptMs });
  host.log.info("unused files", { collection: cls, objects: scan.objects, ...cleared });
  return true;
}

/**
 * Returns a clock for one pass that ignores later steps of the wall clock. Requests to the bucket
 * are signed with it, so the bucket refuses a pass that began with a wrong time.
 */
function steadyTime(clock: Clock): () => number {
  const offsetMs = clock.nowMs() - clock.monotonicMs();
  return () => Math.floor(offsetMs + clock.monotonicMs());
}

/** Makes a strong read with the credential of the class, which gives access to Private entries. */
function read(
  { data, callers }: CleanupHost,
  cls: string,
  asked: { readonly method: Method; readonly request: Uint8Array },
  signal: AbortSignal,
): Promise<readonly Uint8Array[]> {
  signal.throwIfAborted();
  const headers = callers === undefined ? {} : { [CALLER_HEADER]: callers.issue(cls) };
  const own = { forwarded: false, isFromMember: false, isOwn: true };
  const call = { ...asked, ...own, headers, demand: STRONG, timeoutMs: READ_MS };
  let timer: NodeJS.Timeout | undefined;
  return new Promise<readonly Uint8Array[]>((ok, fail) => {
    const cancel = data(call, { ok, fail });
    timer = setTimeout(() => {
      fail(new Error(`a read has not been answered within ${READ_MS} ms`));
      cancel?.();
    }, READ_MS).unref();
  }).finally(() => clearTimeout(timer));
}

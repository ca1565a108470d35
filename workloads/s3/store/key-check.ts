// Ensures that all gateways of a store use the keys of one key check, which the index holds
// (docs/design/s3.md). An index from a backup may hold an earlier check, or none. A
// gateway then puts back the one that it has, or that it finds in the journal's volumes.
import { KEY_CHECK_KEY, PREFIX, STORE_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";

import { type Index, IndexError } from "../index/port.ts";
import type { SegmentKeys } from "../segments/key-port.ts";
import { type Context, contended, readMarker } from "./context.ts";
import { StoreError } from "./object-store.ts";

/** The ports that hold a store's keys. */
export type KeyContext = Pick<Context, "index" | "segments">;

const WRONG_PASSPHRASE =
  "the passphrase is not the store's; restore its Secret or, for a change, put the old " +
  'passphrase into the entry with the suffix ".previous"';

/**
 * Records the first key check, or adopts the store's. Throws UNAVAILABLE for another passphrase. It
 * costs one read of the index while nothing changes.
 */
export async function checkPassphrase(context: KeyContext): Promise<void> {
  const { index, segments } = context;
  let stored = await readKeyCheck(index);
  if (segments.keyCheck === undefined) {
    if (stored === undefined) return;
    const text = "the store is encrypted; set spec.policy.encryption with its passphrase";
    throw new StoreError("UNAVAILABLE", text);
  }
  if (stored === undefined) {
    await readMarker(index);
    const first = segments.keys ? await firstCheck(index, segments.keys) : segments.keyCheck;
    await replaceKeyCheck(index, undefined, first);
    stored = await readKeyCheck(index);
  }
  if (stored === undefined) throw contended("the index");
  const hasKeys =
    (await segments.adoptKey(stored)) || (await adoptSuccessor(segments.keys, stored));
  if (!hasKeys) throw new StoreError("UNAVAILABLE", WRONG_PASSPHRASE);
  if (segments.keyCheck === stored) return;
  try {
    await replaceKeyCheck(index, stored, segments.keyCheck);
  } catch (cause: unknown) {
    // A full index must go on serving reads and deletes. The next call tries again.
    if (!(cause instanceof IndexError) || cause.code !== "FULL") throw cause;
  }
}

/** Lets a read load the store's keys, which another gateway may have begun to use. */
export function loadKeysOnDemand({ index, segments }: KeyContext): void {
  segments.keys?.onMissingKey(async () => {
    const stored = await readKeyCheck(index);
    if (stored !== undefined) await segments.adoptKey(stored);
  });
}

/** The key check of the index. */
export async function readKeyCheck(index: Index): Promise<string | undefined> {
  const value = await index.get(KEY_CHECK_KEY);
  return value && TOKEN.decode(value);
}

/** Does nothing if the index no longer has `before`. Throws UNINITIALIZED if it is empty. */
export async function replaceKeyCheck(
  index: Index,
  before: string | undefined,
  after: string,
): Promise<void> {
  const conditions = [
    { key: STORE_KEY, equals: await readMarker(index) },
    { key: KEY_CHECK_KEY, equals: before === undefined ? undefined : TOKEN.encode(before) },
  ];
  const set = [{ key: KEY_CHECK_KEY, value: TOKEN.encode(after) }];
  await index.commit({ conditions, set, remove: [] });
}

/** Adopts a check from the journal's volumes that has replaced `stored`, if there is one. */
export async function adoptSuccessor(
  keys: SegmentKeys | undefined,
  stored: string,
): Promise<boolean> {
  if (keys === undefined) return false;
  for (const check of (await keys.readJournalChecks()).checks) {
    if (await keys.ring.isSuccessor(check, stored)) return keys.ring.adopt(check);
  }
  return false;
}

async function firstCheck(index: Index, keys: SegmentKeys): Promise<string> {
  const { checks, failure } = await keys.readJournalChecks();
  for (const check of checks) if (await keys.ring.adopt(check)) return keys.ring.check;
  if (failure !== undefined) throw failure;
  if (checks.length > 0) throw new StoreError("UNAVAILABLE", WRONG_PASSPHRASE);
  // Segments that are older than the first key check have derived keys.
  const { entries } = await index.scan({ prefix: PREFIX.segment, limit: 1 });
  return entries.length > 0 ? keys.ring.check : keys.ring.firstCheck();
}

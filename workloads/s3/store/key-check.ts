// Ensures that a store uses only one passphrase. No data key is stored, so a gateway with another
// passphrase would write objects that the first cannot read, and neither passphrase would read them
// all.
import { KEY_CHECK_KEY, STORE_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";

import { type Context, contended, readMarker } from "./context.ts";
import { StoreError } from "./object-store.ts";

/** Records the first check value, or adopts its key. Throws UNAVAILABLE for another passphrase. */
export async function checkPassphrase({ index, segments }: Context): Promise<void> {
  const { keyCheck } = segments;
  let value = await index.get(KEY_CHECK_KEY);
  if (value === undefined) {
    if (keyCheck === undefined) return;
    const conditions = [
      { key: STORE_KEY, equals: await readMarker(index) },
      { key: KEY_CHECK_KEY, equals: undefined },
    ];
    const set = [{ key: KEY_CHECK_KEY, value: TOKEN.encode(keyCheck) }];
    await index.commit({ conditions, set, remove: [] });
    value = await index.get(KEY_CHECK_KEY);
  }
  if (value === undefined) throw contended("the index");
  if (await segments.adoptKey(TOKEN.decode(value))) return;
  const text =
    keyCheck === undefined
      ? "the store is encrypted; set spec.policy.encryption with its passphrase"
      : "the passphrase is not the store's; restore its Secret and restart the gateways";
  throw new StoreError("UNAVAILABLE", text);
}

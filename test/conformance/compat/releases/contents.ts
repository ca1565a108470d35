// The objects of the recorded Raft and Mst stores, and a reader that lists a whole collection.
import type { DataClient } from "../../odgm/support/data-client.ts";

/** Entries by key, by object id. */
export type Contents = Record<string, Record<string, string> | undefined>;

/** The shard types whose stores main.ts writes. */
export const RECORDED_TYPES = ["Raft", "Mst"] as const;

/** `object-1` to `object-40` without `object-7`; `object-9` also has a large entry. */
export function numberedObjects(text: (n: number) => string): Contents {
  const contents: Contents = {};
  for (let n = 1; n <= 40; n += 1) {
    const big = n === 9 ? { big: "x".repeat(300_000) } : {};
    if (n !== 7) contents[`object-${n}`] = { text: text(n), n: String(n), ...big };
  }
  return contents;
}

/** The final state of a recorded store. */
export const RECORDED = numberedObjects((n) => `grüß ${n}`);

/** Every object that the client's collection lists, with all of its entries. */
export async function readAll(client: DataClient): Promise<Contents> {
  const contents: Contents = {};
  for (const { name } of await client.listObjects({ limit: 500 })) {
    contents[name] = await client.get(name);
  }
  return contents;
}

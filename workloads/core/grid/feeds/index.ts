// Public face of the feeds of tables.
export { addHashes, parseChecksum, renderChecksum, rowHashOf } from "./checksum.ts";
export type { StoredRow } from "./checksum.ts";
export { computeFeedPage } from "./pages.ts";
export type { FeedPage, FeedSource } from "./pages.ts";

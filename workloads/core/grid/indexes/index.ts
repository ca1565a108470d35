// Public face of indexes.
export { INDEX_KINDS, readCatalog } from "./catalog.ts";
export { keyOfQuery, keysOfPosition } from "./change-keys.ts";
export { Indexes } from "./indexes.ts";
export type { IndexListener, IndexWriter } from "./indexes.ts";
export { originOf, positionOf, valuesOf } from "./positions.ts";
export { RecentKeys } from "./recent-keys.ts";
export { chooseIndex, fieldBytesOf, QUERY_PAGE_BYTES, readinessOf, scanIndex } from "./scan.ts";
export type { IndexPage, IndexScan } from "./scan.ts";
export { unmigratedObjects } from "./unmigrated.ts";

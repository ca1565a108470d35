// Public face of indexes.
export { INDEX_KINDS, readCatalog } from "./catalog.ts";
export { Indexes } from "./indexes.ts";
export type { IndexWriter } from "./indexes.ts";
export { originOf, positionOf, valuesOf } from "./positions.ts";
export { chooseIndex, fieldBytesOf, QUERY_PAGE_BYTES, readinessOf, scanIndex } from "./scan.ts";
export type { IndexPage, IndexScan } from "./scan.ts";
export { unmigratedObjects } from "./unmigrated.ts";

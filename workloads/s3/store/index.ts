// The public exports of the store.
export type { StoreAdmin } from "./admin.ts";
export { STORE_TUNING, type StoreTuning } from "./context.ts";
export { loadKeysOnDemand } from "./key-check.ts";
export * from "./object-store.ts";
export { openStore, type Store, type StoreOptions } from "./open-store.ts";
export { type PassphraseChange, startPassphraseChange } from "./passphrase-change.ts";
export type { Placement, Placements } from "./placement.ts";
export { isRefusal } from "./refusals.ts";

// Object storage: keys, records, the semantics of writes, and wire formats. The code is pure.
export { ALL_TABLES, isInBounds, tableBounds, tableOf, withoutTables } from "./bounds.ts";
export type { TableFilter } from "./bounds.ts";
export { ChangeMap, scanWithChanges } from "./changed-scan.ts";
export { decodeCursor, encodeCursor, pageLimit } from "./cursor.ts";
export type { CursorScope } from "./cursor.ts";
export type { ObjectChange, ObjectReader } from "./changes.ts";
export { dueChanges, firstEndMs, hasEnded, planEnding, recordAsOf } from "./expiry.ts";
export type { Ending } from "./expiry.ts";
export {
  adoptVersionFloor,
  decodeVersionFloor,
  isVersionFloorKey,
  purgeTombstones,
  readVersionFloor,
  versionFloorRecord,
} from "./floor.ts";
export {
  afterObject,
  afterShard,
  compareBytes,
  compareText,
  dueIdOf,
  dueKey,
  entryKey,
  entryRange,
  eventKey,
  firstObject,
  objectKey,
  objectRange,
  parseKey,
  RECORD_KIND,
  recordKey,
  rememberedKey,
  shardKey,
  SYSTEM_SHARD,
  systemKey,
} from "./keys.ts";
export type { EntryBounds, ParsedKey } from "./keys.ts";
export { ENTRY_KEY_BYTES_MAX, parseEntryKey, PRIVATE_KEY_BYTES_MAX } from "./names.ts";
export type { NameResult } from "./names.ts";
export { invocationWithNumber, isNumericId, responseWithNumbers, withNumbers } from "./numbers.ts";
export { planWrite } from "./object.ts";
export type {
  EntryCondition,
  EntryTtl,
  LaterCall,
  ObjectWrite,
  WritePlan,
  WriteTerms,
} from "./object.ts";
export {
  isDamage,
  RESERVED_KEYS_START,
  SnapshotError,
  STORE_KEY_BYTES_MAX,
  StoreError,
  writeBytes,
} from "./port.ts";
export type {
  CommitOptions,
  CommitOutcome,
  KvEngine,
  KvStats,
  ScanOptions,
  ScanOrder,
  ScrubReport,
  Store,
  StoreCondition,
  StoreDamage,
  StoreErrorCode,
  StoreItem,
  StorePin,
  StoreRange,
  StoreSnapshot,
  StoreUsage,
  StoreValue,
  StoreWrite,
} from "./port.ts";
export {
  decodeSegmentHeader,
  encodeFrame,
  encodeSegmentHeader,
  FRAME_HEADER_BYTES,
  FRAME_MAGIC,
  frameBytes,
  LOG_VERSION,
  placeOfPosition,
  positionOf,
  readFrame,
  readMark,
  SEGMENT_HEADER_BYTES,
  SEGMENT_SPAN,
} from "./frame.ts";
export type { Frame, FrameMark, LogIdentity, LogRecord } from "./frame.ts";
export type { Checkpoint, Disk, DiskFile, SealedItem, SealedWrite, Timers } from "./backend.ts";
export { Gaps } from "./gaps.ts";
export { mergedPage, Overlay } from "./overlay.ts";
export type { Layer, LayerItem, MergedPage } from "./overlay.ts";
export { byteText, SortedMap, textBytes } from "./sorted.ts";
export type { TextRange } from "./sorted.ts";
export { clearRange, keysIn } from "./ranges.ts";
export type { RangeShortcuts } from "./ranges.ts";
export { decodeRecord, encodeRecord, INLINE_BYTES_MAX, mergeEntries } from "./record.ts";
export type { Entry, Expiry, ObjectRecord } from "./record.ts";
export * from "./replies.ts";
export * from "./requests.ts";
export * from "./runner-call.ts";
export { openSealed, readSealed, SEAL_BYTES, sealedBytes, sealValue, writeSealed } from "./seal.ts";
export type { Crc32, Sealable, Unsealed } from "./seal.ts";
export { encodeInvokeRequest } from "./invoke-request.ts";

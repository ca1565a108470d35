// Opens an engine on a backend: reads the checkpoint's position, replays the log, truncates a torn
// tail, and reports any loss of acknowledged writes.
import { errorMessage } from "#api/base/index.ts";
import {
  byteText,
  openSealed,
  Overlay,
  placeOfPosition,
  positionOf,
  SEGMENT_HEADER_BYTES,
  StoreError,
  type KvEngine,
  type LogIdentity,
  type LogRecord,
  type StoreValue,
} from "#workloads/core/grid/store/index.ts";

import { metaWrite, readMeta, type CheckpointMeta } from "./checkpoint-meta.ts";
import type { EngineBackend, EngineParts } from "./engine-parts.ts";
import { LogEngine } from "./engine.ts";
import { listSegments, readLog, type ReadLog } from "./recovery.ts";
import type { LogContext } from "./segment-log.ts";
import { createSegment, removeSegment, segmentName, SegmentLog } from "./segment-log.ts";
import { resumeRestore } from "./snapshots.ts";

/** The outcome of opening a store. */
export type OpenOutcome =
  | { readonly kind: "ready"; readonly engine: KvEngine }
  /** Acknowledged writes are missing. The store has not been changed and is not served. */
  | {
      readonly kind: "damaged";
      readonly message: string;
      /** Reads a key from the data that survived. */
      readonly get: (key: Uint8Array) => StoreValue | undefined;
      /** Opens the engine on the surviving data. The damage stays recorded until it is cleared. */
      readonly accept: () => Promise<KvEngine>;
    };

/**
 * Opens the engine. `newStoreId` returns eight random bytes. Throws STORE_REFUSED for a log that
 * this program must not open, such as that of another store.
 */
export async function openEngine(
  backend: EngineBackend,
  newStoreId: () => Uint8Array,
): Promise<OpenOutcome> {
  const known = readMeta(backend.crc32, backend.checkpoint);
  const meta = known ?? (await beginLog(backend, newStoreId()));
  const overlay = new Overlay();
  const identity = { crc32: backend.crc32, storeId: Buffer.from(meta.storeId, "hex") };
  const turn = (): Promise<void> => new Promise((resolve) => backend.timers.soon(resolve));
  const apply = (records: readonly LogRecord[]): void => {
    for (const record of records) overlay.apply(record);
  };
  const found = await readLog(
    { disk: backend.disk, identity, turn },
    { ...meta, storeId: identity.storeId },
    apply,
  );
  const opening = { backend, identity, meta, overlay, found };
  if (found.damage === undefined) {
    return { kind: "ready", engine: await openWell(opening) };
  }
  const message = found.damage;
  const get = (key: Uint8Array): StoreValue | undefined => readLeft(opening, key);
  return { kind: "damaged", message, get, accept: () => openDamaged(opening, message) };
}

interface Opening {
  readonly backend: EngineBackend;
  readonly identity: LogIdentity;
  readonly meta: CheckpointMeta;
  readonly overlay: Overlay;
  readonly found: ReadLog;
}

/** Starts a log for a checkpoint that has none: a new one, or one of format version 1. */
async function beginLog(backend: EngineBackend, storeId: Uint8Array): Promise<CheckpointMeta> {
  const identity = { crc32: backend.crc32, storeId };
  for (const number of await listSegments(backend.disk)) {
    const file = await backend.disk.open(segmentName(number));
    const frames = (await file.read(SEGMENT_HEADER_BYTES, file.size)).some((byte) => byte !== 0);
    if (frames) {
      const text = `${segmentName(number)} holds data that the checkpoint knows nothing of`;
      throw new StoreError("STORE_REFUSED", text);
    }
    await removeSegment(backend.disk, { number, file });
  }
  const { file } = await createSegment({ ...backend, ...backend.limits, identity }, 1);
  file.close();
  const position = positionOf(1, SEGMENT_HEADER_BYTES);
  const hex = Buffer.from(storeId).toString("hex");
  const meta = { storeId: hex, position, sequence: 1, synced: position };
  await backend.checkpoint.commit([metaWrite(backend.crc32, meta)]);
  return meta;
}

async function openWell(opening: Opening): Promise<KvEngine> {
  const { backend, found } = opening;
  const { offset } = placeOfPosition(found.end.position);
  const last = found.segments.at(-1);
  // Recovered data is durable before it is read, and truncated data cannot come back.
  if (found.tail.hasFrames) await last?.file.truncate(offset);
  for (const segment of found.tail.segments) await removeSegment(backend.disk, segment);
  await last?.file.sync();
  await backend.disk.syncNames();
  const log = new SegmentLog(contextOf(opening), found.segments, found.end);
  for (const segment of found.older) await log.letGo(segment);
  return start({ ...opening, log });
}

async function openDamaged(opening: Opening, damage: string): Promise<KvEngine> {
  const { found, overlay } = opening;
  const all = [...found.older, ...found.segments, ...found.tail.segments];
  const number =
    Math.max(placeOfPosition(opening.meta.position).number, ...all.map((each) => each.number)) + 1;
  const context = contextOf(opening);
  const fresh = await createSegment(context, number);
  const { sequence } = found.end;
  const end = { position: positionOf(number, SEGMENT_HEADER_BYTES), sequence };
  const log = new SegmentLog(context, [...all, fresh], end);
  const engine = await start({ ...opening, meta: { ...opening.meta, damage }, overlay, log });
  // The checkpoint saves all surviving data and then removes the damaged log.
  await engine.checkpoint();
  return engine;
}

function readLeft({ backend, overlay }: Opening, key: Uint8Array): StoreValue | undefined {
  const record = overlay.get(byteText(key));
  const sealed = record === undefined ? backend.checkpoint.get(key) : record.sealed;
  const opened = sealed === undefined ? undefined : openSealed(backend.crc32, key, sealed);
  return opened === undefined ? undefined : { value: opened.value, index: opened.index };
}

async function start(
  parts: Omit<EngineParts, keyof EngineBackend> & { readonly backend: EngineBackend },
): Promise<KvEngine> {
  const { backend, log, overlay, meta } = parts;
  const engine = new LogEngine({ ...backend, log, overlay, meta });
  try {
    await resumeRestore(backend, engine);
  } catch (cause: unknown) {
    const text = `a restore cannot be finished: ${errorMessage(cause)}`;
    throw new StoreError("STORE_REFUSED", text, cause);
  }
  return engine;
}

function contextOf({ backend, identity }: Opening): LogContext {
  const { disk, timers, freeSpace, limits } = backend;
  return { disk, timers, freeSpace, segmentBytes: limits.segmentBytes, identity };
}

// Assembles a gateway's store from an index and segments.
import { assert, type Clock, type Logger, type Rng, type Scheduler } from "#api/base/index.ts";
import { systemClock, systemRng, systemScheduler } from "#workloads/platform/clock/index.ts";

import type { Index } from "../index/port.ts";
import { SEGMENT_NAME, type Segments } from "../segments/port.ts";
import { StoreAdmin } from "./admin.ts";
import { Committer } from "./committer.ts";
import { type Context, logged, STORE_TUNING, type StoreTuning, translated } from "./context.ts";
import { listObjects, listUploads, listVersions } from "./listing.ts";
import {
  abortUpload,
  completeUpload,
  createUpload,
  listParts,
  putPart,
  readUpload,
} from "./multipart.ts";
import type { ObjectStore } from "./object-store.ts";
import type { Placements } from "./placement.ts";
import { Pool } from "./pool.ts";
import { Quotas } from "./quotas.ts";
import { createPartCache, findMarker, openObject } from "./reads.ts";
import type { Writing } from "./transaction.ts";
import { deleteObject, deleteObjects, putObject, replaceHeaders, replaceTags } from "./writes.ts";

/** The caller keeps ownership of the index and the segments, and closes them after the store. */
export interface StoreOptions {
  readonly index: Index;
  readonly segments: Segments;
  readonly log: Logger;
  /** The store's name, a DNS label of at most 42 characters. Segments' names start with it. */
  readonly segmentPrefix: string;
  readonly clock?: Clock;
  readonly rng?: Rng;
  readonly scheduler?: Scheduler;
  readonly tuning?: Partial<StoreTuning>;
}

/** One gateway's view of a store. */
export interface Store {
  readonly objects: ObjectStore;
  readonly placements: Placements;
  readonly admin: StoreAdmin;
  /**
   * Seals this gateway's segments and removes its heartbeat; writes that still run fail. A step
   * that fails is logged and left to the sweeper.
   */
  close(): Promise<void>;
}

const PREFIX_LENGTH_MAX = 42;

/** Starts the heartbeat and the creation of spares. The index may still be empty or down. */
export function openStore(options: StoreOptions): Store {
  const { index, segments, log, segmentPrefix } = options;
  const { clock = systemClock, rng = systemRng, scheduler = systemScheduler } = options;
  const isLabel = SEGMENT_NAME.test(segmentPrefix) && segmentPrefix.length <= PREFIX_LENGTH_MAX;
  assert(isLabel, "segmentPrefix is a DNS label of at most 42 characters");
  const tuning: StoreTuning = Object.assign({}, STORE_TUNING, options.tuning);
  const context: Context = { index, segments, segmentPrefix, log, clock, rng, scheduler, tuning };
  const pool = new Pool(context);
  const committer = new Committer(context, pool.presence);
  const admin = new StoreAdmin(context, committer, pool);
  const quotas = new Quotas(context);
  const writing: Writing = { context, committer, placements: pool, quotas, turns: new Map() };
  return {
    objects: objectStoreOf(writing, admin),
    placements: pool,
    admin,
    close: async () => {
      await pool.close();
      await logged(log, "the heartbeat is left to the sweeper", pool.presence.close());
    },
  };
}

function objectStoreOf(writing: Writing, { keys, buckets }: StoreAdmin): ObjectStore {
  const { context } = writing;
  const { index } = context;
  const parts = createPartCache();
  return {
    isEncrypted: () => context.segments.keyCheck !== undefined,
    getKey: (accessKeyId) => translated(keys.get(accessKeyId)),
    getBucket: async (name) => {
      const entry = await translated(buckets.get(name));
      if (entry === undefined) return undefined;
      const { id, createdMs, settings, versioning } = entry;
      return { name, id, createdMs, settings, versioning };
    },
    put: (...given) => translated(putObject(writing, ...given)),
    open: (...given) => translated(openObject(context, parts, ...given)),
    findMarker: (...given) => translated(findMarker(context, ...given)),
    replaceHeaders: (...given) => translated(replaceHeaders(writing, ...given)),
    replaceTags: (...given) => translated(replaceTags(writing, ...given)),
    delete: (...given) => translated(deleteObject(writing, ...given)),
    deleteMany: (...given) => translated(deleteObjects(writing, ...given)),
    list: (...given) => translated(listObjects(index, ...given)),
    listVersions: (...given) => translated(listVersions(index, ...given)),
    createUpload: (...given) => translated(createUpload(writing, ...given)),
    getUpload: async (...given) => (await translated(readUpload(context, ...given)))?.info,
    putPart: (...given) => translated(putPart(writing, ...given)),
    complete: (...given) => translated(completeUpload(writing, ...given)),
    abort: (...given) => translated(abortUpload(writing, ...given)),
    listParts: (...given) => translated(listParts(context, ...given)),
    listUploads: (...given) => translated(listUploads(index, ...given)),
  };
}

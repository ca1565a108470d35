// What an object reaches beyond itself. The grid implements it in the cluster, memory in tests.
import type { Batch, EntryPage, EntryRange, EntryState, ObjectState } from "../../object-client.ts";
import type { ObjectRef } from "./object-ref.ts";
import type { Upload, UploadWish } from "./upload.ts";

/** Levels of a log line. */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** How to read an object. */
export interface ReadOptions {
  /** Never answer from a replica that lags. Mst shards refuse this. */
  readonly newest?: boolean;
  /** The entries whose key contains "/" are not needed. An older data pod sends them anyway. */
  readonly withoutRows?: boolean;
}

/** Other objects, and the log. */
export interface World {
  /** The object at one version; undefined if it does not exist. */
  read(ref: ObjectRef, options?: ReadOptions): Promise<ObjectState | undefined>;
  readEntry(
    ref: ObjectRef,
    key: string,
    options?: Pick<ReadOptions, "newest">,
  ): Promise<EntryState>;
  /** One atomic change; throws ObjectError VERSION_MISMATCH if a version is expected and wrong. */
  write(ref: ObjectRef, batch: Batch): Promise<void>;
  delete(ref: ObjectRef, expectedVersion?: bigint): Promise<void>;
  /**
   * Calls a method and resolves to its result. Throws OaaSError if the method did, and FailedCall
   * for its other failures. `key` replaces the idempotency key that the world would choose.
   */
  invoke(ref: ObjectRef, method: string, payload: unknown, key?: string): Promise<unknown>;
  /** Sees to it that a method is called, and does not wait for it. */
  send(ref: ObjectRef, method: string, payload: unknown): Promise<void>;
  /**
   * Why a call of this method would be refused; undefined if no reason is known. Calls nothing.
   * Without a method only the id is checked.
   */
  refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined>;
  /** A new blob for a File entry of the own class. Throws OaaSError if the wish is refused. */
  signUpload(ref: ObjectRef, key: string, wish: UploadWish): Promise<Upload>;
  /** The URL of a blob of the own class; undefined if the name is not of this entry. */
  signDownload(ref: ObjectRef, key: string, name: string): Promise<string | undefined>;
  log(level: LogLevel, message: string, ref: ObjectRef): void;
  /** Logs a warning, unless the same one was logged for this class. */
  warn(message: string, ref: ObjectRef): void;
}

/** What the host needs in addition, for the object whose method it runs. */
export interface HostWorld extends World {
  /** The namespace of the class. */
  readonly namespace: string;
  /** One page of entries, never from a replica that lags. */
  listEntries(ref: ObjectRef, range: EntryRange): Promise<EntryPage>;
  /**
   * Resolves when the writes that the running call has seen are durable, and rejects if they may be
   * lost. Absent where a call never sees other writes.
   */
  awaitSync?(ref: ObjectRef): Promise<void>;
  /** The steps that earlier attempts of a durable call have recorded, by name. */
  listSteps(ref: ObjectRef, callId: string): Promise<ReadonlyMap<string, Uint8Array>>;
  /** Resolves when the step is durable. */
  recordStep(ref: ObjectRef, callId: string, name: string, result: Uint8Array): Promise<void>;
}

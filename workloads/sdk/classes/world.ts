// What an object reaches beyond itself. The grid implements it in the cluster, memory in tests.
import type { Batch, ObjectState } from "../object-client.ts";
import type { ObjectRef } from "./object-ref.ts";

/** Levels of a log line. */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** Other objects, and the log. */
export interface World {
  /** The object at one version; undefined if it does not exist. `newest`: never a stale one. */
  read(ref: ObjectRef, options?: { readonly newest: boolean }): Promise<ObjectState | undefined>;
  /** One atomic change; throws ObjectError VERSION_MISMATCH if a version is expected and wrong. */
  write(ref: ObjectRef, batch: Batch): Promise<void>;
  delete(ref: ObjectRef): Promise<void>;
  /** Calls a method and resolves to its result, or throws what it threw. */
  invoke(ref: ObjectRef, method: string, payload: unknown): Promise<unknown>;
  /** Sees to it that a method is called, and does not wait for it. */
  send(ref: ObjectRef, method: string, payload: unknown): Promise<void>;
  /**
   * Why a call of this method would be refused; undefined if no reason is known. Calls nothing.
   * Without a method only the id is checked.
   */
  refusalOf(ref: ObjectRef, method: string | undefined): Promise<string | undefined>;
  log(level: LogLevel, message: string, ref: ObjectRef): void;
  /** Logs a warning, unless the same one was logged for this class. */
  warn(message: string, ref: ObjectRef): void;
}

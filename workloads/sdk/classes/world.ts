// What an object reaches beyond itself. The grid implements it in the cluster, memory in tests.
import type { Batch, ObjectState } from "../object-client.ts";
import type { ObjectRef } from "./object-ref.ts";

/** Levels of a log line. */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** Other objects, and the log. */
export interface World {
  /** The object at one version; undefined if it does not exist. */
  read(ref: ObjectRef): Promise<ObjectState | undefined>;
  /** One atomic change; throws ObjectError VERSION_MISMATCH if a version is expected and wrong. */
  write(ref: ObjectRef, batch: Batch): Promise<void>;
  delete(ref: ObjectRef): Promise<void>;
  /** Calls a method with a JSON payload; resolves to its JSON answer, throws what it threw. */
  invoke(ref: ObjectRef, method: string, payload: unknown): Promise<unknown>;
  /** Sees to it that a method is called, and does not wait for it. */
  send(ref: ObjectRef, method: string, payload: unknown): Promise<void>;
  log(level: LogLevel, message: string, ref: ObjectRef): void;
}

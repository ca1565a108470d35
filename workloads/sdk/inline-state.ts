// The state that a member sends with a call, and the write that goes back with the answer
// (api/proto/oaas-runner.proto).
import { CARRIED_BYTES_MAX, type RunnerCall } from "#workloads/core/grid/store/index.ts";

import type { Batch, ObjectRef, ObjectState } from "./object-client.ts";
import { decodeState, encodeBatch } from "./wire.ts";

const NOTHING: Uint8Array = new Uint8Array(0);

/** The state that arrives with one call, and the write that leaves with its answer. */
export class Carried {
  /** Whether the state is not durable yet. Until it is, only the answer may depend on it. */
  readonly isUnsynced: boolean;
  /** Whether the class may run on state that is not durable yet. */
  readonly isIsolated: boolean;
  /** The encoded write; empty until `takeWrite` sets it, together with `isRepeatable`. */
  write = NOTHING;
  isRepeatable = false;
  readonly #state: Uint8Array;
  readonly #ref: ObjectRef;

  constructor(
    ref: ObjectRef,
    { state, isUnsynced }: Pick<RunnerCall, "state" | "isUnsynced">,
    isIsolated: boolean,
  ) {
    this.#ref = ref;
    this.#state = state;
    this.isUnsynced = isUnsynced;
    this.isIsolated = isIsolated;
  }

  /** The object without its rows; undefined if it does not exist. */
  read(): ObjectState | undefined {
    if (this.#state.byteLength === 0) return undefined;
    return decodeState(this.#state);
  }

  /** Sends the write with the answer. False if it is too large for that. */
  takeWrite(batch: Batch, isRepeatable: boolean): boolean {
    const write = encodeBatch(this.#ref, batch);
    if (write.byteLength > CARRIED_BYTES_MAX) return false;
    this.write = write;
    this.isRepeatable = isRepeatable;
    return true;
  }
}

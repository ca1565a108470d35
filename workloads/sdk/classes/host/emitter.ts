// Posts the chunks of one run to the member, one batch at a time. No method waits for a listener:
// chunks that cannot be posted are dropped, and a gap tells the listeners.
import { randomUUID } from "node:crypto";

import { CHUNK_BYTES_MAX, STREAM_BYTES_MAX } from "#api/workload/oaas/calls/streams.ts";
import type { EmittedItem } from "#workloads/core/grid/streams/index.ts";

import { encodeValue } from "../state/values.ts";
import { messageOf } from "./error-codec.ts";
import type { MethodCall } from "./method-call.ts";

/** The bytes that an item takes besides its texts. */
const ITEM_BYTES = 32;
const GAP: EmittedItem = { kind: "gap", step: "", scope: "", value: "", types: "" };

/** The origin of a chunk; see oaas.Emitted. */
export type ChunkSource = Pick<EmittedItem, "step" | "scope">;

/** The chunks of one run of a method. */
export class Emitter {
  readonly #ctx: MethodCall;
  readonly #run = randomUUID();
  /** The scopes that have chunks of this run. */
  readonly #scopes = new Set<string>();
  /** The items that wait for the next batch, and their size. */
  #items: EmittedItem[] = [];
  #bytes = 0;
  #batches = 0;
  /** Settles when no item is left to post. Set by the first item after that. */
  #posting: Promise<void> | undefined;

  constructor(ctx: MethodCall) {
    this.#ctx = ctx;
  }

  /** Queues a chunk. Without a source it is only checked, because no listener may get it. */
  emit(value: unknown, source: ChunkSource | undefined): void {
    const { name, options, world, ref } = this.#ctx;
    if (options.readonly === true || options.stateless === true) {
      throw new Error(`emit needs a method that writes, or a workflow, and ${name} is neither`);
    }
    const warn = (message: string): void => world.warn(message, ref);
    const { json, note } = encodeValue(value ?? null, "the value of emit", { warn });
    if (Buffer.byteLength(json) + note.length > CHUNK_BYTES_MAX) {
      throw new Error(`the value of emit has more than ${CHUNK_BYTES_MAX} bytes: emit it in parts`);
    }
    if (source === undefined) return;
    this.#scopes.add(source.scope);
    this.#add({ ...source, kind: "chunk", value: json, types: note });
  }

  /** Withdraws the chunks of a step or a run that has failed. */
  withdraw(source: ChunkSource): void {
    if (this.#scopes.delete(source.scope)) this.#add({ ...GAP, ...source, kind: "withdraw" });
  }

  /** Resolves when all chunks are posted or dropped, so that they precede the result. */
  async flush(): Promise<void> {
    await this.#posting;
  }

  #add(item: EmittedItem): void {
    // Only a call with a key can have listeners.
    const { id } = this.#ctx.call;
    if (id === undefined) return;
    const bytes = itemBytes(item);
    if (this.#bytes + bytes > STREAM_BYTES_MAX.call) this.#drop();
    this.#items.push(item);
    this.#bytes += bytes;
    this.#posting ??= this.#post(id);
  }

  #drop(): void {
    this.#items = [GAP];
    this.#bytes = 0;
  }

  async #post(id: string): Promise<void> {
    const { world, ref, name } = this.#ctx;
    // The chunks that the method emits without a pause share one batch.
    await Promise.resolve();
    try {
      while (this.#items.length > 0) {
        const batch = { run: this.#run, batch: (this.#batches += 1), items: this.#items.splice(0) };
        this.#bytes = 0;
        await world.emit?.(ref, id, batch, name);
      }
    } catch (cause: unknown) {
      this.#drop();
      world.log("debug", `chunks were dropped: ${messageOf(cause)}`, ref);
    } finally {
      this.#posting = undefined;
    }
  }
}

/** The approximate size of an item, in memory and in a request. */
export function itemBytes({ step, scope, value, types }: EmittedItem): number {
  return ITEM_BYTES + step.length + scope.length + value.length + types.length;
}

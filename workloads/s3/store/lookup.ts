// The key and the bucket of a request, cached for `lookupTtlMs` from the start of their read, so a
// revocation holds on every gateway after that time. Absence is not cached: new keys and buckets
// work at once, and made-up names take no memory.
import type { Codec } from "#workloads/core/s3/layout/entries.ts";

import { type Context, readMarker } from "./context.ts";

/** The longest name of a bucket or id of a key. */
const NAME_LENGTH_MAX = 128;
const CACHED_MAX = 10_000;

/** Whether a bucket or a key can have this name. */
export function isName(name: string): boolean {
  return name !== "" && name.length <= NAME_LENGTH_MAX && name.isWellFormed();
}

/** A cache of one kind of entry. */
export class Lookup<Entry> {
  readonly #cached = new Map<string, { readonly entry: Entry; readonly readMs: number }>();
  readonly #context: Context;
  readonly #keyOf: (name: string) => string;
  readonly #codec: Codec<Entry>;

  constructor(context: Context, keyOf: (name: string) => string, codec: Codec<Entry>) {
    this.#context = context;
    this.#keyOf = keyOf;
    this.#codec = codec;
  }

  /** The entry, from the cache if that is fresh. */
  async get(name: string): Promise<Entry | undefined> {
    const { clock, tuning } = this.#context;
    const readMs = clock.monotonicMs();
    const cached = this.#cached.get(name);
    if (cached !== undefined && readMs - cached.readMs < tuning.lookupTtlMs) return cached.entry;
    const entry = await this.read(name);
    if (this.#cached.size >= CACHED_MAX) this.#cached.clear();
    if (entry === undefined) this.#cached.delete(name);
    else this.#cached.set(name, { entry, readMs });
    return entry;
  }

  /** The entry as the index has it now. An empty index throws instead of reporting absence. */
  async read(name: string): Promise<Entry | undefined> {
    if (!isName(name)) return undefined;
    const { index } = this.#context;
    const value = await index.get(this.#keyOf(name));
    if (value !== undefined) return this.#codec.decode(value);
    await readMarker(index);
    return undefined;
  }

  /** Called when this gateway has changed the entry. */
  forget(name: string): void {
    this.#cached.delete(name);
  }
}

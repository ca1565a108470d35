// Moves the live chunks out of sparse segments, so that a later scan finds those unreferenced. A
// pass over the index collects the keys that refer to the victims. Then the victims are emptied one
// by one: if space runs out, the space that was used has emptied whole segments, which will be
// reclaimed.
import { errorMessage } from "#api/base/index.ts";
import {
  type Chunk,
  OBJECT,
  objectWithChunks,
  PART,
  partWithChunks,
  PREFIX,
  VERSION,
} from "#workloads/core/s3/layout/entries.ts";

import type { IndexBatch, IndexEntry } from "../index/port.ts";
import { SegmentError } from "../segments/port.ts";
import { StoreError } from "../store/object-store.ts";
import type { Placement } from "../store/placement.ts";
import { mapBounded } from "./bounded.ts";
import type { Term } from "./election.ts";
import type { SweeperContext } from "./options.ts";
import { commitProposals } from "./proposals.ts";

/** The result of a round of compaction. */
export interface Compacted {
  readonly movedChunks: number;
  /** The disks had no room for the next chunk. */
  readonly isFull: boolean;
}

/** The memory of a collected key in addition to its characters. */
const KEY_OVERHEAD_BYTES = 64;
/** Entries that are read together. Their values are in memory at once. */
const ENTRIES_PER_STEP = 64;
/** Chunks that one commit moves, so that a placement is short and an interruption loses little. */
const CHUNKS_PER_STEP = 256;

/** Empties the victims in their order, or as many as the memory for keys allows. */
export async function compact(
  context: SweeperContext,
  term: Term,
  victims: readonly string[],
): Promise<Compacted> {
  const round = new Round(context, term, victims);
  try {
    if (victims.length > 0) await round.run();
    return { movedChunks: round.movedChunks, isFull: false };
  } catch (cause: unknown) {
    if (!isFull(cause)) throw cause;
    return { movedChunks: round.movedChunks, isFull: true };
  }
}

/** An entry, its chunks, and the copies that have been made of some. */
interface Move {
  readonly entry: IndexEntry;
  readonly chunks: readonly Chunk[];
  readonly copies: Map<Chunk, Chunk>;
}

class Round {
  movedChunks = 0;
  readonly #context: SweeperContext;
  readonly #term: Term;
  /** The keys that refer to each victim segment, in the order of the victims. */
  readonly #keys: Map<string, string[]>;
  /** The cost of all keys in `#keys`. */
  #keyBytes = 0;
  /** Victims with a chunk that cannot be read. They cannot become empty in this round. */
  readonly #unreadable = new Set<string>();

  constructor(context: SweeperContext, term: Term, victims: readonly string[]) {
    this.#context = context;
    this.#term = term;
    this.#keys = new Map(victims.map((name) => [name, []]));
  }

  async run(): Promise<void> {
    for (const prefix of [PREFIX.object, PREFIX.version, PREFIX.part]) {
      for await (const page of this.#term.pages(prefix)) {
        for (const entry of page) this.#collect(entry);
        await this.#boundMemory();
      }
    }
    for (const [victim, keys] of this.#keys) await this.#empty(victim, keys);
  }

  #collect(entry: IndexEntry): void {
    for (const { segment } of chunksOf(entry)) {
      const keys = this.#keys.get(segment.name);
      if (keys === undefined || keys.at(-1) === entry.key) continue;
      keys.push(entry.key);
      this.#keyBytes += costOf(entry.key);
    }
  }

  /**
   * Bounds the memory by leaving the last victims to a later round. If only one victim remains, its
   * keys are processed early.
   */
  async #boundMemory(): Promise<void> {
    if (this.#keyBytes <= this.#context.settings.compactionKeyBytes) return;
    for (const [victim, keys] of [...this.#keys].reverse()) {
      this.#keyBytes -= keys.reduce((sum, key) => sum + costOf(key), 0);
      if (this.#keys.size > 1) this.#keys.delete(victim);
      else await this.#empty(victim, keys.splice(0));
      if (this.#keyBytes <= this.#context.settings.compactionKeyBytes) return;
    }
  }

  async #empty(victim: string, keys: readonly string[]): Promise<void> {
    const { index } = this.#context;
    for (let at = 0; at < keys.length; at += ENTRIES_PER_STEP) {
      let unfinished = keys.slice(at, at + ENTRIES_PER_STEP);
      while (unfinished.length > 0 && !this.#unreadable.has(victim)) {
        const read = await mapBounded(unfinished, async (key) => {
          const value = await index.get(key);
          if (value === undefined) return [];
          const entry = { key, value };
          return [{ entry, chunks: chunksOf(entry), copies: new Map<Chunk, Chunk>() }];
        });
        const moves = read.flat();
        const wanted = moves.flatMap((move) =>
          move.chunks
            .filter(({ segment }) => segment.name === victim)
            .map((chunk) => ({ move, chunk })),
        );
        const moved = await this.#move(moves, wanted.slice(0, CHUNKS_PER_STEP));
        const later = moved === 0 ? [] : wanted.slice(CHUNKS_PER_STEP);
        unfinished = [...new Set(later.map(({ move }) => move.entry.key))];
      }
    }
  }

  /**
   * Copies chunks and commits the copies, even if space runs out. Returns the number of committed
   * copies.
   */
  async #move(
    moves: readonly Move[],
    wanted: readonly { readonly move: Move; readonly chunk: Chunk }[],
  ): Promise<number> {
    const placement = this.#context.placements.begin("compaction");
    try {
      await mapBounded(wanted, ({ move, chunk }) => this.#copy(placement, move, chunk));
      return await this.#commit(placement, moves);
    } catch (cause: unknown) {
      if (isFull(cause)) await this.#commit(placement, moves);
      throw cause;
    } finally {
      placement.end();
    }
  }

  async #copy(placement: Placement, move: Move, chunk: Chunk): Promise<void> {
    const { segments, log } = this.#context;
    const { name } = chunk.segment;
    this.#term.check();
    if (this.#unreadable.has(name)) return;
    let bytes: Uint8Array;
    try {
      bytes = await segments.read(chunk.segment, chunk);
    } catch (cause: unknown) {
      if (!(cause instanceof SegmentError)) throw cause;
      const fields = { segment: name, entry: move.entry.key, error: errorMessage(cause) };
      if (!this.#unreadable.has(name)) log.error("compaction cannot read a chunk", fields);
      this.#unreadable.add(name);
      this.#context.unreadable.delete(name);
      this.#context.unreadable.add(name);
      return;
    }
    move.copies.set(chunk, await placement.append(bytes));
  }

  async #commit(placement: Placement, moves: readonly Move[]): Promise<number> {
    const proposals = moves
      .filter(({ copies }) => copies.size > 0)
      .map(({ entry, chunks, copies }): IndexBatch & { readonly moved: number } => {
        const { key } = entry;
        const open = placement.conditions([...copies.values()]);
        const value = encodeWith(
          entry,
          chunks.map((chunk) => copies.get(chunk) ?? chunk),
        );
        const conditions = [...open, { key, equals: entry.value }];
        return { conditions, set: [{ key, value }], remove: [], moved: copies.size };
      });
    const committed = await commitProposals(this.#term, proposals, (key) => placement.failed(key));
    const moved = [...committed].reduce((sum, proposal) => sum + proposal.moved, 0);
    this.movedChunks += moved;
    return moved;
  }
}

function isFull(cause: unknown): boolean {
  return cause instanceof StoreError && cause.code === "FULL";
}

function costOf(key: string): number {
  return KEY_OVERHEAD_BYTES + 2 * key.length;
}

function chunksOf({ key, value }: IndexEntry): readonly Chunk[] {
  if (key.startsWith(PREFIX.part)) return PART.decode(value).chunks;
  const object = key.startsWith(PREFIX.version)
    ? VERSION.decode(value).object
    : OBJECT.decode(value);
  return object?.content.kind === "chunks" ? object.content.chunks : [];
}

function encodeWith({ key, value }: IndexEntry, chunks: readonly Chunk[]): Uint8Array {
  if (key.startsWith(PREFIX.version)) {
    const version = VERSION.decode(value);
    return VERSION.encode({
      ...version,
      object: version.object && objectWithChunks(version.object, chunks),
    });
  }
  return key.startsWith(PREFIX.part)
    ? PART.encode(partWithChunks(PART.decode(value), chunks))
    : OBJECT.encode(objectWithChunks(OBJECT.decode(value), chunks));
}

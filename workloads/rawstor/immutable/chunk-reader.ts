// Reads chunks of any immutable volume without a lease. The hash of a chunk decides whether a copy
// has it, so an outdated map is harmless: the reader keeps the maps that it has seen, and asks mds
// again only when a copy fails.
import { randomUUID } from "node:crypto";

import { errorMessage } from "#api/base/index.ts";
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";

import { RawstorError } from "../errors.ts";
import { objectIdOf, parseAddress, TIMEOUTS } from "../volume/open-volume.ts";
import type { VolumeView } from "../volume/ports.ts";
import { salvage } from "../volume/salvage.ts";
import { alignedBytes, CHUNK_ALIGN_BYTES, isIntact, type StoredChunk } from "./chunk-codec.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { CopyOrder } from "./copy-order.ts";
import type { ReadBytes } from "./slice-table.ts";
import { connectTargetReader, type TargetReader } from "./target-reader.ts";

const MAPS_MAX = 8192;
/** A map that has served a read despite a failed copy is loaded again at most this often. */
const RELOAD_MS = 5_000;
/** A copy on another node counts as this many requests, because it also loads the network. */
const REMOTE_REQUESTS = 4;
/** So does a copy whose connection would replace another, so that spreading causes no churn. */
const EVICTION_REQUESTS = 4;
const IDLE_MS = 60_000;

/** The map of a volume, and its key on the targets. */
export type LocatedVolume = VolumeView & { readonly key: Uint8Array };

/** The dependencies and limits of a {@link ChunkReader}. */
export interface ChunkReaderOptions {
  /** Asks mds; undefined if there is no such volume. */
  readonly locate: (volumeId: string) => Promise<LocatedVolume | undefined>;
  /** The reader's node. Copies on this node are read first, unless they are busy. */
  readonly node: string;
  /** Maximum number of connections to all targets together. */
  readonly connectionsMax: number;
}

interface KnownMap {
  readonly id: string;
  readonly volume: LocatedVolume;
  /** The time at which the map was loaded, or at which the last attempt to replace it began. */
  askedAtMs: number;
}

interface Failure {
  readonly copy: MapCopy;
  readonly cause: unknown;
}

/** A reader of chunks, whose calls may run concurrently. */
export class ChunkReader {
  readonly #options: ChunkReaderOptions;
  readonly #client = `reader-${randomUUID()}`;
  readonly #pool: ConnectionPool<TargetReader>;
  /** The known maps by volume id, in the order of loading. */
  readonly #maps = new Map<string, KnownMap>();
  /** The running requests to mds, which concurrent reads share. */
  readonly #loads = new Map<string, Promise<KnownMap>>();
  readonly #order = new CopyOrder();
  readonly #idleTimer: NodeJS.Timeout;
  #isClosed = false;

  constructor(options: ChunkReaderOptions) {
    this.#options = options;
    this.#pool = new ConnectionPool(options.connectionsMax);
    const retireIdle = (): void => this.#pool.retireUnusedSince(performance.now() - IDLE_MS);
    this.#idleTimer = setInterval(retireIdle, IDLE_MS).unref();
  }

  /**
   * The stored bytes of a chunk, which match its hash. Tries every copy, and then the copies of a
   * newer map. Rejects with RAWSTOR_NOT_FOUND if the volume is gone, RAWSTOR_DAMAGED if no
   * current copy has one of its blocks, RAWSTOR_UNREACHABLE, or as `locate` does.
   */
  async read(volumeId: string, place: StoredChunk): Promise<Uint8Array> {
    const failures: Failure[] = [];
    const known = this.#maps.get(volumeId);
    if (known !== undefined) {
      const stored = await this.#readAnyCopy(known, place, failures);
      if (stored !== undefined && failures.length > 0) this.#reloadInBackground(known);
      if (stored !== undefined) return stored;
    }
    const newer = await this.#load(volumeId);
    const stored =
      (await this.#readAnyCopy(newer, place, failures)) ??
      (await this.#readAcrossCopies(newer, place, failures));
    if (stored !== undefined) return stored;
    throw errorOf(newer.volume, place, failures);
  }

  /**
   * Runs `attempt` on the best copy; it must verify what it reads. Returns undefined if it rejects
   * with a RawstorError: the caller then uses `read`, which tries every copy and reports failures.
   */
  async tryBestCopy(
    volumeId: string,
    attempt: (read: ReadBytes) => Promise<Uint8Array>,
  ): Promise<Uint8Array | undefined> {
    const map = this.#maps.get(volumeId) ?? (await this.#load(volumeId));
    const [copy] = this.#inReadingOrder(map);
    if (copy === undefined || this.#isClosed) return undefined;
    try {
      return await attempt((offset, length) => this.#readBytes(map, copy, offset, length));
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError)) throw cause;
      this.#reloadInBackground(map);
      return undefined;
    }
  }

  /** Closes the reader. Running reads finish their current request. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#idleTimer);
    this.#pool.retireUnusedSince(Infinity);
  }

  /** Skips the addresses that have not answered in time, and adds to `failures`. */
  async #readAnyCopy(
    map: KnownMap,
    place: StoredChunk,
    failures: Failure[],
  ): Promise<Uint8Array | undefined> {
    const late = failures.filter(({ cause }) => codeOf(cause) === "RAWSTOR_TIMEOUT");
    for (const copy of this.#inReadingOrder(map)) {
      if (this.#isClosed) throw new RawstorError("RAWSTOR_CLOSED", "the reader is closed");
      if (late.some((one) => one.copy.address === copy.address)) continue;
      try {
        return await this.#readCopy(map, copy, place);
      } catch (cause: unknown) {
        failures.push({ copy, cause });
      }
    }
    return undefined;
  }

  /** Joins the intact blocks of the current copies that have damage in the chunk. */
  async #readAcrossCopies(
    map: KnownMap,
    place: StoredChunk,
    failures: readonly Failure[],
  ): Promise<Uint8Array | undefined> {
    const last = new Map(failures.map(({ copy, cause }) => [copy.target, codeOf(cause)]));
    const sources = map.volume.spec.copies
      .filter(({ target, state }) => state === "Current" && last.get(target) === "RAWSTOR_DAMAGED")
      .map((copy) => ({
        read: (offset: number, length: number) => this.#readBytes(map, copy, offset, length),
      }));
    if (sources.length < 2) return undefined;
    const lengthBytes = alignedBytes(place.storedBytes);
    const runs = await salvage(sources, { offset: place.offset, lengthBytes });
    const stored = Buffer.concat(runs.flatMap(({ data }) => data ?? [])).subarray(
      0,
      place.storedBytes,
    );
    return isIntact(stored, place) ? stored : undefined;
  }

  #inReadingOrder({ id, volume: { spec, nodes } }: KnownMap): readonly MapCopy[] {
    const costOf = ({ target, address }: MapCopy): number =>
      (nodes[target] === this.#options.node ? 0 : REMOTE_REQUESTS) +
      (this.#pool.wouldEvict(connectionKeyOf(id, address)) ? EVICTION_REQUESTS : 0);
    return this.#order.of(spec.copies, costOf);
  }

  async #readCopy(map: KnownMap, copy: MapCopy, place: StoredChunk): Promise<Uint8Array> {
    const stored = await this.#readBytes(map, copy, place.offset, place.storedBytes);
    if (isIntact(stored, place)) return stored;
    throw new RawstorError("RAWSTOR_DAMAGED", "the bytes do not match the chunk's hash");
  }

  async #readBytes(
    map: KnownMap,
    { address }: MapCopy,
    offset: number,
    lengthBytes: number,
  ): Promise<Uint8Array> {
    const { key, spec } = map.volume;
    const connect = (): Promise<TargetReader> =>
      connectTargetReader({
        address: parseAddress(address),
        volume: objectIdOf(map.id),
        key,
        client: this.#client,
        epoch: spec.epoch,
        timeouts: TIMEOUTS,
      });
    const skipped = offset % CHUNK_ALIGN_BYTES;
    const reading = this.#pool.use(connectionKeyOf(map.id, address), connect, (reader) =>
      reader.read(offset - skipped, alignedBytes(skipped + lengthBytes)),
    );
    return (await this.#order.track(address, reading)).subarray(skipped, skipped + lengthBytes);
  }

  #reloadInBackground(known: KnownMap): void {
    if (performance.now() < known.askedAtMs + RELOAD_MS) return;
    known.askedAtMs = performance.now();
    // The known map still serves. A read that needs a newer one asks again and reports the failure.
    this.#load(known.id).catch(() => undefined);
  }

  #load(id: string): Promise<KnownMap> {
    const loading = this.#loads.get(id) ?? this.#ask(id).finally(() => this.#loads.delete(id));
    this.#loads.set(id, loading);
    return loading;
  }

  async #ask(id: string): Promise<KnownMap> {
    const volume = await this.#options.locate(id);
    this.#maps.delete(id);
    if (volume === undefined) throw new RawstorError("RAWSTOR_NOT_FOUND", `no volume ${id}`);
    if (volume.key.byteLength === 0) {
      const message = `volume ${id} does not have mode Immutable, or mds needs an upgrade`;
      throw new RawstorError("RAWSTOR_REFUSED", message);
    }
    const known = { id, volume, askedAtMs: performance.now() };
    this.#maps.set(id, known);
    const [oldest = id] = this.#maps.keys();
    if (this.#maps.size > MAPS_MAX) this.#maps.delete(oldest);
    return known;
  }
}

function connectionKeyOf(volumeId: string, address: string): string {
  return `${volumeId} ${address}`;
}

function codeOf(cause: unknown): string {
  return cause instanceof RawstorError ? cause.code : "";
}

function errorOf(
  { spec }: LocatedVolume,
  { offset }: StoredChunk,
  failures: readonly Failure[],
): RawstorError {
  const last = new Map(failures.map(({ copy, cause }) => [copy.target, cause]));
  const isDamaged = spec.copies.every(
    ({ target, state }) => state !== "Current" || codeOf(last.get(target)) === "RAWSTOR_DAMAGED",
  );
  const reasons = [...last].map(([target, cause]) => `${target}: ${errorMessage(cause)}`);
  return new RawstorError(
    isDamaged ? "RAWSTOR_DAMAGED" : "RAWSTOR_UNREACHABLE",
    `no copy serves the chunk at ${String(offset)}: ${reasons.join("; ")}`,
  );
}

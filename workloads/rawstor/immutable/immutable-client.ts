// The client of volumes of mode Immutable: it appends to new ones, seals them, and reads them
// (docs/design/s3.md).
import { randomUUID } from "node:crypto";

import type { RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable, isSealed } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { usesFeature } from "#api/workload/rawstor/volume/volume-features.ts";

import { RawstorError } from "../errors.ts";
import { systemTime } from "../system-time.ts";
import { MdsClient } from "../volume/mds-client.ts";
import { dialMds, type MdsDial } from "../volume/mds-dial.ts";
import { connectWith, objectIdOf, RETRY_FOR_MS } from "../volume/open-volume.ts";
import { pause } from "../volume/ports.ts";
import type { RedundantVolume, RedundantVolumeOptions } from "../volume/redundant-volume.ts";
import { openRedundantVolume } from "../volume/redundant-volume.ts";
import { Appender, type AppendDevice } from "./appender.ts";
import { ChunkCodec, type ChunkCodecOptions, type StoredChunk } from "./chunk-codec.ts";
import { ChunkReader } from "./chunk-reader.ts";
import type { KeyRing } from "./key-ring.ts";
import { RecordAppender } from "./record-appender.ts";
import { readFrames } from "./record-reader.ts";
import { isWorthSlicing, readSlices, type ChunkRange, type ReadBytes } from "./slice-table.ts";

const TIMEOUT_MS = 30_000;
/** A target accepts 4,096 connections, so sixteen such clients fit even if all read one target. */
const CONNECTIONS_MAX = 256;
const REBUILD_BYTES_PER_SECOND = 100_000_000;
const RETRY_MS = 250;

/** The codec must be the one that the policy of each appended volume names. */
export interface ImmutableClientOptions extends ChunkCodecOptions {
  /** The address of mds, the token and the folder with the certificates, as for `openVolume`. */
  readonly mds: {
    readonly address: string;
    readonly tokenFile?: string;
    readonly tlsFolder?: string;
  };
  /** The Node that the client runs on. mds ends the leases of a node that does not exist. */
  readonly node: string;
  /** Time limit of opening, of sealing and of each append. Default 30 seconds. */
  readonly timeoutMs?: number;
  /** Connections of the reader to all targets together. Default 256. */
  readonly connectionsMax?: number;
}

/** Calls reject with RawstorError, or with the failure of a call to mds. */
export class ImmutableClient {
  readonly #options: ImmutableClientOptions;
  readonly #dial: MdsDial;
  readonly #codec: ChunkCodec;
  /** Serves the reads of all volumes over one connection. */
  readonly #locator: MdsClient;
  readonly #reader: ChunkReader;

  private constructor(options: ImmutableClientOptions, codec: ChunkCodec, dial: MdsDial) {
    this.#options = options;
    this.#dial = dial;
    this.#codec = codec;
    this.#locator = this.#mapsOf("", "");
    const { node, connectionsMax = CONNECTIONS_MAX } = options;
    const locate = (volumeId: string) => this.#locator.locate(volumeId);
    this.#reader = new ChunkReader({ locate, node, connectionsMax });
  }

  /** Reads the certificates and derives the key; it needs no running mds. */
  static async open(options: ImmutableClientOptions): Promise<ImmutableClient> {
    const codec = await ChunkCodec.open(options);
    const { address, tlsFolder } = options.mds;
    return new ImmutableClient(options, codec, await dialMds(address, tlsFolder));
  }

  /** Undefined without encryption. */
  get keys(): KeyRing | undefined {
    return this.#codec.keys;
  }

  /** See `ChunkCodec.keyCheck`. */
  get keyCheck(): string | undefined {
    return this.#codec.keyCheck;
  }

  /** See `ChunkCodec.adoptKey`. */
  adoptKey(keyCheck: string): Promise<boolean> {
    return this.#codec.adoptKey(keyCheck);
  }

  /**
   * Takes the only lease to write that the volume ever grants. Closing the appender seals the
   * volume. Rejects with RAWSTOR_FENCED if it is sealed, RAWSTOR_BUSY if it has a writer, and
   * RAWSTOR_REFUSED if its mode, compression or encryption is not the client's.
   */
  async openAppender(volumeId: string): Promise<Appender> {
    return new Appender(await this.#openDevice(volumeId), this.#codec);
  }

  /** Like `openAppender`, for a volume that `readRecords` reads. One append may run at a time. */
  async openRecordAppender(volumeId: string): Promise<Appender> {
    return RecordAppender.open(volumeId, await this.#openDevice(volumeId), this.#codec);
  }

  /** The `keyCheck` with which a volume of records was begun. Rejects as `readFrames` does. */
  async readKeyCheck(volumeId: string): Promise<string | undefined> {
    for await (const { stored } of readFrames(volumeId, () => this.#locator.locate(volumeId))) {
      return stored.byteLength === 0 ? undefined : Buffer.from(stored).toString();
    }
    return undefined;
  }

  /** The records in order; the caller owns them. Throws as `readFrames` and `read` do. */
  async *readRecords(volumeId: string): AsyncGenerator<Uint8Array> {
    const frames = readFrames(volumeId, () => this.#locator.locate(volumeId));
    for await (const { place, stored } of frames) {
      if (place.offset > 0) yield await this.#codec.decode(Buffer.from(stored), place);
    }
  }

  /** The chunk as it was appended. Rejects as `ChunkReader.read` and `ChunkCodec.decode` do. */
  async read(volumeId: string, place: StoredChunk): Promise<Uint8Array> {
    return this.#codec.decode(await this.#reader.read(volumeId, place), place);
  }

  /** A range of the chunk, through its slice table if possible. Rejects as `read` does. */
  async readRange(volumeId: string, place: StoredChunk, range: ChunkRange): Promise<Uint8Array> {
    const attempt = (read: ReadBytes) => readSlices(this.#codec, read, place, range);
    const sliced = isWorthSlicing(place, range)
      ? await this.#reader.tryBestCopy(volumeId, attempt)
      : undefined;
    return sliced ?? (await this.read(volumeId, place)).subarray(range.start, range.end);
  }

  /**
   * Seals the map, then takes the volume over as a repair does and closes it. The takeover fences
   * the writer on the targets and makes the copies equal. The call is idempotent.
   */
  async seal(volumeId: string): Promise<"sealed" | "missing"> {
    const maps = this.#mapsOf(volumeId, "");
    const answer = await maps.change({ kind: "seal" }).finally(() => maps.close());
    if (answer.kind === "refused") {
      if (answer.reason === "Missing") return "missing";
      throw new RawstorError("RAWSTOR_REFUSED", `volume ${volumeId}: ${answer.message}`);
    }
    // A volume whose objects are being made has never had a writer.
    return answer.view.spec.epoch === 0 ? "sealed" : await this.#fence(volumeId);
  }

  /** The caller closes its appenders first. */
  close(): void {
    this.#reader.close();
    this.#locator.close();
    this.#dial.close();
  }

  async #openDevice(volumeId: string): Promise<AppendDevice> {
    const checkMap = (spec: RawstorMapSpec): Promise<void> => {
      const problem = codecProblem(spec, this.#codec);
      if (problem === undefined) return Promise.resolve();
      return Promise.reject(new RawstorError("RAWSTOR_REFUSED", `volume ${volumeId}: ${problem}`));
    };
    const volume = await this.#take(volumeId, { isBackground: false, checkMap });
    // The targets have corrected a map from a backup, or mds has answered from a stale cache.
    const problem = isSealed(volume.spec) ? "it is sealed" : codecProblem(volume.spec, this.#codec);
    if (problem !== undefined) {
      await volume.close();
      throw new RawstorError("RAWSTOR_FENCED", `volume ${volumeId}: ${problem}`);
    }
    return {
      sizeBytes: volume.sizeBytes,
      hasFailed: () => volume.health.kind === "failed",
      write: (offset, blocks) => volume.write(offset, blocks, { sync: true }),
      close: () => volume.close(),
    };
  }

  async #fence(volumeId: string): Promise<"sealed" | "missing"> {
    const untilMs = systemTime.nowMs() + (this.#options.timeoutMs ?? TIMEOUT_MS);
    for (;;) {
      try {
        await (await this.#take(volumeId, { isBackground: true }, untilMs)).close();
        return "sealed";
      } catch (cause: unknown) {
        const code = cause instanceof RawstorError ? cause.code : undefined;
        if (code === "RAWSTOR_NOT_FOUND") return "missing";
        // A repair or another sealer has taken the volume meanwhile, and may not have finished.
        const isRace = code === "RAWSTOR_BUSY" || code === "RAWSTOR_FENCED";
        if (!isRace || systemTime.nowMs() >= untilMs) throw cause;
      }
      await pause(systemTime, RETRY_MS * (1 + Math.random()));
    }
  }

  async #take(
    volumeId: string,
    how: Pick<RedundantVolumeOptions, "isBackground" | "checkMap">,
    deadlineAtMs?: number,
  ): Promise<RedundantVolume> {
    const { node, timeoutMs = TIMEOUT_MS } = this.#options;
    const [volume, holder] = [objectIdOf(volumeId), randomUUID()];
    const maps = this.#mapsOf(volumeId, holder);
    const options: RedundantVolumeOptions = {
      ...how,
      maps,
      volume,
      holder,
      node,
      connect: connectWith(() => maps.key),
      time: systemTime,
      retryForMs: RETRY_FOR_MS,
      timeoutMs,
      requestTimeoutMs: timeoutMs,
      rebuildBytesPerSecond: REBUILD_BYTES_PER_SECOND,
      // A sealer closes the volume at once, and no client would finish a resync in the background.
      resyncAtOpenMax: Infinity,
    };
    try {
      return await openRedundantVolume(options, deadlineAtMs);
    } catch (cause: unknown) {
      maps.close();
      throw cause;
    }
  }

  #mapsOf(volumeId: string, holder: string): MdsClient {
    const { tokenFile } = this.#options.mds;
    const token = tokenFile === undefined ? {} : { tokenFile };
    return new MdsClient({ ...this.#dial.target, ...token, volumeId, holder });
  }
}

function codecProblem(spec: RawstorMapSpec, codec: ChunkCodec): string | undefined {
  if (!isImmutable(spec)) return "it does not have mode Immutable";
  if (usesFeature(spec, "zstd") !== codec.compresses) {
    return "its policy.compression and the client's option compress differ";
  }
  if (usesFeature(spec, "aes-gcm") === codec.encrypts) return undefined;
  return "a client needs a passphrase exactly if the volume has policy.encryption";
}

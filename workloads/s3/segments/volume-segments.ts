// Segments as RawstorVolumes of mode Immutable, so that they heal, drain and are scrubbed like any
// volume. Appends and reads need only the targets and, at times, mds; the other calls also need the
// Kubernetes API.
import { assert, errorMessage, type Logger } from "#api/base/index.ts";
import { effectivePolicy, isSegmentUnavailable } from "#api/rawstor/v1alpha1/index.ts";
import type { SegmentRoom } from "#workloads/core/s3/layout/entries.ts";
import { KubeError } from "#workloads/platform/kube/index.ts";
import type { Appender, ImmutableClientOptions } from "#workloads/rawstor/index.ts";
import { ImmutableClient } from "#workloads/rawstor/index.ts";

import { recordingFirstAppend } from "./first-append.ts";
import { readPassphrases } from "./passphrase-files.ts";
import type { ChunkPlace, SegmentInfo, SegmentRef, SegmentWriter } from "./port.ts";
import { type ChunkRange, SegmentError } from "./port.ts";
import type { RecordSegments, RecordWriter } from "./record-port.ts";
import type { SegmentVolume, SegmentVolumesOptions } from "./segment-volumes.ts";
import { idOf, isMarkedSealed, SegmentVolumes } from "./segment-volumes.ts";
import { TargetReach } from "./target-reach.ts";
import { VolumeKeys } from "./volume-keys.ts";
import { assertSize, segmentErrorOf, translated, Writers } from "./writers.ts";

const ALLOCATION_MS = 60_000;

/** The fields of `S3SegmentsConfig`, and the resources of the gateway's process. */
export interface VolumeSegmentsOptions
  extends
    SegmentVolumesOptions,
    Pick<ImmutableClientOptions, "mds" | "node" | "timeoutMs" | "connectionsMax"> {
  /** The file with the passphrase; present exactly if the policy has encryption. */
  readonly passphraseFile?: string;
  readonly passphraseChange?: string;
  readonly log: Logger;
}

/** Reads the passphrase and the certificates; it needs neither mds nor the API server yet. */
export async function openVolumeSegments(options: VolumeSegmentsOptions): Promise<RecordSegments> {
  const { passphraseFile, policy } = options;
  const { compression, encrypted } = effectivePolicy(policy);
  assert(encrypted === (passphraseFile !== undefined), "a passphrase comes with policy.encryption");
  const passphrase =
    passphraseFile === undefined ? undefined : () => readPassphrases(passphraseFile);
  const compress = compression === "Zstd";
  const client = await ImmutableClient.open({ ...options, compress, passphrase });
  return new VolumeSegments(new SegmentVolumes(options), client, options);
}

class VolumeSegments implements RecordSegments {
  readonly keys: VolumeKeys | undefined;
  readonly #volumes: SegmentVolumes;
  readonly #client: ImmutableClient;
  readonly #log: Logger;
  readonly #reach: TargetReach;
  readonly #writers = new Writers();
  /** Aborted by `close`, which ends the creations that wait for the operator. */
  readonly #closing = new AbortController();

  constructor(volumes: SegmentVolumes, client: ImmutableClient, options: VolumeSegmentsOptions) {
    this.#volumes = volumes;
    this.#client = client;
    this.#log = options.log;
    this.#reach = new TargetReach(() => volumes.targets(), options.log);
    this.keys = client.keys && new VolumeKeys(client.keys, options.passphraseChange, this);
  }

  get keyCheck(): string | undefined {
    return this.#client.keyCheck;
  }

  get failedProbes(): number | undefined {
    return this.#reach.failures;
  }

  adoptKey(keyCheck: string): Promise<boolean> {
    return this.#client.adoptKey(keyCheck);
  }

  async create(name: string, sizeBytes: number): Promise<SegmentWriter> {
    const writer = await this.#create(name, sizeBytes, (id) => this.#client.openAppender(id));
    return recordingFirstAppend(writer, () => this.#volumes.markWritten(name), this.#log);
  }

  async createRecords(name: string, sizeBytes: number): Promise<RecordWriter> {
    const writer = await this.#create(name, sizeBytes, (id) => this.#client.openRecordAppender(id));
    return {
      id: writer.id,
      sizeBytes: writer.sizeBytes,
      get usedBytes() {
        return writer.usedBytes;
      },
      roomFor: (bytes) => writer.roomFor(bytes),
      append: async (record) => {
        await writer.append(record);
      },
      close: () => writer.close(),
    };
  }

  readKeyCheck({ name, id }: SegmentRef): Promise<string | undefined> {
    return translated("read", name, () => this.#client.readKeyCheck(id));
  }

  async *readRecords({ name, id }: SegmentRef): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#client.readRecords(id);
    } catch (cause: unknown) {
      throw segmentErrorOf("read", name, cause);
    }
  }

  #create(
    name: string,
    sizeBytes: number,
    open: (id: string) => Promise<Appender>,
  ): Promise<SegmentWriter> {
    assertSize(sizeBytes);
    return translated("create", name, async () => {
      await this.#volumes.create(name, sizeBytes);
      const id = idOf(await this.#volumes.allocated(name, ALLOCATION_MS, this.#closing.signal));
      const writer = await this.#writers.add(name, id, await open(id));
      try {
        // A seal that found no map has left only its label.
        const volume = await this.#volumes.get(name);
        if (volume === undefined || isMarkedSealed(volume)) {
          throw new SegmentError("UNAVAILABLE", `segment ${name} was sealed during its creation`);
        }
      } catch (cause: unknown) {
        await writer.close();
        throw cause;
      }
      this.#log.info("segment is created", { segment: name, volume: id, sizeBytes });
      return writer;
    });
  }

  read({ name, id }: SegmentRef, place: ChunkPlace): Promise<Uint8Array> {
    return this.#read(name, () => this.#client.read(id, place));
  }

  readRange({ name, id }: SegmentRef, place: ChunkPlace, range: ChunkRange): Promise<Uint8Array> {
    return this.#read(name, () => this.#client.readRange(id, place, range));
  }

  #read(name: string, read: () => Promise<Uint8Array>): Promise<Uint8Array> {
    return translated("read", name, () => this.keys?.withKey(read) ?? read());
  }

  seal(name: string): Promise<void> {
    return translated("seal", name, async () => {
      const volume = await this.#volumes.get(name);
      if (volume === undefined || isMarkedSealed(volume)) return;
      const outcome = await this.#client.seal(idOf(volume));
      await this.#volumes.markSealed(volume);
      // The map may have appeared since, and its writer may have looked for the label too early.
      if (outcome === "missing") await this.#client.seal(idOf(volume));
      this.#log.info("segment is sealed", { segment: name });
    });
  }

  remove(name: string): Promise<void> {
    return translated("remove", name, async () => {
      const volume = await this.#volumes.get(name);
      if (volume === undefined) return;
      await this.#volumes.remove(volume);
      this.#log.info("an unused segment is being removed", { segment: name, volume: idOf(volume) });
    });
  }

  list(): Promise<readonly SegmentInfo[]> {
    return translated("list", "segments", async () => {
      const found: SegmentInfo[] = [];
      for await (const page of this.#volumes.pages()) found.push(...page.map(infoOf));
      return found.sort((a, b) => (a.name < b.name ? -1 : 1));
    });
  }

  async room(): Promise<SegmentRoom | undefined> {
    try {
      return await this.#volumes.room();
    } catch (cause: unknown) {
      if (!(cause instanceof KubeError)) throw cause;
      const message = "the OstTargets cannot be listed, so segments ignore the free space";
      this.#log.warn(message, { error: errorMessage(cause) });
      return undefined;
    }
  }

  isUnwritten(name: string): Promise<boolean> {
    return translated("list", name, () => this.#volumes.isUnwritten(name));
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#reach.close();
    await this.#writers.close();
    this.#client.close();
  }
}

function infoOf(volume: SegmentVolume): SegmentInfo {
  const { name } = volume.metadata;
  const { sizeBytes } = volume.status ?? {};
  const sealed = isMarkedSealed(volume);
  if (sizeBytes === undefined) return { name, sizeBytes: 0, sealed };
  const info = { name, id: idOf(volume), sizeBytes, sealed };
  const fault = isSegmentUnavailable(volume) ? "Unavailable" : volume.status?.suspectRanges;
  return fault === undefined ? info : { ...info, fault };
}

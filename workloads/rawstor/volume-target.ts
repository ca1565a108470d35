// A copy of a volume on a target, over TCP. Contract: docs/design/targets.md.
import { randomBytes } from "node:crypto";

import {
  decodeBody,
  decodeRegions,
  encodeBody,
  encodeRegions,
  FEATURE_CHECKPOINTS,
  FEATURE_DATA_REGIONS,
  FEATURE_LAYERS,
  ID_ZERO,
  VOLUME_PROTOCOL_VERSION,
  type BlockRequest,
  type DataRegions,
  type FillToken,
  type HelloAnswer,
  type ObjectId,
  type TargetHello,
  type TargetLayers,
  type TargetObject,
  type TargetSpace,
  type VolumeId,
  type VolumeMapDocument,
  type VolumeRecord,
  type VolumeResponse,
  type VolumesAnswer,
  type VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { isSameProof, volumeProof } from "#workloads/platform/hash/index.ts";

import { completeWith, SubmittedBlocks } from "./block-request.ts";
import type { ConnectionTimeouts, TargetAddress } from "./connection.ts";
import { RawstorError } from "./errors.ts";
import type { Ask, VolumeCall } from "./volume-connection.ts";
import { answerOf, unlessMissing, VolumeConnection } from "./volume-connection.ts";
import { RemoteLayers } from "./volume-layers.ts";

/** The volume, the target's address, and the client's identity. */
export interface VolumeTargetOptions {
  readonly address: TargetAddress;
  /** The zero id opens an administrator's session. */
  readonly volume: VolumeId;
  /** The volume's key, which `volumeKeyOf` derives from the cluster's key. */
  readonly key: Uint8Array;
  /**
   * The name of this client. It stays the same after a restart, so that the client can repeat its
   * ALLOCATE.
   */
  readonly client: string;
  /** The epoch that the volume's map has; 0 before the first `install`. */
  readonly epoch?: number;
  readonly timeouts?: Partial<ConnectionTimeouts>;
}

/**
 * A discard is split into parts of this size, each of which ends well within the request timeout,
 * even on a slow disk.
 */
const DISCARD_BYTES_MAX = 64 << 20;

const defaultTimeouts: ConnectionTimeouts = { connectMs: 5000, requestMs: 15000 };

/**
 * Connects and proves the key on both sides. Rejects with the same errors as every call of a {@link
 * VolumeTarget}.
 */
export async function connectVolumeTarget(options: VolumeTargetOptions): Promise<VolumeTarget> {
  const { connection, hello } = await openSession(options);
  return new RemoteVolumeTarget(connection, hello, options.epoch ?? 0);
}

/** Lists a target's volume records, for a reconstruction. `key` is that of the zero id. */
export async function listVolumes(
  options: Omit<VolumeTargetOptions, "volume" | "epoch">,
): Promise<readonly VolumeRecord[]> {
  const { connection } = await openSession({ ...options, volume: ID_ZERO });
  const volumes: VolumeRecord[] = [];
  try {
    for (let after: VolumeId | undefined = ID_ZERO; after !== undefined;) {
      const payload: Uint8Array = encodeBody({ after });
      const answer: VolumeResponse = await connection.call({ command: "volumes", payload });
      const page = answerOf<VolumesAnswer>(answer);
      volumes.push(...page.volumes);
      after = page.next;
    }
  } finally {
    connection.close();
  }
  return volumes;
}

/** A connection on which both sides have proved the key. */
export async function openSession(
  options: VolumeTargetOptions,
): Promise<{ readonly connection: VolumeConnection; readonly hello: TargetHello }> {
  const { address, volume, key, client } = options;
  const timeouts = { ...defaultTimeouts, ...options.timeouts };
  const connection = await VolumeConnection.open(address, timeouts);
  try {
    const nonce = randomBytes(32).toString("hex");
    const body = { version: VOLUME_PROTOCOL_VERSION, volume, client, nonce, wantsStopNotice: true };
    const hello = answerOf<HelloAnswer>(
      await connection.call({ command: "hello", payload: encodeBody(body) }),
    );
    const nonces = { client: nonce, target: hello.nonce };
    const mine = encodeBody({ proof: volumeProof(key, "client", nonces) });
    const { payload } = await connection.call({ command: "auth", payload: mine });
    const { proof } = decodeBody(payload);
    if (typeof proof !== "string" || !isSameProof(proof, volumeProof(key, "target", nonces))) {
      throw new RawstorError("RAWSTOR_REFUSED", `${address.host} does not know the volume's key`);
    }
    const { cluster, target, incarnation, features = [] } = hello;
    return { connection, hello: { cluster, target, incarnation, features } };
  } catch (cause: unknown) {
    connection.close();
    throw cause;
  }
}

class RemoteVolumeTarget implements VolumeTarget {
  readonly hello: TargetHello;
  readonly layers: TargetLayers | undefined;
  readonly #connection: VolumeConnection;
  #epoch: number;

  constructor(connection: VolumeConnection, hello: TargetHello, epoch: number) {
    this.#connection = connection;
    this.hello = hello;
    this.#epoch = epoch;
    const hasLayers = hello.features?.includes(FEATURE_LAYERS) === true;
    this.layers = hasLayers ? new RemoteLayers((call) => this.#call(call), hello) : undefined;
  }

  get broken(): boolean {
    return this.#connection.broken;
  }

  get stop(): VolumeTarget["stop"] {
    return this.#connection.stop;
  }

  get epoch(): number {
    return this.#epoch;
  }

  async install(epoch: number, map: VolumeMapDocument): Promise<void> {
    await this.#connection.call({ command: "install", epoch, payload: encodeBody({ map }) });
    this.#epoch = Math.max(this.#epoch, epoch);
  }

  async record(): Promise<VolumeRecord | undefined> {
    return unlessMissing(async () =>
      answerOf<VolumeRecord>(await this.#connection.call({ command: "record" })),
    );
  }

  async space(): Promise<TargetSpace> {
    return answerOf<TargetSpace>(await this.#connection.call({ command: "space" }));
  }

  async allocate(id: ObjectId, sizeBytes: number): Promise<void> {
    await this.#call({ command: "allocate", payload: encodeBody({ id, sizeBytes }) });
  }

  async resize(id: ObjectId, sizeBytes: number): Promise<void> {
    await this.#call({ command: "resize", payload: encodeBody({ id, sizeBytes }) });
  }

  async release(id: ObjectId): Promise<"released" | "missing"> {
    const released = await unlessMissing(() =>
      this.#call({ command: "release", payload: encodeBody({ id }) }),
    );
    return released === undefined ? "missing" : "released";
  }

  async open(id: ObjectId): Promise<TargetObject | undefined> {
    return unlessMissing(async () => {
      const response = await this.#call({ command: "open", payload: encodeBody({ id }) });
      const { sizeBytes } = answerOf<{ readonly sizeBytes: number }>(response);
      const object = response.result;
      return new RemoteTargetObject(
        { id, sizeBytes, hello: this.hello },
        (call) => this.#call({ ...call, object }),
        (request) => this.#connection.submit(request, object, this.#epoch),
      );
    });
  }

  close(): void {
    this.#connection.close();
  }

  #call(call: VolumeCall) {
    return this.#connection.call({ epoch: this.#epoch, ...call });
  }
}

class RemoteTargetObject extends SubmittedBlocks implements TargetObject {
  readonly id: ObjectId;
  readonly sizeBytes: number;
  readonly #ask: Ask;
  readonly #hello: TargetHello;
  readonly #send: (request: BlockRequest) => void;

  constructor(
    object: { readonly id: ObjectId; readonly sizeBytes: number; readonly hello: TargetHello },
    ask: Ask,
    send: (request: BlockRequest) => void,
  ) {
    super();
    this.#hello = object.hello;
    this.id = object.id;
    this.sizeBytes = object.sizeBytes;
    this.#ask = ask;
    this.#send = send;
  }

  submit(request: BlockRequest): void {
    if (request.kind !== "discard") this.#send(request);
    else completeWith(request, this.discard(request.offset, request.lengthBytes));
  }

  override async discard(
    offset: number,
    lengthBytes: number,
    options?: { readonly sync?: boolean },
  ): Promise<void> {
    const sync = options?.sync ?? false;
    for (let done = 0; done < lengthBytes; done += DISCARD_BYTES_MAX) {
      const part = Math.min(DISCARD_BYTES_MAX, lengthBytes - done);
      await this.#ask({ command: "discard", offset: offset + done, lengthBytes: part, sync });
    }
  }

  async checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    const { payload } = await this.#ask({ command: "checksums", offset, lengthBytes });
    return new BigUint64Array(new Uint8Array(payload).buffer);
  }

  async dataRegions(first: number): Promise<DataRegions | undefined> {
    if (this.#hello.features?.includes(FEATURE_DATA_REGIONS) !== true) return undefined;
    return answerOf<DataRegions>(await this.#ask({ command: "data-regions", offset: first }));
  }

  async damagedBlocks(first: number): Promise<readonly number[]> {
    const payload = encodeBody({ id: this.id });
    const response = await this.#ask({ command: "open", offset: first, payload });
    return answerOf<{ readonly damaged?: readonly number[] }>(response).damaged ?? [];
  }

  async markDamaged(offset: number, checksums: BigUint64Array, token?: FillToken): Promise<void> {
    const payload = new Uint8Array(checksums.slice().buffer);
    await this.#ask({ command: "mark-damaged", token: token ?? 0, offset, payload });
  }

  async dirtyRegions(): Promise<readonly number[]> {
    return decodeRegions((await this.#ask({ command: "dirty" })).payload);
  }

  async clean(regions: readonly number[]): Promise<void> {
    await this.#ask({ command: "clean", payload: encodeRegions(regions) });
  }

  get #hasCheckpoints(): boolean {
    return this.#hello.features?.includes(FEATURE_CHECKPOINTS) === true;
  }

  async takeCheckpoint(id: string): Promise<void> {
    if (!this.#hasCheckpoints) return;
    await this.#ask({ command: "checkpoint", payload: encodeBody({ id }) });
  }

  async checkpoints(): Promise<readonly string[]> {
    const response = await this.#ask({ command: "open", payload: encodeBody({ id: this.id }) });
    return answerOf<{ readonly checkpoints?: readonly string[] }>(response).checkpoints ?? [];
  }

  async changedSince(id: string): Promise<readonly number[] | undefined> {
    if (!this.#hasCheckpoints) return undefined;
    const payload = encodeBody({ id });
    const response = await unlessMissing(() => this.#ask({ command: "changed", payload }));
    return response && decodeRegions(response.payload);
  }

  async startFill(): Promise<FillToken> {
    return (await this.#ask({ command: "fill-start" })).result as FillToken;
  }

  async fill(token: FillToken, offset: number, payload: Uint8Array): Promise<void> {
    await this.#ask({ command: "fill", token, offset, payload });
  }

  async endFill(token: FillToken): Promise<void> {
    await this.#ask({ command: "fill-end", token });
  }
}

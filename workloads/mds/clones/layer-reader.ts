// Reads the layer of one stripe from any current copy. A complete layer never changes and is the
// same on all copies, so the reader needs no lease and may change copies between two requests.
import { errorMessage } from "#api/base/index.ts";
import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";
import type { ObjectId, TargetLayer, VolumeTarget } from "#workloads/core/rawstor/ost/index.ts";
import { CHECKSUM_BLOCK_BYTES } from "#workloads/core/rawstor/ost/index.ts";
import { RawstorError } from "#workloads/rawstor/index.ts";
import type { Connect } from "#workloads/rawstor/volume/ports.ts";

/** Where a layer is, and how to reach it. */
export interface LayerReaderOptions {
  readonly volume: ObjectId;
  readonly layer: string;
  /** The current copies. It is called for each request, so that the reader follows a drain. */
  readonly copies: () => readonly MapCopy[];
  readonly connect: Connect;
  /** A name that no other client of the volume has. */
  readonly client: string;
}

interface Session {
  readonly target: VolumeTarget;
  readonly layer: TargetLayer;
}

/**
 * Calls may run concurrently. Each tries every current copy once, and then rejects with the reasons
 * of all copies: RAWSTOR_DAMAGED if one has damage in the range, otherwise RAWSTOR_UNREACHABLE.
 */
export class LayerReader {
  readonly #options: LayerReaderOptions;
  /** Sessions by address. `#sessionAt` adds an entry, and `#drop` removes it after a failure. */
  readonly #sessions = new Map<string, Promise<Session>>();
  /** The target that answered last. It is asked first, so a dead target delays few requests. */
  #preferred: string | undefined;
  #isClosed = false;

  constructor(options: LayerReaderOptions) {
    this.#options = options;
  }

  /** Resolves if some current copy has the layer. */
  probe(): Promise<void> {
    return this.#onAnyCopy(() => Promise.resolve());
  }

  /** The checksum of each block of the range. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    return this.#onAnyCopy((layer) => layer.checksums(offset, lengthBytes));
  }

  /** Reads whole blocks. It succeeds if each block is intact on some copy. */
  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    try {
      return await this.#onAnyCopy((layer) => layer.read(offset, lengthBytes));
    } catch (cause: unknown) {
      if (!isDamage(cause) || lengthBytes <= CHECKSUM_BLOCK_BYTES) throw cause;
    }
    const halfBytes = Math.floor(lengthBytes / CHECKSUM_BLOCK_BYTES / 2) * CHECKSUM_BLOCK_BYTES;
    const data = new Uint8Array(lengthBytes);
    data.set(await this.read(offset, halfBytes));
    data.set(await this.read(offset + halfBytes, lengthBytes - halfBytes), halfBytes);
    return data;
  }

  close(): void {
    this.#isClosed = true;
    for (const [address, session] of this.#sessions) this.#drop(address, session);
  }

  async #onAnyCopy<T>(ask: (layer: TargetLayer) => Promise<T>): Promise<T> {
    const rankOf = ({ target }: MapCopy): number => Number(target !== this.#preferred);
    const copies = this.#options.copies().toSorted((a, b) => rankOf(a) - rankOf(b));
    const reasons: string[] = [];
    let hasDamage = false;
    for (const { target, address } of copies) {
      if (this.#isClosed) throw new RawstorError("RAWSTOR_CLOSED", "the snapshot is closed");
      const session = this.#sessionAt(address);
      try {
        const answer = await ask((await session).layer);
        this.#preferred = target;
        return answer;
      } catch (cause: unknown) {
        reasons.push(`${target}: ${errorMessage(cause)}`);
        if (isDamage(cause)) hasDamage = true;
        else this.#drop(address, session);
      }
    }
    throw new RawstorError(
      hasDamage ? "RAWSTOR_DAMAGED" : "RAWSTOR_UNREACHABLE",
      `no current copy serves the snapshot: ${reasons.join("; ") || "it has none"}`,
    );
  }

  #sessionAt(address: string): Promise<Session> {
    const session = this.#sessions.get(address) ?? this.#open(address);
    this.#sessions.set(address, session);
    return session;
  }

  async #open(address: string): Promise<Session> {
    const { volume, layer: name, connect, client } = this.#options;
    const target = await connect({ address, volume, client, epoch: 0 });
    try {
      const layer = await target.layers?.open(volume, name);
      if (layer?.state === "complete") return { target, layer };
      throw new RawstorError("RAWSTOR_NOT_FOUND", `it has no complete layer ${name}`);
    } catch (cause: unknown) {
      target.close();
      throw cause;
    }
  }

  #drop(address: string, session: Promise<Session>): void {
    if (this.#sessions.get(address) !== session) return;
    this.#sessions.delete(address);
    session.then(
      ({ target }) => target.close(),
      // A session that did not open has no connection, and its callers report the failure.
      () => undefined,
    );
  }
}

function isDamage(cause: unknown): boolean {
  return cause instanceof RawstorError && cause.code === "RAWSTOR_DAMAGED";
}

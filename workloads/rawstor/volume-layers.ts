// The layers of a copy, over TCP. Contract: workloads/core/rawstor/ost/volumes/layer-port.ts.
import {
  decodeRegions,
  encodeBody,
  FEATURE_DATA_REGIONS,
  GRAIN_BYTES,
  type ByteRange,
  type DataRegions,
  type LayerInfo,
  type NewLayer,
  type ObjectId,
  type TargetHello,
  type TargetLayer,
  type TargetLayers,
} from "#workloads/core/rawstor/ost/index.ts";

import { answerOf, unlessMissing, type Ask } from "./volume-connection.ts";

type Opened = Pick<TargetLayer, "name" | "sequence" | "sizeBytes" | "state">;

/** The layer commands of one connection. */
export class RemoteLayers implements TargetLayers {
  readonly #ask: Ask;
  readonly #hello: TargetHello;

  constructor(ask: Ask, hello: TargetHello) {
    this.#hello = hello;
    this.#ask = ask;
  }

  async list(id: ObjectId): Promise<readonly LayerInfo[]> {
    const response = await this.#ask({ command: "layer-list", payload: encodeBody({ id }) });
    return answerOf<{ readonly layers: readonly LayerInfo[] }>(response).layers;
  }

  async create(id: ObjectId, layer: NewLayer): Promise<void> {
    const { name, sequence, sizeBytes, state, expectedBytes } = layer;
    const payload = encodeBody({ id, name, sequence, sizeBytes, state, expectedBytes });
    await this.#ask({ command: "layer-create", payload });
  }

  async delete(id: ObjectId, name: string): Promise<void> {
    await this.#ask({ command: "layer-delete", payload: encodeBody({ id, name }) });
  }

  open(id: ObjectId, name: string): Promise<TargetLayer | undefined> {
    return unlessMissing(async () => {
      const response = await this.#ask({
        command: "layer-open",
        payload: encodeBody({ id, name }),
      });
      const ask: Ask = (call) => this.#ask({ ...call, object: response.result });
      return new RemoteLayer(answerOf<Opened>(response), ask, this.#hello);
    });
  }
}

class RemoteLayer implements TargetLayer {
  readonly name: string;
  readonly sequence: number;
  readonly sizeBytes: number;
  readonly state: Opened["state"];
  readonly #ask: Ask;
  readonly #hello: TargetHello;

  constructor(opened: Opened, ask: Ask, hello: TargetHello) {
    this.#hello = hello;
    this.name = opened.name;
    this.sequence = opened.sequence;
    this.sizeBytes = opened.sizeBytes;
    this.state = opened.state;
    this.#ask = ask;
  }

  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return (await this.#ask({ command: "layer-read", offset, lengthBytes })).payload;
  }

  async checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    const { payload } = await this.#ask({ command: "layer-checksums", offset, lengthBytes });
    return new BigUint64Array(new Uint8Array(payload).buffer);
  }

  async heldRanges(
    offset: number,
    lengthBytes: number,
    base?: string,
  ): Promise<readonly ByteRange[]> {
    const payload = encodeBody({ base });
    const response = await this.#ask({ command: "layer-held", offset, lengthBytes, payload });
    const ranges: { offset: number; lengthBytes: number }[] = [];
    for (const grain of decodeRegions(response.payload)) {
      const at = offset + grain * GRAIN_BYTES;
      const last = ranges.at(-1);
      if (last !== undefined && last.offset + last.lengthBytes === at)
        last.lengthBytes += GRAIN_BYTES;
      else ranges.push({ offset: at, lengthBytes: GRAIN_BYTES });
    }
    return ranges;
  }

  async heldRegions(first: number, base?: string): Promise<DataRegions | undefined> {
    if (this.#hello.features?.includes(FEATURE_DATA_REGIONS) !== true) return undefined;
    const payload = encodeBody({ base });
    return answerOf<DataRegions>(
      await this.#ask({ command: "layer-regions", offset: first, payload }),
    );
  }

  async fill(offset: number, payload: Uint8Array): Promise<void> {
    await this.#ask({ command: "layer-fill", offset, payload });
  }

  async markDamaged(offset: number, checksums: BigUint64Array): Promise<void> {
    const payload = new Uint8Array(checksums.slice().buffer);
    await this.#ask({ command: "layer-mark-damaged", offset, payload });
  }

  async complete(): Promise<void> {
    await this.#ask({ command: "layer-complete" });
  }

  async damagedBlocks(first: number): Promise<readonly number[]> {
    const response = await this.#ask({ command: "layer-damaged", offset: first });
    return answerOf<{ readonly damaged: readonly number[] }>(response).damaged;
  }

  async repair(offset: number, payload: Uint8Array): Promise<void> {
    await this.#ask({ command: "layer-repair", offset, payload });
  }
}

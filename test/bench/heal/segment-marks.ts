// Writes one chunk to each immutable volume and reads it back, with the client of an S3 gateway.
import { assert } from "#api/base/index.ts";
import type { RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { isSealed } from "#api/workload/rawstor/volume/immutable-volume.ts";
import type { StoredChunk } from "#workloads/rawstor/immutable/chunk-codec.ts";
import { ImmutableClient } from "#workloads/rawstor/index.ts";

/** The chunks of all segments of one run. */
export class SegmentMarks {
  readonly #client: ImmutableClient;
  readonly #places = new Map<string, StoredChunk>();

  private constructor(client: ImmutableClient) {
    this.#client = client;
  }

  static async open(address: string): Promise<SegmentMarks> {
    return new SegmentMarks(await ImmutableClient.open({ mds: { address }, node: "client" }));
  }

  /** Appends the mark and seals the volume. */
  async write({ metadata: { name = "" } }: RawstorMap, mark: Buffer): Promise<void> {
    const appender = await this.#client.openAppender(name);
    this.#places.set(name, await appender.append(mark));
    await appender.close();
  }

  /** Throws unless the volume is sealed and a reader gets the mark. */
  async check({ metadata: { name = "" }, spec }: RawstorMap, mark: Buffer): Promise<void> {
    const place = this.#places.get(name);
    assert(place !== undefined && isSealed(spec), `segment ${name} is written and sealed`);
    assert(mark.equals(await this.#client.read(name, place)), `segment ${name} has its chunk`);
  }

  close(): void {
    this.#client.close();
  }
}

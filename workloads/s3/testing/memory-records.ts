import { SegmentError, type SegmentRef } from "../segments/port.ts";
import type { RecordSegments, RecordWriter } from "../segments/record-port.ts";
import { MemorySegments, type MemoryVolume } from "./memory-segments.ts";

/** The room that any record takes, so that a test decides how many fill a volume. */
export const RECORD_BYTES = 64;

/** Segments in memory, with volumes of records. */
export class MemoryRecordSegments extends MemorySegments implements RecordSegments {
  async createRecords(name: string, sizeBytes: number): Promise<RecordWriter> {
    const { id } = await this.create(name, sizeBytes);
    const records: Uint8Array[] = [];
    const volume = Object.assign(this.#volume({ name, id }), { records, keyCheck: this.keyCheck });
    let hasEnded = false;
    const writer = {
      id,
      sizeBytes,
      usedBytes: 0,
      roomFor: (): boolean => !hasEnded && writer.usedBytes + RECORD_BYTES <= sizeBytes,
      append: async (record: Uint8Array): Promise<void> => {
        if (!writer.roomFor()) throw new SegmentError("FULL", `${name} takes no further record`);
        writer.usedBytes += RECORD_BYTES;
        const appending = this.gate({ kind: "append", name }, () => {
          if (volume.sealed) throw new SegmentError("SEALED", `${name} is sealed`);
          records.push(new Uint8Array(record));
        });
        await appending.catch((cause: unknown) => {
          hasEnded = true;
          throw cause;
        });
      },
      close: (): Promise<void> => {
        hasEnded = true;
        return Promise.resolve();
      },
    };
    return writer;
  }

  readKeyCheck(volume: SegmentRef): Promise<string | undefined> {
    return this.gate({ kind: "read", name: volume.name }, () => this.#volume(volume).keyCheck);
  }

  async *readRecords(volume: SegmentRef): AsyncGenerator<Uint8Array> {
    const { name } = volume;
    const read = (): (Uint8Array | undefined)[] => [...(this.#volume(volume).records ?? [])];
    for (const record of await this.gate({ kind: "read", name }, read)) {
      if (record === undefined) throw new SegmentError("DAMAGED", `${name} has a damaged record`);
      yield record;
    }
  }

  #volume({ name, id }: SegmentRef): MemoryVolume {
    const volume = this.disks.volumes.get(name);
    if (volume?.id === id) return volume;
    throw new SegmentError("NOT_FOUND", `volume ${name} does not exist`);
  }
}

// A block device in memory that records its calls.
import type { BlockDevice } from "#workloads/rawstor/index.ts";

/** A block device in memory, which initially holds zeros. */
export class MemoryDevice implements BlockDevice {
  bytes: Buffer;
  readonly calls: string[] = [];
  /** Every write waits for this promise. */
  gate: Promise<void> = Promise.resolve();

  constructor(sizeBytes: number) {
    this.bytes = Buffer.alloc(sizeBytes);
  }

  /** Enlarges the device, as the owner of a volume does. */
  resize(sizeBytes: number): void {
    this.bytes = Buffer.concat([this.bytes], sizeBytes);
  }

  get sizeBytes(): number {
    return this.bytes.length;
  }

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return Promise.resolve(Buffer.from(this.bytes.subarray(offset, offset + lengthBytes)));
  }

  async write(offset: number, data: Uint8Array): Promise<void> {
    this.calls.push(`write ${String(data.byteLength)}`);
    await this.gate;
    this.bytes.set(data, offset);
  }

  flush(): Promise<void> {
    this.calls.push("flush");
    return Promise.resolve();
  }

  discard(offset: number, lengthBytes: number): Promise<void> {
    this.calls.push(`discard ${String(offset)} ${String(lengthBytes)}`);
    this.bytes.fill(0, offset, offset + lengthBytes);
    return Promise.resolve();
  }

  resized(): Promise<number> {
    return Promise.resolve(this.bytes.length);
  }

  close(): Promise<void> {
    this.calls.push("close");
    return Promise.resolve();
  }
}

import type { DeviceHealth, RemoteDevice } from "#workloads/rawstor/index.ts";

/** A volume in memory that records its changes, for tests of the layers above a volume. */
export class MemoryVolume implements RemoteDevice {
  readonly bytes: Buffer;
  readonly calls: string[] = [];
  health: DeviceHealth = { kind: "serving" };
  /** A read awaits this after it has taken its bytes, and a change before it takes effect. */
  gate: () => Promise<unknown> = () => Promise.resolve();

  constructor(sizeBytes: number) {
    this.bytes = Buffer.alloc(sizeBytes);
  }

  get sizeBytes(): number {
    return this.bytes.length;
  }

  async read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    const data = Buffer.from(this.bytes.subarray(offset, offset + lengthBytes));
    await this.gate();
    return data;
  }

  async write(offset: number, data: Uint8Array, options?: { sync?: boolean }): Promise<void> {
    this.calls.push(`write ${offset} ${data.byteLength}${options?.sync === true ? " sync" : ""}`);
    await this.gate();
    this.bytes.set(data, offset);
  }

  async discard(offset: number, lengthBytes: number): Promise<void> {
    this.calls.push(`discard ${offset} ${lengthBytes}`);
    await this.gate();
    this.bytes.fill(0, offset, offset + lengthBytes);
  }

  flush(): Promise<void> {
    this.calls.push("flush");
    return Promise.resolve();
  }

  resized(): Promise<number> {
    return Promise.resolve(this.sizeBytes);
  }

  abort(): void {
    this.calls.push("abort");
  }

  close(): Promise<void> {
    this.calls.push("close");
    return Promise.resolve();
  }
}

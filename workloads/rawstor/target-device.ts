// One object of one target as a block device, through the published protocol. Every write is synced
// before it returns: the protocol cannot tell whether a target that was restarted has lost unsynced
// writes, so a flush after a restart could give no guarantee.
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";

import type { DeviceHealth, RemoteDevice } from "./block-device.ts";
import { OstClient, type OstClientOptions } from "./client.ts";
import { RawstorError } from "./errors.ts";
import type { RemoteObject } from "./object.ts";
import { RunningCalls } from "./running-calls.ts";
import { systemTime } from "./system-time.ts";

/**
 * Opens the object. A call ends after the attempts and timeouts of `options` at the latest;
 * `requestAttempts`, which may be Infinity, replaces the attempts once the object is open. Throws
 * {@link RawstorError}, RAWSTOR_NOT_FOUND if there is no such object.
 */
export async function openTargetDevice(
  options: OstClientOptions & { readonly id: ObjectId; readonly requestAttempts?: number },
): Promise<RemoteDevice> {
  const client = new OstClient(options);
  try {
    const sizeBytes = await client.spec(options.id);
    const object = sizeBytes === undefined ? undefined : await client.open(options.id);
    if (sizeBytes !== undefined && object !== undefined) {
      if (options.requestAttempts !== undefined) object.setAttempts(options.requestAttempts);
      return new TargetDevice(client, object, sizeBytes);
    }
  } catch (cause: unknown) {
    client.close();
    throw cause;
  }
  client.close();
  throw new RawstorError("RAWSTOR_NOT_FOUND", `the target has no object ${options.id}`);
}

class TargetDevice implements RemoteDevice {
  readonly #client: OstClient;
  readonly #object: RemoteObject;
  readonly #calls = new RunningCalls(systemTime);
  #sizeBytes: number;

  constructor(client: OstClient, object: RemoteObject, sizeBytes: number) {
    this.#client = client;
    this.#object = object;
    this.#sizeBytes = sizeBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  get health(): DeviceHealth {
    const forMs = this.#calls.waitingForMs;
    if (forMs === undefined) return { kind: "serving" };
    return { kind: "waiting", forMs, reason: "the target does not answer" };
  }

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return this.#run(offset, lengthBytes, async () => {
      const bytes = await this.#object.read(offset, lengthBytes);
      if (bytes.byteLength === lengthBytes) return bytes;
      const message = `read ${String(bytes.byteLength)} of ${String(lengthBytes)} bytes`;
      throw new RawstorError("RAWSTOR_PROTOCOL", message);
    });
  }

  write(offset: number, data: Uint8Array): Promise<void> {
    return this.#run(offset, data.byteLength, () =>
      this.#object.write(offset, data, { sync: true }),
    );
  }

  flush(): Promise<void> {
    return this.#run(0, 0, () => this.#object.flush());
  }

  discard(offset: number, lengthBytes: number): Promise<void> {
    return this.#run(offset, lengthBytes, () =>
      this.#object.discard(offset, lengthBytes, { sync: true }),
    );
  }

  resized(): Promise<number> {
    return this.#run(0, 0, async () => {
      this.#sizeBytes = Math.max(this.#sizeBytes, (await this.#client.spec(this.#object.id)) ?? 0);
      return this.#sizeBytes;
    });
  }

  abort(): void {
    this.#calls.isClosed = true;
    this.#object.close();
    this.#client.close();
  }

  async close(): Promise<void> {
    await this.#calls.close(() => this.abort());
    this.abort();
  }

  #run<T>(offset: number, lengthBytes: number, call: () => Promise<T>): Promise<T> {
    return this.#calls.run({ offset, lengthBytes, sizeBytes: this.#sizeBytes }, call);
  }
}

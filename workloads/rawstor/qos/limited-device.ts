// A device that delays requests to keep the limits of a volume's `qos`, in the order of their
// arrival. A read, write or discard is one operation, and only reads and writes count as bytes.
// Flushes are free, and rebuilds run below this device.
import type { MapQos } from "#api/rawstor/v1alpha1/index.ts";
import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";

import type { DeviceHealth, RemoteDevice } from "../block-device.ts";
import { NO_DATA, SubmittedBlocks, submitTo } from "../block-request.ts";
import { RawstorError } from "../errors.ts";
import type { VolumeTime } from "../volume/ports.ts";
import { TokenBucket } from "./token-bucket.ts";

/** Waiting requests notice a changed limit within this time. */
const RECHECK_MS = 100;
/** Further requests are refused. The CSI driver and the NBD export send at most 64 at a time. */
export const WAITING_MAX = 4096;

/** Applies the limits that `limits` returns at each moment. Closing it closes `device`. */
export class LimitedDevice extends SubmittedBlocks implements RemoteDevice {
  readonly #device: RemoteDevice;
  readonly #limits: () => MapQos | undefined;
  readonly #time: VolumeTime;
  readonly #operations = new TokenBucket();
  readonly #bytes = new TokenBucket();
  /** The waiting requests, oldest first. A timer for `#drain` runs whenever there are any. */
  readonly #waiting: BlockRequest[] = [];
  /**
   * Whether `close` or `abort` was called. The device below then answers or refuses all requests.
   */
  #isEnding = false;
  /** The calls of `suspendLimits` that have not been ended. */
  #suspensions = 0;

  constructor(device: RemoteDevice, limits: () => MapQos | undefined, time: VolumeTime) {
    super();
    this.#device = device;
    this.#limits = () => (this.#suspensions > 0 ? undefined : limits());
    this.#time = time;
  }

  get sizeBytes(): number {
    return this.#device.sizeBytes;
  }

  get health(): DeviceHealth {
    return this.#device.health;
  }

  submit(request: BlockRequest): void {
    const waiting = this.#waiting.length;
    if (request.kind === "flush" || (waiting === 0 && this.#admitsFirst(request))) {
      submitTo(this.#device, request);
    } else if (waiting < WAITING_MAX) {
      this.#waiting.push(request);
    } else {
      const message = `${String(waiting)} requests already wait for the limits in spec.qos`;
      request.complete(new RawstorError("RAWSTOR_BUSY", message), NO_DATA);
    }
  }

  resized(): Promise<number> {
    return this.#device.resized();
  }

  /** Lets all requests pass, also those that wait, until the returned function is called once. */
  suspendLimits(): () => void {
    this.#suspensions += 1;
    return () => void (this.#suspensions -= 1);
  }

  abort(): void {
    this.#device.abort();
    this.#startAll();
  }

  close(): Promise<void> {
    this.#startAll();
    return this.#device.close();
  }

  /** Whether a request may pass while none waits. If not, this starts the timer for `#drain`. */
  #admitsFirst(request: BlockRequest): boolean {
    if (this.#isEnding || this.#limits() === undefined) return true;
    const waitMs = this.#tryTake(request);
    if (waitMs > 0) this.#drainAfter(waitMs);
    return waitMs === 0;
  }

  /** Takes the tokens of a request and returns 0, or returns how long it must wait. */
  #tryTake({ kind, lengthBytes }: BlockRequest): number {
    const { iops, bytesPerSecond } = this.#limits() ?? {};
    const nowMs = this.#time.nowMs();
    const waitMs = Math.max(
      this.#operations.waitMs(iops, nowMs),
      this.#bytes.waitMs(bytesPerSecond, nowMs),
    );
    if (waitMs > 0) return waitMs;
    this.#operations.take(1);
    this.#bytes.take(kind === "discard" ? 0 : lengthBytes);
    return 0;
  }

  #drainAfter(waitMs: number): void {
    this.#time.schedule(Math.min(RECHECK_MS, Math.ceil(waitMs)), () => this.#drain());
  }

  #drain(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const waitMs = this.#tryTake(next);
      if (waitMs > 0) {
        this.#drainAfter(waitMs);
        return;
      }
      this.#waiting.shift();
      submitTo(this.#device, next);
    }
  }

  #startAll(): void {
    this.#isEnding = true;
    for (const request of this.#waiting.splice(0)) submitTo(this.#device, request);
  }
}

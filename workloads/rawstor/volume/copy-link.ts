// One copy of the volume, on one target: keeps a connection with the present epoch installed, makes
// it again when it breaks, and repeats what was asked as long as no write can have been lost.
import { backoffMs, PlatformError } from "#api/base/index.ts";
import type { CopyFailure } from "#workloads/core/rawstor/volume/index.ts";
import type {
  Incarnation,
  ObjectId,
  TargetObject,
  VolumeMapDocument,
  VolumeRecord,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";

import { RawstorError } from "../errors.ts";
import type { Connect, VolumeTime } from "./ports.ts";
import { pause } from "./ports.ts";

/** A copy did not do its part, and asking again does not help now. */
export class CopyError extends PlatformError {
  override readonly name = "CopyError";
  override readonly code = "COPY_FAILED";
  /** `fenced`: another client has the volume. */
  readonly failure: CopyFailure | "fenced";
  readonly target: string;
  /** The target has no object of the volume. */
  readonly isMissing: boolean;

  constructor(
    failure: CopyFailure | "fenced",
    target: string,
    message: string,
    options: { readonly isMissing?: boolean; readonly cause?: unknown } = {},
  ) {
    super(`${target}: ${message}`, options);
    this.failure = failure;
    this.target = target;
    this.isMissing = options.isMissing ?? false;
  }
}

/** Where a copy is, and how patient to be. */
export interface CopyLinkOptions {
  readonly target: string;
  readonly address: string;
  readonly volume: ObjectId;
  readonly client: string;
  readonly connect: Connect;
  readonly time: VolumeTime;
  /** How long a target that does not answer is asked again. */
  readonly retryForMs: number;
}

const BACKOFF = { baseMs: 20, maxMs: 500 };
/** A target that announced its stop gets this long to show that it is back. */
const STOPPED_CONNECT_MS = 400;
const LOST = "restarted, and may have lost writes";

/** The connection to one copy, and what is known about writes that the copy may have lost. */
export class CopyLink {
  readonly target: string;
  /** What the target knew of the volume when it was first reached; undefined: nothing. */
  before: VolumeRecord | undefined;
  incarnation: Incarnation | undefined;
  /** The incarnation of the target when the copy last had every answered write. */
  whole: Incarnation | undefined;
  /** Writes that had been answered may be gone; cleared by the caller that deals with it. */
  hasLost = false;
  readonly #options: CopyLinkOptions;
  #address: string;
  #connection: VolumeTarget | undefined;
  /** The newest connection, also after it broke. */
  #latest: VolumeTarget | undefined;
  #isNeeded = false;
  #isLeaving = false;
  #connecting: Promise<VolumeTarget> | undefined;
  #object: TargetObject | undefined;
  #opening: Promise<TargetObject> | undefined;
  #epoch = 0;
  #map: VolumeMapDocument | undefined;
  #installedEpoch = -1;
  /** Its map was sent: the target refuses another one of the same epoch. */
  #toldEpoch = -1;
  /**
   * Counts changes that were answered without sync; those up to `#flushedCount` are durable. -1:
   * changes of the client before may not be.
   */
  #changeCount = 0;
  #flushedCount = -1;
  #isClosed = false;

  constructor(options: CopyLinkOptions) {
    this.target = options.target;
    this.#options = options;
    this.#address = options.address;
  }

  /** The next connection goes to this address; false if that is no change. */
  moveTo(address: string): boolean {
    const isOther = address !== this.#address;
    this.#address = address;
    return isOther;
  }

  /** Whether the copy has every write that was answered, as far as this client knows. */
  get isWhole(): boolean {
    return !this.hasLost && isSame(this.whole, this.incarnation);
  }

  /** The copy counts as it is now. */
  settle(): void {
    this.hasLost = false;
    this.whole = this.incarnation;
  }

  /** Until the next flush, a restart of the target counts as a loss whatever was written. */
  distrust(): void {
    this.hasLost = false;
    this.#flushedCount = -1;
  }

  /** The volume cannot go on without this copy: it is retried even if its target has stopped. */
  waitForReturn(): void {
    this.#isNeeded = true;
  }

  /**
   * The map is about to leave this copy out. mds releases a retired copy under a higher epoch, so
   * until this client's next epoch a refusal by the target does not prove another client.
   */
  expectRelease(): void {
    this.#isLeaving = true;
  }

  /** From now on everything is asked under this epoch; older ones are fenced off. */
  want(epoch: number, map: VolumeMapDocument): void {
    if (epoch === this.#toldEpoch) return;
    if (epoch > this.#epoch) this.#isLeaving = false;
    this.#epoch = epoch;
    this.#map = map;
  }

  /** Reaches the target and learns its identity, without installing anything. */
  async greet(): Promise<void> {
    await this.#repeat(() => this.#connected());
  }

  /** The epoch is installed when it resolves. */
  async install(): Promise<void> {
    await this.#repeat(async () => {
      await this.#installed();
    });
  }

  /** Asks the copy. Throws {@link CopyError} once that is of no more use. */
  async run<T>(use: (object: TargetObject) => Promise<T>): Promise<T> {
    return this.#repeat(async () => use(await this.#ready()));
  }

  /**
   * Data of the copy. Fails while answered writes may be missing: requests that waited for the new
   * connection would find it well.
   */
  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return this.#whole(() => this.run((object) => object.read(offset, lengthBytes)));
  }

  /** Checksums of the copy, under the same condition as {@link read}. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    return this.#whole(() => this.run((object) => object.checksums(offset, lengthBytes)));
  }

  /** Asks the target itself, with the epoch installed. */
  async runOnTarget<T>(use: (target: VolumeTarget) => Promise<T>): Promise<T> {
    return this.#repeat(async () => use(await this.#installed()));
  }

  /** A change whose answer does not say that it is durable. */
  async change(use: (object: TargetObject) => Promise<void>): Promise<void> {
    await this.run(use);
    // Not earlier: a flush that overtook it does not cover it.
    this.#changeCount += 1;
  }

  /** Makes everything durable that was answered before the call. Fails as {@link read} does. */
  async flush(): Promise<void> {
    await this.#whole(() => this.sync());
  }

  /** Makes durable what the copy has now, even if it has lost writes. */
  async sync(): Promise<void> {
    const upTo = this.#changeCount;
    await this.run((object) => object.flush());
    this.#flushedCount = Math.max(this.#flushedCount, upTo);
  }

  /** The object has changed: it is opened again. */
  reopen(): void {
    this.#object = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  async #whole<T>(ask: () => Promise<T>): Promise<T> {
    try {
      const found = await ask();
      if (this.hasLost) throw new CopyError("gone", this.target, LOST);
      return found;
    } catch (cause: unknown) {
      // These failures come without delay, and the last copy is asked again at once.
      const isPrompt = this.hasLost || (cause instanceof CopyError && cause.isMissing);
      if (isPrompt) await pause(this.#options.time, BACKOFF.baseMs);
      throw cause;
    }
  }

  /** The target has announced its stop, so retries would only delay leaving the copy out. */
  get #hasStopped(): boolean {
    return this.#latest?.stop !== undefined && !this.#isNeeded;
  }

  async #repeat<T>(run: () => Promise<T>): Promise<T> {
    const { time, retryForMs, target } = this.#options;
    const untilMs = time.nowMs() + retryForMs;
    for (let attempt = 0; ; attempt += 1) {
      if (this.#isClosed) throw new CopyError("gone", target, "the volume is closed");
      try {
        return await run();
      } catch (cause: unknown) {
        const failure = this.#judge(cause);
        if (failure !== undefined) throw failure;
        if (this.#hasStopped || time.nowMs() >= untilMs) {
          const why = cause instanceof Error ? cause.message : String(cause);
          throw new CopyError("gone", target, why, { cause });
        }
      }
      await pause(time, backoffMs(BACKOFF, attempt));
    }
  }

  /** Undefined: it may be asked again. */
  #judge(cause: unknown): CopyError | undefined {
    if (cause instanceof CopyError) return cause;
    if (!(cause instanceof RawstorError)) throw cause;
    const { target } = this;
    const { message } = cause;
    switch (cause.code) {
      case "RAWSTOR_FENCED":
        // Our own next epoch overtook the request.
        if ((cause.epoch ?? 0) <= this.#epoch) return undefined;
        return new CopyError(this.#isLeaving ? "gone" : "fenced", target, message, { cause });
      case "RAWSTOR_NO_SPACE":
        return new CopyError("full", target, message, { cause });
      case "RAWSTOR_DAMAGED":
        return new CopyError("damaged", target, message, { cause });
      case "RAWSTOR_UNREACHABLE":
      case "RAWSTOR_TIMEOUT":
      case "RAWSTOR_BUSY":
      case "RAWSTOR_PROTOCOL":
      case "RAWSTOR_CLOSED": // By `#drop`, for another request; the copy is well.
        this.#drop();
        return undefined;
      default:
        return new CopyError("broken", target, message, { cause });
    }
  }

  #drop(): void {
    this.#connection?.close();
    this.#connection = undefined;
    this.#object = undefined;
    this.#installedEpoch = -1;
  }

  #ready(): Promise<TargetObject> {
    const isOpen = this.#connection?.broken === false && this.#installedEpoch === this.#epoch;
    if (this.#object !== undefined && isOpen) return Promise.resolve(this.#object);
    this.#opening ??= this.#open().finally(() => (this.#opening = undefined));
    return this.#opening;
  }

  async #open(): Promise<TargetObject> {
    const connection = await this.#installed();
    const object = this.#object ?? (await connection.open(this.#options.volume));
    if (object === undefined) {
      const message = "the target has no object of the volume";
      throw new CopyError("gone", this.target, message, { isMissing: true });
    }
    this.#object = object;
    return object;
  }

  async #installed(): Promise<VolumeTarget> {
    const connection = await this.#connected();
    const epoch = this.#epoch;
    if (this.#installedEpoch !== epoch && this.#map !== undefined) {
      this.#toldEpoch = epoch;
      await connection.install(epoch, this.#map);
      this.#installedEpoch = epoch;
    }
    return connection;
  }

  /** One attempt at a time: a second connection would end the first with all that runs on it. */
  #connected(): Promise<VolumeTarget> {
    const known = this.#connection;
    if (known?.broken === false) return Promise.resolve(known);
    this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    if (!this.#hasStopped) return this.#connecting;
    // The address of a deleted pod may drop packets instead of refusing them.
    const late = pause(this.#options.time, STOPPED_CONNECT_MS).then((): never => {
      throw new RawstorError("RAWSTOR_UNREACHABLE", "the target has stopped");
    });
    return Promise.race([this.#connecting, late]);
  }

  async #connect(): Promise<VolumeTarget> {
    this.#drop();
    const { connect, volume, client } = this.#options;
    const address = this.#address;
    const connection = await connect({ address, volume, client, epoch: this.#epoch });
    if (this.#isClosed) {
      connection.close();
      throw new RawstorError("RAWSTOR_UNREACHABLE", "the volume is closed");
    }
    const { incarnation } = connection.hello;
    if (this.incarnation === undefined) this.before = await connection.record();
    const isOther = this.incarnation !== undefined && !isSame(incarnation, this.incarnation);
    const { isWhole } = this;
    this.incarnation = incarnation;
    if (this.#latest?.stop === "flushed") this.#flushedCount = this.#changeCount;
    this.#connection = connection;
    this.#latest = connection;
    this.#isNeeded = false;
    if (isOther && this.#changeCount > this.#flushedCount) {
      this.#flushedCount = this.#changeCount;
      this.hasLost = true;
      throw new CopyError("gone", this.target, LOST);
    }
    if (isOther && isWhole) this.whole = incarnation;
    this.whole ??= incarnation;
    return connection;
  }
}

/** Whether both are known and no answered write was lost between them. */
export function isSame(one: Incarnation | undefined, other: Incarnation | undefined): boolean {
  return one !== undefined && one.boot === other?.boot && one.failedSyncs === other.failedSyncs;
}

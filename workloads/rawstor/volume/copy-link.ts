// The client's connection to one replica of a volume. It reconnects and retries after network
// errors, installs the client's epoch before any I/O, and detects when the target may have lost
// acknowledged writes. A target reports an incarnation, which changes when its machine reboots or a
// sync of its disk fails; unflushed writes survive only within one incarnation.
import { backoffMs, PlatformError } from "#api/base/index.ts";
import type { CopyFailure } from "#workloads/core/rawstor/volume/index.ts";
import type {
  BlockRequest,
  Incarnation,
  ObjectId,
  TargetObject,
  VolumeMapDocument,
  VolumeRecord,
  VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";

import { completeWith, FLUSH, NO_DATA, perform } from "../block-request.ts";
import { RawstorError } from "../errors.ts";
import { CopyAttempt, type OnAttempt } from "./copy-attempt.ts";
import { pause, type Connect, type VolumeTime } from "./ports.ts";

/** A replica failed a request, and retries are either exhausted or pointless. */
export class CopyError extends PlatformError {
  override readonly name = "CopyError";
  override readonly code = "COPY_FAILED";
  /** The kind of failure. `fenced` means that another client has installed a newer epoch. */
  readonly failure: CopyFailure | "fenced";
  readonly target: string;
  /** True if the target answered but has no object of the volume, as after a disk replacement. */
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

/** The address of one replica and the settings for connecting to it. */
export interface CopyLinkOptions {
  readonly target: string;
  readonly address: string;
  readonly volume: ObjectId;
  readonly client: string;
  readonly connect: Connect;
  readonly time: VolumeTime;
  /** How long a request to an unreachable target is retried before it fails. */
  readonly retryForMs: number;
}

const BACKOFF = { baseMs: 20, maxMs: 500 };
/** The connect timeout for a target that has announced its shutdown. */
const STOPPED_CONNECT_MS = 400;
const LOST_WRITES_MESSAGE = "restarted, and may have lost writes";

/**
 * The connection to one replica. It also tracks whether the replica has all acknowledged writes:
 * - Complete (`isComplete`): the replica has all of them, as far as this client knows.
 * - Unverified (neither flag): the target's incarnation changed before this client connected, or it
 *   has not answered yet. The takeover checks or resyncs the replica, then calls `markComplete`.
 * - Lost writes (`hasLostWrites`): the incarnation changed while this client had unflushed writes
 *   on the replica. Reads and flushes fail until the owner of the link has handled the loss.
 */
export class CopyLink {
  readonly target: string;
  /**
   * The epoch and map that the target held when this client first connected. Undefined before that,
   * and if the target did not know the volume.
   */
  initialRecord: VolumeRecord | undefined;
  /**
   * The incarnation that the target reported on the newest connection; undefined before the first.
   */
  incarnation: Incarnation | undefined;
  /**
   * The target's last incarnation in which the replica had all acknowledged writes. The takeover
   * loads it from the targets' records; without a record it is the first incarnation seen. It
   * advances in `markComplete`, and on a reconnect if all writes had been flushed.
   */
  completeIncarnation: Incarnation | undefined;
  /**
   * True if the replica may have lost acknowledged writes. Set when a reconnect finds a new
   * incarnation while writes were unflushed. Reset by `markComplete` and `assumeUnflushed`.
   */
  hasLostWrites = false;
  readonly #options: CopyLinkOptions;
  #address: string;
  #connection: VolumeTarget | undefined;
  /** The newest connection, kept after it breaks so that its shutdown notice can still be read. */
  #lastConnection: VolumeTarget | undefined;
  /**
   * True while the volume cannot continue without this replica, so that it is retried even after a
   * shutdown notice. Set by `markRequired`; reset by the next successful connect.
   */
  #isRequired = false;
  /**
   * True while a newer epoch on the target may come from mds deleting this replica, rather than
   * from another client. Set by `expectRelease`; reset when `setEpoch` raises the epoch.
   */
  #isReleaseExpected = false;
  #connecting: Promise<VolumeTarget> | undefined;
  #object: TargetObject | undefined;
  #opening: Promise<TargetObject> | undefined;
  /** The epoch that requests must carry. `setEpoch` sets it together with `#map`. */
  #epoch = 0;
  #map: VolumeMapDocument | undefined;
  /** The epoch that was installed over the present connection; -1 after a disconnect. */
  #installedEpoch = -1;
  /**
   * The last epoch whose map was sent to the target. `setEpoch` does not replace that map, because
   * a target refuses a different map for an epoch that it has installed.
   */
  #sentEpoch = -1;
  /** The number of writes and discards that the replica has completed without a sync. */
  #changeCount = 0;
  /**
   * The value of `#changeCount` that the last flush covered. While it is lower than `#changeCount`,
   * a new incarnation means lost writes. It starts at -1 because the previous client may have left
   * unflushed writes.
   */
  #flushedCount = -1;
  #isClosed = false;

  constructor(options: CopyLinkOptions) {
    this.target = options.target;
    this.#options = options;
    this.#address = options.address;
  }

  /** Sets the target's address for future connections. Returns whether the address changed. */
  setAddress(address: string): boolean {
    const isChanged = address !== this.#address;
    this.#address = address;
    return isChanged;
  }

  /** Whether the replica has every acknowledged write, as far as this client knows. */
  get isComplete(): boolean {
    return !this.hasLostWrites && isSameIncarnation(this.completeIncarnation, this.incarnation);
  }

  /** Accepts the replica's present data as complete, after a resync or once a loss is reported. */
  markComplete(): void {
    this.hasLostWrites = false;
    this.completeIncarnation = this.incarnation;
  }

  /**
   * Prepares the replica for a resync: clears a detected loss of writes, and treats any restart of
   * the target before the next flush as a new loss.
   */
  assumeUnflushed(): void {
    this.hasLostWrites = false;
    this.#flushedCount = -1;
  }

  /** Keeps retrying this replica even if its target has announced a shutdown. */
  markRequired(): void {
    this.#isRequired = true;
  }

  /**
   * Notes that this replica is about to be left out of the volume map. mds deletes a retired
   * replica under a higher epoch, so until this client's next epoch a fencing error from this
   * target counts as a failed replica, not as a takeover by another client.
   */
  expectRelease(): void {
    this.#isReleaseExpected = true;
  }

  /** Sets the epoch and map that are installed on the target before the next request. */
  setEpoch(epoch: number, map: VolumeMapDocument): void {
    if (epoch === this.#sentEpoch) return;
    if (epoch > this.#epoch) this.#isReleaseExpected = false;
    this.#epoch = epoch;
    this.#map = map;
  }

  /** Connects to the target and loads its incarnation and record, without installing an epoch. */
  async handshake(): Promise<void> {
    await this.#retry(() => this.#ensureConnected());
  }

  /** Installs the epoch on the target, which fences all clients with an older epoch. */
  async install(): Promise<void> {
    await this.#retry(async () => {
      await this.#ensureInstalled();
    });
  }

  /**
   * Runs a request on the replica's object. Reconnects and retries after network errors, so `use`
   * must be idempotent. Throws {@link CopyError} on a permanent error or when retries run out.
   */
  async run<T>(use: (object: TargetObject) => Promise<T>): Promise<T> {
    return this.#retry(async () => use(await this.#ensureOpen()));
  }

  /**
   * Sends a request to the replica, with the retries and errors of {@link run}. A change without
   * sync counts as unflushed. A read or flush fails if the replica may have lost writes, even if
   * another request detected the loss while this one was waiting for the reconnect. Each retry
   * takes `request.data` anew.
   */
  submit(request: BlockRequest): void {
    const sinceMs = this.#options.time.nowMs();
    const attempt = new CopyAttempt(request, sinceMs, this.#changeCount, this.#onAttempt);
    const object = this.#readyObject;
    if (object === undefined) this.#retryAttempt(attempt, undefined);
    else object.submit(attempt);
  }

  /** Reads from the replica; see {@link submit}. */
  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return perform(this, { kind: "read", offset, lengthBytes, data: NO_DATA, isSync: false });
  }

  /**
   * Like {@link run}, for a request whose answer depends on the replica's data. Fails if the
   * replica may have lost writes, even if another request detected the loss.
   */
  query<T>(use: (object: TargetObject) => Promise<T>): Promise<T> {
    return this.#failIfWritesLost(() => this.run(use));
  }

  /** Reads the replica's block checksums. Fails if the replica may have lost writes. */
  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    return this.query((object) => object.checksums(offset, lengthBytes));
  }

  /** Like {@link run}, for requests that need no open object, such as allocate and resize. */
  async runOnTarget<T>(use: (target: VolumeTarget) => Promise<T>): Promise<T> {
    return this.#retry(async () => use(await this.#ensureInstalled()));
  }

  /** Runs a write or discard without sync, and counts it as unflushed. */
  async runChange(use: (object: TargetObject) => Promise<void>): Promise<void> {
    await this.run(use);
    // Count the change only after it completes: a flush that started earlier does not cover it.
    this.#changeCount += 1;
  }

  /** Makes all completed writes durable. Fails if the replica may have lost some of them. */
  async flush(): Promise<void> {
    await perform(this, FLUSH);
  }

  /**
   * Makes the replica's present data durable. Unlike `flush`, it ignores an earlier loss of writes.
   */
  async sync(): Promise<void> {
    const upTo = this.#changeCount;
    await this.run((object) => object.flush());
    this.#flushedCount = Math.max(this.#flushedCount, upTo);
  }

  /**
   * Drops the cached object handle after an allocate or resize; the next request opens a new one.
   */
  reopen(): void {
    this.#object = undefined;
  }

  close(): void {
    this.#isClosed = true;
    this.#connection?.close();
  }

  readonly #onAttempt: OnAttempt = (attempt, error, data) => {
    if (error === undefined) this.#onSuccess(attempt, data);
    else this.#retryAttempt(attempt, error);
  };

  /** Takes over a request that found no open object, or whose first attempt failed with `error`. */
  #retryAttempt(attempt: CopyAttempt, error: Error | undefined): void {
    const { request, sinceMs } = attempt;
    const again = async (): Promise<Uint8Array> => perform(await this.#ensureOpen(), request);
    this.#retry(again, sinceMs, error).then(
      (data) => this.#onSuccess(attempt, data),
      (cause: unknown) => completeWith(request, this.#failSlowly(cause, needsAllWrites(request))),
    );
  }

  #onSuccess({ request, changeCount }: CopyAttempt, data: Uint8Array): void {
    // Count a change only after it completes: a flush that started earlier does not cover it.
    if (!needsAllWrites(request) && !request.isSync) this.#changeCount += 1;
    if (request.kind === "flush") this.#flushedCount = Math.max(this.#flushedCount, changeCount);
    if (this.hasLostWrites && needsAllWrites(request)) {
      const error = new CopyError("gone", this.target, LOST_WRITES_MESSAGE);
      completeWith(request, this.#failSlowly(error));
    } else {
      request.complete(undefined, data);
    }
  }

  async #failIfWritesLost<T>(request: () => Promise<T>): Promise<T> {
    try {
      const result = await request();
      if (this.hasLostWrites) throw new CopyError("gone", this.target, LOST_WRITES_MESSAGE);
      return result;
    } catch (cause: unknown) {
      return await this.#failSlowly(cause);
    }
  }

  /**
   * Lost writes and a missing object involve no timeout, and the state machine retries the last
   * replica at once. A pause before these failures prevents a busy loop.
   */
  async #failSlowly(cause: unknown, mayPause = true): Promise<never> {
    const isImmediate = this.hasLostWrites || (cause instanceof CopyError && cause.isMissing);
    if (isImmediate && mayPause) await pause(this.#options.time, BACKOFF.baseMs);
    throw cause;
  }

  /**
   * True if the target has announced its shutdown and the volume may continue without it. Retries
   * are then skipped, because they would only delay leaving the replica out.
   */
  get #hasStopped(): boolean {
    return this.#lastConnection?.stop !== undefined && !this.#isRequired;
  }

  /** `firstError` is the failure of an attempt that was made at `sinceMs`, before this call. */
  async #retry<T>(
    run: () => Promise<T>,
    sinceMs: number = this.#options.time.nowMs(),
    firstError?: Error,
  ): Promise<T> {
    const { time, retryForMs, target } = this.#options;
    const untilMs = sinceMs + retryForMs;
    for (let attempt = 0; ; attempt += 1) {
      const failed = attempt === 0 ? firstError : undefined;
      if (this.#isClosed && failed === undefined) {
        throw new CopyError("gone", target, "the volume is closed");
      }
      try {
        // The error is handled a moment later, because `#disconnect` may have caused it.
        return await (failed === undefined ? run() : Promise.reject(failed));
      } catch (cause: unknown) {
        const failure = this.#classifyError(cause);
        if (failure !== undefined) throw failure;
        if (this.#hasStopped || time.nowMs() >= untilMs) {
          const why = cause instanceof Error ? cause.message : String(cause);
          throw new CopyError("gone", target, why, { cause });
        }
      }
      await pause(time, backoffMs(BACKOFF, attempt));
    }
  }

  /**
   * Converts an error to the CopyError to throw, or returns undefined if the request can be
   * retried.
   */
  #classifyError(cause: unknown): CopyError | undefined {
    if (cause instanceof CopyError) return cause;
    if (!(cause instanceof RawstorError)) throw cause;
    const { target } = this;
    const { message } = cause;
    switch (cause.code) {
      case "RAWSTOR_FENCED":
        // The target's epoch is not newer than ours: the request raced with our own epoch change.
        if ((cause.epoch ?? 0) <= this.#epoch) return undefined;
        return new CopyError(this.#isReleaseExpected ? "gone" : "fenced", target, message, {
          cause,
        });
      case "RAWSTOR_NO_SPACE":
        return new CopyError("full", target, message, { cause });
      case "RAWSTOR_DAMAGED":
        return new CopyError("damaged", target, message, { cause });
      case "RAWSTOR_UNREACHABLE":
      case "RAWSTOR_TIMEOUT":
      case "RAWSTOR_BUSY":
      case "RAWSTOR_PROTOCOL":
      case "RAWSTOR_CLOSED": // Another request closed the connection; the replica may be healthy.
        this.#disconnect();
        return undefined;
      default:
        return new CopyError("broken", target, message, { cause });
    }
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
    this.#object = undefined;
    this.#installedEpoch = -1;
  }

  /** The object, if a request can be sent to it without a connect, an install or an open. */
  get #readyObject(): TargetObject | undefined {
    const isOpen = this.#connection?.broken === false && this.#installedEpoch === this.#epoch;
    return isOpen && !this.#isClosed ? this.#object : undefined;
  }

  #ensureOpen(): Promise<TargetObject> {
    const object = this.#readyObject;
    if (object !== undefined) return Promise.resolve(object);
    this.#opening ??= this.#open().finally(() => (this.#opening = undefined));
    return this.#opening;
  }

  async #open(): Promise<TargetObject> {
    const connection = await this.#ensureInstalled();
    const object = this.#object ?? (await this.#openObject(connection));
    if (object === undefined) {
      const message = "the target has no object of the volume";
      throw new CopyError("gone", this.target, message, { isMissing: true });
    }
    this.#object = object;
    return object;
  }

  /** Damage that keeps the object from being opened is a failure of the whole replica. */
  async #openObject(connection: VolumeTarget): Promise<TargetObject | undefined> {
    try {
      return await connection.open(this.#options.volume);
    } catch (cause: unknown) {
      if (!(cause instanceof RawstorError) || cause.code !== "RAWSTOR_DAMAGED") throw cause;
      throw new CopyError("broken", this.target, cause.message);
    }
  }

  async #ensureInstalled(): Promise<VolumeTarget> {
    const connection = await this.#ensureConnected();
    const epoch = this.#epoch;
    if (this.#installedEpoch !== epoch && this.#map !== undefined) {
      this.#sentEpoch = epoch;
      await connection.install(epoch, this.#map);
      this.#installedEpoch = epoch;
    }
    return connection;
  }

  /**
   * Returns the open connection, or connects. Concurrent callers share one attempt, because the
   * target refuses writes on a client's older connection once a newer one exists.
   */
  #ensureConnected(): Promise<VolumeTarget> {
    const existing = this.#connection;
    if (existing?.broken === false) return Promise.resolve(existing);
    this.#connecting ??= this.#connect().finally(() => (this.#connecting = undefined));
    if (!this.#hasStopped) return this.#connecting;
    // Use a short timeout: the address of a deleted pod may drop packets instead of refusing them.
    const timeout = pause(this.#options.time, STOPPED_CONNECT_MS).then((): never => {
      throw new RawstorError("RAWSTOR_UNREACHABLE", "the target has stopped");
    });
    return Promise.race([this.#connecting, timeout]);
  }

  /**
   * Opens a new connection. If the target has a new incarnation and writes were unflushed, sets
   * `hasLostWrites` and throws. A target that flushed during an orderly shutdown has lost nothing.
   */
  async #connect(): Promise<VolumeTarget> {
    this.#disconnect();
    const { connect, volume, client } = this.#options;
    const address = this.#address;
    const connection = await connect({ address, volume, client, epoch: this.#epoch });
    if (this.#isClosed) {
      connection.close();
      throw new RawstorError("RAWSTOR_UNREACHABLE", "the volume is closed");
    }
    const { incarnation } = connection.hello;
    if (this.incarnation === undefined) this.initialRecord = await connection.record();
    const isNewIncarnation =
      this.incarnation !== undefined && !isSameIncarnation(incarnation, this.incarnation);
    const { isComplete } = this;
    this.incarnation = incarnation;
    if (this.#lastConnection?.stop === "flushed") this.#flushedCount = this.#changeCount;
    this.#connection = connection;
    this.#lastConnection = connection;
    this.#isRequired = false;
    if (isNewIncarnation && this.#changeCount > this.#flushedCount) {
      this.#flushedCount = this.#changeCount;
      this.hasLostWrites = true;
      throw new CopyError("gone", this.target, LOST_WRITES_MESSAGE);
    }
    if (isNewIncarnation && isComplete) this.completeIncarnation = incarnation;
    this.completeIncarnation ??= incarnation;
    return connection;
  }
}

/** Whether a success of the request would hide that the replica has lost writes. */
function needsAllWrites({ kind }: BlockRequest): boolean {
  return kind === "read" || kind === "flush";
}

/** Whether two incarnations of a target are known and equal, so no write was lost between them. */
export function isSameIncarnation(
  one: Incarnation | undefined,
  other: Incarnation | undefined,
): boolean {
  return one !== undefined && one.boot === other?.boot && one.failedSyncs === other.failedSyncs;
}

// A target as the volume protocol describes it (docs/design/targets.md), over a
// simulated disk and a network that loses, delays and cuts.
import type { Dice } from "#controllers/runtime/testing/index.ts";
import {
  CHECKSUM_BLOCK_BYTES,
  FEATURE_KNOWN_BAD,
  FEATURE_LAYERS,
  type BlockRequest,
  type DataRegions,
  type FillToken,
  type ObjectId,
  type TargetObject,
  type VolumeMapDocument,
  type VolumeTarget,
} from "#workloads/core/rawstor/ost/index.ts";
import { submitByPromise } from "#workloads/rawstor/block-request.ts";
import { RawstorError, type RawstorErrorCode } from "#workloads/rawstor/index.ts";

import type { Step } from "./sim-chain.ts";
import { regionsOf, SimDisk } from "./sim-disk.ts";
import { SimLayers, type AskOptions } from "./sim-layers.ts";
import type { SimTime } from "./sim-time.ts";
import { accessesOf, pageReadsOf } from "./slow-disk.ts";

const REQUEST_MS = 2_000;
/** The answers for which a client may leave a copy out. */
const FAILURES: readonly RawstorErrorCode[] = ["RAWSTOR_IO", "RAWSTOR_NO_SPACE", "RAWSTOR_DAMAGED"];

/** An event that a target reports to the simulated world. */
export type TargetEvent = Step | "fill-started" | "layer-repaired" | "crashed";

/** A simulated target process with its disk. */
export class SimTarget {
  readonly name: string;
  readonly disk = new SimDisk();
  /** The nodes whose clients cannot reach this target. */
  readonly cut = new Set<string>();
  /** Adds to the time of each request. */
  delayMs = 0;
  /** The time of each cold read and each sync. */
  accessMs = 0;
  /** The cold reads and syncs of all requests so far, and of the one that needed the most. */
  readonly accesses = { count: 0, mostAtOnce: 0 };
  /** Set, for good, by a crash and by a request that fails for any reason but a slow disk. */
  hasFailed = false;
  /** The target serves no request before this time. */
  stalledUntilMs = 0;
  /** A new epoch is stored at once, and answered only after the client's timeout. */
  installsSlowly = false;
  isDown = false;
  isFull = false;
  /** The disk's capacity is promised, so no object can grow. */
  refusesGrowth = false;
  /** The disk has no room even for the record of a new epoch. */
  refusesEpochs = false;
  failsSync = false;
  /** False for a target of an earlier release. */
  hasLayers = true;
  /** False for a target of an earlier release, which cannot list its holes. */
  hasDataRegions = true;
  /** May call `crash`, which ends the work on layers at that very step. */
  onEvent: (event: TargetEvent) => void = () => undefined;
  boot = 1;
  /** Numbers the runs of the program. Connections from an earlier run are broken. */
  run = 1;
  fill: { readonly token: FillToken; readonly written: Set<number> } | undefined;
  #tokens = 1;
  /** The run of the program in which a step of a deletion is scheduled. */
  #deletingRun = 0;
  /** Changes that are being made, which an installation waits for. */
  running = new Set<Promise<unknown>>();
  /** One callback for each open connection, called when the target stops. */
  readonly onStop = new Set<() => void>();
  readonly #time: SimTime;
  readonly #dice: Dice;

  constructor(name: string, time: SimTime, dice: Dice) {
    this.name = name;
    this.#time = time;
    this.#dice = dice;
    this.disk.chain.onStep = (step) => {
      const { run } = this;
      this.onEvent(step);
      if (this.run !== run) throw failure("RAWSTOR_UNREACHABLE");
    };
  }

  /** Crashes the program and restarts it after `downMs`. */
  crash(downMs: number, losesPower: boolean): void {
    this.run += 1;
    this.hasFailed = true;
    this.isDown = true;
    this.fill = undefined;
    this.running = new Set();
    this.onStop.clear();
    if (losesPower) {
      this.disk.losePower(this.#dice);
      this.boot += 1;
    }
    if (this.failsSync) {
      this.failsSync = false;
      // The kernel has dropped the pages that it could not write.
      this.disk.losePower(this.#dice);
      this.disk.failedSyncs += 1;
    }
    this.#time.after(downMs, () => {
      this.isDown = false;
      this.resumeDeletions();
    });
    this.onEvent("crashed");
  }

  /** Finishes the deletion of marked layers in the background, in batches and in any order. */
  resumeDeletions(): void {
    const { run, disk } = this;
    const marked = () => disk.chain.layers.filter(({ state }) => state === "deleting");
    if (this.#deletingRun === run || marked().length === 0) return;
    this.#deletingRun = run;
    this.#time.after(this.#dice.int(1, this.#dice.pick([5, 1_000])), () => {
      if (this.run !== run) return;
      this.#deletingRun = 0;
      if (this.isDown || this.failsSync || marked().length === 0) return;
      try {
        disk.chain.continueDeletion(this.#dice.pick(marked()), this.#dice.int(1, 12));
        this.resumeDeletions();
      } catch (cause: unknown) {
        if (this.run === run) throw cause;
      }
    });
  }

  /** Stops as on SIGTERM: the target notifies the reachable clients, flushes and exits. */
  stop(downMs: number, reboots: boolean): void {
    this.disk.flush();
    for (const tell of this.onStop) tell();
    this.crash(downMs, reboots);
  }

  nextToken(): FillToken {
    this.#tokens += 1;
    return this.#tokens as FillToken;
  }

  /** Returns a random transit time for one message. */
  hopMs(): number {
    return 0.05 + this.#dice.rng.next() * 0.5;
  }

  /** Counts the cold reads and syncs of a request, and returns their time. */
  diskMs(accesses: number): number {
    this.accesses.count += accesses;
    this.accesses.mostAtOnce = Math.max(this.accesses.mostAtOnce, accesses);
    return accesses * this.accessMs;
  }

  serviceMs(): number {
    const waitMs = Math.max(0, this.stalledUntilMs - this.#time.nowMs);
    return waitMs + this.delayMs * this.#dice.rng.next() + 0.05;
  }
}

/** The state of a client. A dead client receives no more answers. */
export interface SimClient {
  readonly node: string;
  isDead: boolean;
}

/** Opens a connection of a client. */
export async function connectSim(
  time: SimTime,
  client: SimClient,
  target: SimTarget,
  epoch: number,
): Promise<VolumeTarget> {
  const connection = new SimConnection(time, client, target, epoch);
  await connection.ask(() => undefined, { isFree: true });
  return connection;
}

class SimConnection implements VolumeTarget {
  readonly hello;
  readonly layers: SimLayers | undefined;
  epoch: number;
  stop: VolumeTarget["stop"];
  /** Rejects a call that has no answer yet. */
  readonly #waiting = new Set<() => void>();
  readonly #time: SimTime;
  readonly #client: SimClient;
  readonly #target: SimTarget;
  readonly #run: number;
  #isClosed = false;

  constructor(time: SimTime, client: SimClient, target: SimTarget, epoch: number) {
    this.#time = time;
    this.#client = client;
    this.#target = target;
    this.#run = target.run;
    this.epoch = epoch;
    const incarnation = { boot: String(target.boot), failedSyncs: target.disk.failedSyncs };
    const features = target.hasLayers ? [FEATURE_LAYERS, FEATURE_KNOWN_BAD] : [];
    this.hello = { cluster: "c", target: target.name, incarnation, features };
    if (target.hasLayers) this.layers = new SimLayers((act, options) => this.ask(act, options));
    target.onStop.add(this.#onStop);
  }

  readonly #onStop = (): void => {
    if (this.#isLost()) return;
    this.stop = "flushed";
    for (const fail of this.#waiting) this.#time.after(0.1, fail);
  };

  get unflushedBytes(): number {
    return this.#target.disk.unflushedBytes;
  }

  get broken(): boolean {
    return this.#isClosed || this.#run !== this.#target.run;
  }

  close(): void {
    this.#isClosed = true;
    this.#target.onStop.delete(this.#onStop);
  }

  /**
   * Runs an action on the target and returns its result. Rejects as the real client does: at once
   * if the connection is broken, and after the timeout if there is no answer.
   */
  ask<T>(act: (target: SimTarget) => T | Promise<T>, options: AskOptions = {}): Promise<T> {
    const target = this.#target;
    const sentEpoch = this.epoch;
    const diskMs = target.diskMs(options.accesses ?? 0);
    return new Promise<T>((resolve, reject) => {
      const late = this.#time.after(REQUEST_MS, () => {
        this.close();
        end(() => reject(failure("RAWSTOR_TIMEOUT")));
        // The other calls fail with their connection.
        if (diskMs >= REQUEST_MS) for (const other of [...this.#waiting]) other();
        else target.hasFailed = true;
      });
      const end = (tell: () => void): void => {
        late();
        this.#waiting.delete(fail);
        // A client that has crashed hears nothing.
        if (!this.#client.isDead) tell();
      };
      const fail = (): void => end(() => reject(failure("RAWSTOR_UNREACHABLE")));
      this.#waiting.add(fail);
      if (this.broken || target.isDown) {
        this.#time.after(0.1, fail);
        return;
      }
      this.#time.after(target.hopMs(), () => {
        if (this.#isLost()) return;
        if (options.isFree !== true && sentEpoch !== target.disk.epoch) {
          const epoch = target.disk.epoch;
          this.#time.after(target.hopMs(), () => {
            end(() => reject(new RawstorError("RAWSTOR_FENCED", "stale epoch", { epoch })));
          });
          return;
        }
        const done = this.#time.sleep(target.serviceMs() + diskMs).then(() => {
          if (this.broken) throw failure("RAWSTOR_UNREACHABLE");
          return act(target);
        });
        if (options.isFree !== true && options.isHarmless !== true) target.running.add(done);
        const over = (): void => void target.running.delete(done);
        done.then(over, over);
        const back = (tell: () => void): void => {
          this.#time.after(target.hopMs(), () => {
            if (!this.#isLost()) end(tell);
          });
        };
        done.then(
          (value) => back(() => resolve(value)),
          (cause: unknown) =>
            back(() => {
              target.hasFailed ||= cause instanceof RawstorError && FAILURES.includes(cause.code);
              reject(cause);
            }),
        );
      });
    });
  }

  #isLost(): boolean {
    return this.broken || this.#target.cut.has(this.#client.node);
  }

  async install(epoch: number, map: VolumeMapDocument): Promise<void> {
    this.epoch = epoch;
    await this.ask(
      async ({ disk, running, installsSlowly, refusesEpochs }) => {
        if (epoch < disk.epoch) {
          throw new RawstorError("RAWSTOR_FENCED", "older epoch", { epoch: disk.epoch });
        }
        if (epoch === disk.epoch) {
          if (JSON.stringify(map) === JSON.stringify(disk.map)) return;
          throw failure("RAWSTOR_REFUSED");
        }
        if (refusesEpochs) throw failure("RAWSTOR_NO_SPACE");
        disk.epoch = epoch;
        disk.map = map;
        const late = this.#time.sleep(REQUEST_MS);
        await (installsSlowly ? late : Promise.race([Promise.allSettled(running), late]));
      },
      { isFree: true },
    );
  }

  record() {
    return this.ask(
      ({ disk }) => {
        if (disk.epoch < 0) return undefined;
        const volume = "v" as ObjectId;
        const { epoch, map, sizeBytes } = disk;
        const { infos } = disk.chain;
        const layers = infos.length === 0 ? {} : { layers: infos };
        const objects = sizeBytes === undefined ? [] : [{ id: volume, sizeBytes, ...layers }];
        return { volume, epoch, map, objects };
      },
      { isFree: true },
    );
  }

  space() {
    return this.ask(({ isFull }) => ({ capacityBytes: 1 << 30, freeBytes: isFull ? 0 : 1 << 30 }), {
      isFree: true,
    });
  }

  async allocate(_id: ObjectId, sizeBytes: number): Promise<void> {
    await this.ask(({ disk }) => {
      disk.sizeBytes ??= sizeBytes;
    });
  }

  async resize(_id: ObjectId, sizeBytes: number): Promise<void> {
    await this.ask(({ disk, refusesGrowth }) => {
      if (disk.sizeBytes === undefined) throw failure("RAWSTOR_NOT_FOUND");
      if (refusesGrowth) {
        throw new RawstorError("RAWSTOR_NO_SPACE", `${sizeBytes} bytes wanted, 0 are free`);
      }
      disk.sizeBytes = Math.max(disk.sizeBytes, sizeBytes);
    });
  }

  release(): Promise<"released" | "missing"> {
    return this.ask(({ disk }) => {
      const was = disk.sizeBytes;
      disk.wipe();
      return was === undefined ? "missing" : "released";
    });
  }

  open(id: ObjectId): Promise<TargetObject | undefined> {
    return this.ask(({ disk }) =>
      disk.sizeBytes === undefined ? undefined : new SimObject(this, id, disk.sizeBytes),
    );
  }
}

class SimObject implements TargetObject {
  readonly id: ObjectId;
  readonly sizeBytes: number;
  readonly #connection: SimConnection;

  constructor(connection: SimConnection, id: ObjectId, sizeBytes: number) {
    this.#connection = connection;
    this.id = id;
    this.sizeBytes = sizeBytes;
  }

  submit(request: BlockRequest): void {
    submitByPromise(this, request);
  }

  read(offset: number, lengthBytes: number): Promise<Uint8Array> {
    return this.#connection.ask(
      ({ disk }) => {
        const data = disk.read(offset, lengthBytes);
        if (data === "damaged") throw failure("RAWSTOR_DAMAGED");
        return data;
      },
      { accesses: accessesOf(lengthBytes) },
    );
  }

  write(offset: number, payload: Uint8Array, options?: { readonly sync?: boolean }): Promise<void> {
    const data = new Uint8Array(payload);
    return this.#change(offset, data.byteLength, options?.sync ?? false, (target) => {
      if (target.isFull) throw failure("RAWSTOR_NO_SPACE");
      target.disk.write(offset, data);
    });
  }

  discard(
    offset: number,
    lengthBytes: number,
    options?: { readonly sync?: boolean },
  ): Promise<void> {
    return this.#change(offset, lengthBytes, options?.sync ?? false, ({ disk }) =>
      disk.discard(offset, lengthBytes),
    );
  }

  flush(): Promise<void> {
    const accesses = accessesOf(this.#connection.unflushedBytes);
    return this.#connection.ask(sync, { accesses, isHarmless: true });
  }

  checksums(offset: number, lengthBytes: number): Promise<BigUint64Array> {
    return this.#connection.ask(({ disk }) => disk.checksums(offset, lengthBytes), {
      accesses: pageReadsOf(offset, lengthBytes),
      isHarmless: true,
    });
  }

  dataRegions(first: number): Promise<DataRegions | undefined> {
    return this.#connection.ask(({ disk, hasDataRegions }) =>
      hasDataRegions
        ? regionsOf([...disk.blocks, ...disk.damaged], first, disk.sizeBytes ?? 0)
        : undefined,
    );
  }

  /** Lists the damaged blocks as a scrub would find them, two at a time. */
  damagedBlocks(first: number): Promise<readonly number[]> {
    return this.#connection.ask(({ disk }) => {
      const blocks = [...disk.damaged].filter((block) => block >= first);
      return blocks.sort((a, b) => a - b).slice(0, 2);
    });
  }

  dirtyRegions(): Promise<readonly number[]> {
    return this.#connection.ask(({ disk }) => disk.marks.regions);
  }

  clean(regions: readonly number[]): Promise<void> {
    return this.#connection.ask(({ disk }) => disk.marks.clean(regions));
  }

  takeCheckpoint(id: string): Promise<void> {
    return this.#connection.ask(({ disk }) => disk.marks.takeCheckpoint(id));
  }

  checkpoints(): Promise<readonly string[]> {
    return this.#connection.ask(({ disk }) => disk.marks.checkpoints);
  }

  changedSince(id: string): Promise<readonly number[] | undefined> {
    return this.#connection.ask(({ disk }) => disk.marks.changedSince(id));
  }

  startFill(): Promise<FillToken> {
    return this.#connection.ask((target) => {
      const token = target.nextToken();
      target.fill = { token, written: new Set() };
      target.onEvent("fill-started");
      return token;
    });
  }

  fill(token: FillToken, offset: number, payload: Uint8Array): Promise<void> {
    const data = new Uint8Array(payload);
    return this.#connection.ask(
      ({ disk, fill, failsSync }) => {
        if (fill?.token !== token) throw failure("RAWSTOR_FILL_ENDED");
        if (failsSync && disk.chain.layers.length > 0) throw failure("RAWSTOR_IO");
        if (disk.marks.checkpoints.length > 0) disk.mark(offset, data.byteLength);
        for (let at = 0; at < data.byteLength; at += CHECKSUM_BLOCK_BYTES) {
          const block = (offset + at) / CHECKSUM_BLOCK_BYTES;
          if (fill.written.has(block)) continue;
          disk.write(offset + at, data.subarray(at, at + CHECKSUM_BLOCK_BYTES));
        }
      },
      { accesses: 1 },
    );
  }

  markDamaged(offset: number, checksums: BigUint64Array, token?: FillToken): Promise<void> {
    return this.#connection.ask(({ disk, fill, failsSync }) => {
      if (token !== undefined && fill?.token !== token) throw failure("RAWSTOR_FILL_ENDED");
      if (failsSync) throw failure("RAWSTOR_IO");
      const isMarked = token === undefined || disk.marks.checkpoints.length > 0;
      if (isMarked) disk.mark(offset, checksums.length * CHECKSUM_BLOCK_BYTES);
      for (const [index, checksum] of checksums.entries()) {
        const block = offset / CHECKSUM_BLOCK_BYTES + index;
        if (token === undefined || fill?.written.has(block) !== true) {
          disk.markDamaged(block, checksum);
        }
      }
    });
  }

  endFill(token: FillToken): Promise<void> {
    return this.#connection.ask((target) => {
      if (target.fill?.token === token) target.fill = undefined;
    });
  }

  #change(
    offset: number,
    lengthBytes: number,
    isSync: boolean,
    apply: (target: SimTarget) => void,
  ): Promise<void> {
    return this.#connection.ask(
      (target) => {
        if (target.failsSync) throw failure("RAWSTOR_IO");
        target.disk.mark(offset, lengthBytes, !isSync);
        apply(target);
        for (let at = offset; at < offset + lengthBytes; at += CHECKSUM_BLOCK_BYTES) {
          target.fill?.written.add(at / CHECKSUM_BLOCK_BYTES);
        }
        if (isSync) sync(target);
      },
      { accesses: Number(isSync) },
    );
  }
}

function sync(target: SimTarget): void {
  if (target.failsSync) throw failure("RAWSTOR_IO");
  target.disk.flush();
}

function failure(code: RawstorErrorCode): RawstorError {
  return new RawstorError(code, "simulated");
}

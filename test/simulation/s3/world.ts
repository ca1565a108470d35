import type { Dice } from "#controllers/runtime/testing/simulation/dice.ts";
import { STORE_KEY } from "#workloads/core/s3/layout/entries.ts";
import type { IndexBatch, IndexEntry, IndexOutcome } from "#workloads/s3/index/port.ts";
import { BACKUPS, BACKUPS_KEY } from "#workloads/s3/sweeper/records.ts";
import { MemoryIndex } from "#workloads/s3/testing/memory-index.ts";
import { MemoryDisks, type SegmentCall } from "#workloads/s3/testing/memory-segments.ts";

import { SimTime } from "../volume/sim-time.ts";
import { Chronicle } from "./chronicle.ts";
import { Gateway } from "./gateway.ts";
import { History } from "./history.ts";
import { Judge } from "./judge.ts";
import type { Scene, Sender, Weather } from "./scene.ts";

/** Conditions without any small faults. */
export const CALM: Weather = { slow: 0, refused: 0, unknown: 0, disk: 0 };

const EPOCH_MS = 1_800_000_000_000;

/** The index, the disks and the gateways of one store, and the operator who backs the index up. */
export class World implements Scene {
  readonly time = new SimTime();
  readonly index = new MemoryIndex();
  readonly disks = new MemoryDisks();
  readonly history = new History();
  readonly judge = new Judge(this);
  readonly chronicle = new Chronicle(this);
  /** The gateways that accept requests. */
  readonly gateways: Gateway[] = [];
  /** The gateways that are working on a request for a recovery. */
  readonly asked = new Set<Gateway>();
  /** The bytes that belong to each ETag, as text. Every write has an ETag of its own. */
  readonly contents = new Map<string, string>();
  readonly violations: string[] = [];
  readonly lines: string[] = [];
  readonly counts: Record<string, number> = {};
  readonly hasBackups: boolean;
  /** Whether buckets may get versioning. */
  readonly hasVersions: boolean;
  weather = CALM;
  /** The index serves no changes until this time, so the journal falls behind. */
  feedDownUntilMs = 0;
  /** The last good backup. */
  backup: { readonly startMs: number; readonly entries: readonly IndexEntry[] } | undefined;
  /** True from the loss of the index until its restore. */
  isIndexLost = false;
  /** True from a disaster until a recovery has written the marker. */
  isRecovering = false;
  /** True until the first large fault, and only in a seed whose disks neither fail nor fill. */
  isHealthy = false;
  readonly #dice: Dice;
  readonly #isTraced: boolean;
  #started = 0;

  constructor(
    dice: Dice,
    options: {
      readonly hasBackups: boolean;
      readonly hasVersions: boolean;
      readonly isTraced: boolean;
    },
  ) {
    this.#dice = dice;
    this.hasBackups = options.hasBackups;
    this.hasVersions = options.hasVersions;
    this.#isTraced = options.isTraced;
  }

  get wallMs(): number {
    return EPOCH_MS + this.time.nowMs;
  }

  note(line: () => string): void {
    if (this.#isTraced) this.lines.push(`${this.time.nowMs} ${line()}`);
  }

  count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  violate(invariant: string, what: string): void {
    this.note(() => `VIOLATION ${invariant}: ${what}`);
    if (this.violations.length < 5) this.violations.push(`${invariant}: ${what}`);
  }

  startGateway(): Gateway {
    this.#started += 1;
    const gateway = new Gateway(this, `g${this.#started}`, this.#dice.fork());
    this.gateways.push(gateway);
    return gateway;
  }

  /** The instant at which a gateway's batch reaches the index. */
  commit(gateway: string, sender: Sender, batch: IndexBatch): IndexOutcome {
    const keys = new Set([...batch.set.map(({ key }) => key), ...batch.remove]);
    const before = new Map([...keys].map((key) => [key, this.index.getNow(key)]));
    const outcome = this.index.commitNow(batch);
    this.note(() => `${gateway} ${sender}: ${tell(batch, outcome)}`);
    if (!outcome.committed) return outcome;
    if (this.isRecovering && sender === "journal") {
      if (this.index.getNow(STORE_KEY) !== undefined) this.#recovered();
      return outcome;
    }
    this.judge.committed(sender, batch, before);
    if (!this.isIndexLost) this.chronicle.committed(before);
    return outcome;
  }

  /** The instant before a call takes effect on the disks. */
  beforeSegmentCall(gateway: string, call: SegmentCall): void {
    if (call.kind !== "list") this.note(() => `${gateway}: ${call.kind} ${call.name}`);
    this.judge.beforeSegmentCall(call);
  }

  /** Backs up, if the store has backups, and reports that as the operator does. It never ends. */
  async operate(): Promise<never> {
    const { time, index } = this;
    for (;;) {
      const value = BACKUPS.encode({
        required: this.hasBackups,
        ...(this.backup === undefined ? {} : { lastGoodStartMs: this.backup.startMs }),
      });
      if (index.getNow(STORE_KEY) !== undefined && !index.isFull) {
        index.commitNow({ conditions: [], set: [{ key: BACKUPS_KEY, value }], remove: [] });
      }
      await time.sleep(this.#dice.int(500, 9000));
      if (!this.hasBackups || this.isIndexLost) continue;
      const [backup, { era }] = [{ startMs: this.wallMs, entries: index.entries() }, this.history];
      await time.sleep(this.#dice.int(100, 2000));
      if (era !== this.history.era) continue;
      this.backup = backup;
      this.note(() => `a backup that began at ${backup.startMs - EPOCH_MS} is good`);
    }
  }

  /** Empties the index, and fills it from the last good backup after `delayMs`. */
  loseIndex(delayMs: number): void {
    this.isIndexLost = true;
    this.index.restore([]);
    this.history.beginEra([]);
    this.time.after(delayMs, () => {
      this.index.restore(this.backup?.entries ?? []);
      this.isIndexLost = false;
      this.note(() => "the index is restored");
      this.history.beginEra(this.judge.restored());
      this.chronicle.filled();
    });
  }

  /** Empties the index, and asks any gateway for a recovery, again and again as the operator does. */
  async destroyIndex(): Promise<void> {
    if (this.isHealthy) this.count("disaster-while-healthy");
    this.chronicle.lost(this.isHealthy);
    [this.isIndexLost, this.isRecovering] = [true, true];
    this.index.restore([]);
    this.history.beginPartialEra();
    for (const { era } = this.history; ;) {
      await this.time.sleep(this.#dice.int(1, 1500));
      if (era !== this.history.era) return;
      if (this.gateways.length === 0) continue;
      const gateway = this.#dice.pick(this.gateways);
      this.asked.add(gateway);
      void gateway.journal.recover({}).then(() => this.asked.delete(gateway));
    }
  }

  #recovered(): void {
    [this.isIndexLost, this.isRecovering] = [false, false];
    this.count("recovered");
    this.chronicle.judgeRecovery();
    this.chronicle.filled();
    this.judge.recovered();
    this.history.beginEra(this.judge.restored());
  }
}

function tell({ set, remove }: IndexBatch, outcome: IndexOutcome): string {
  const text = ({ key, value }: IndexEntry): string =>
    `${key}=${Buffer.from(value.subarray(1)).toString()}`;
  const changes = [...set.map(text), ...remove.map((key) => `-${key}`)].join(" ");
  return `${outcome.committed ? "" : `FAILED on ${outcome.failed}: `}${changes}`.replaceAll(
    "\0",
    "#",
  );
}

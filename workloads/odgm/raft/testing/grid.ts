import { assert, joined, VirtualClock } from "#api/base/index.ts";
import type { CancelTimer, Logger, Rng } from "#api/base/index.ts";
import type { MemberId } from "#workloads/core/grid/raft/index.ts";
import type {
  ScanOptions,
  StoreItem,
  StoreRange,
  StoreValue,
  StoreWrite,
} from "#workloads/core/grid/store/index.ts";
import { StoreError } from "#workloads/core/grid/store/index.ts";

import { MemberClock } from "../../base/member-clock.ts";
import type { Timers } from "../../base/timers.ts";
import { GroupHost } from "../host.ts";
import { keyBytes, keyText } from "../keys.ts";
import type { GroupCommitMember, GroupCommitter, GroupObserver, GroupWorld } from "../ports.ts";

/** The simulated delays of the test grid. */
export interface GridDelays {
  readonly linkMs: number;
  readonly diskMs: number;
}

const FAST: GridDelays = { linkMs: 1, diskMs: 1 };

/** A virtual clock that advances only on request. */
export class VirtualTime extends VirtualClock {
  at(ms: number, run: () => void): CancelTimer {
    return this.after(ms, run);
  }

  /** Runs the next event and the promise callbacks that it triggers. */
  async step(): Promise<void> {
    assert(this.fire(Infinity) !== undefined, "something is always going to happen");
    // Let the event's promises settle. They depend only on other events.
    for (let turn = 0; turn < 8; turn += 1) await Promise.resolve();
  }

  /** Advances the time until the condition holds. Fails after `withinMs`. */
  async until(isSo: () => boolean, what: string, withinMs = 20_000): Promise<void> {
    const endMs = this.nowMs + withinMs;
    while (!isSo()) {
      assert(this.nowMs < endMs, `not within ${withinMs} ms: ${what}`);
      await this.step();
    }
  }

  /** Advances the virtual time by `ms` milliseconds. */
  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    let isOver = false;
    this.at(endMs - this.nowMs, () => (isOver = true));
    while (!isOver) await this.step();
  }
}

/** The content of one disk. Reads return only durable data. */
export class TestDisk {
  readonly values = new Map<string, StoreValue>();
  private readonly damaged = new Set<string>();
  writes = 0;

  get(key: Uint8Array): StoreValue | undefined {
    const text = keyText(key);
    if (this.damaged.has(text)) {
      throw new StoreError("STORE_DAMAGED", "its checksum is wrong", undefined, key);
    }
    return this.values.get(text);
  }

  *scan(range: StoreRange, options: ScanOptions = {}): Iterable<StoreItem> {
    const [start, end] = [keyText(range.start), keyText(range.end)];
    const keys = [...this.values.keys()].filter((key) => key >= start && key < end).sort();
    if (options.reverse === true) keys.reverse();
    for (const text of keys.slice(0, options.limit)) {
      const value = this.get(keyBytes(text));
      if (value !== undefined) yield { key: keyBytes(text), ...value };
    }
  }

  apply(writes: readonly StoreWrite[]): void {
    this.writes += 1;
    for (const { key, value, index } of writes) {
      const text = keyText(key);
      this.damaged.delete(text);
      if (value === undefined) this.values.delete(text);
      else this.values.set(text, { value: joined(value).slice(), index });
    }
  }

  /** Corrupts the value of this key, so that its checksum no longer matches. */
  damage(key: Uint8Array): void {
    assert(this.values.has(keyText(key)), "there is something to damage");
    this.damaged.add(keyText(key));
  }
}

/** The group commit, in virtual time. */
class TestCommitter implements GroupCommitter {
  openBatch = 1;
  isDead = false;
  private readonly time: VirtualTime;
  private readonly disk: TestDisk;
  private writes = new Map<string, StoreWrite>();
  private members = new Set<GroupCommitMember>();
  private waiters: (() => void)[] = [];
  private inflight: (() => void)[] | undefined;
  private isScheduled = false;
  private readonly diskMs: () => number;

  constructor(time: VirtualTime, disk: TestDisk, diskMs: () => number) {
    this.time = time;
    this.disk = disk;
    this.diskMs = diskMs;
  }

  add(member: GroupCommitMember, writes: readonly StoreWrite[]): void {
    this.members.add(member);
    for (const write of writes) this.writes.set(keyText(write.key), write);
    this.schedule();
  }

  writeBehind(member: { flush(): void }): void {
    this.time.at(this.diskMs(), () => member.flush());
  }

  whenDurable(callback: () => void): void {
    if (this.members.size > 0) this.waiters.push(callback);
    else if (this.inflight !== undefined) this.inflight.push(callback);
    else callback();
  }

  private schedule(): void {
    if (this.isScheduled || this.inflight !== undefined) return;
    this.isScheduled = true;
    this.time.at(0, () => {
      this.isScheduled = false;
      this.flush();
    });
  }

  private flush(): void {
    if (this.isDead) return;
    const { writes, members, openBatch: number } = this;
    const waiters = (this.inflight = this.waiters);
    this.writes = new Map();
    this.members = new Set();
    this.waiters = [];
    this.openBatch += 1;
    for (const member of members) {
      for (const write of member.sealBatch(number)) writes.set(keyText(write.key), write);
    }
    this.time.at(this.diskMs(), () => {
      if (this.isDead) return;
      this.disk.apply([...writes.values()]);
      this.inflight = undefined;
      for (const member of members) member.batchDurable(number);
      if (this.members.size > 0) this.schedule();
      for (const waiter of waiters) waiter();
    });
  }
}

/** One member. Its disk survives the end of its process. */
export interface TestMember {
  readonly id: MemberId;
  readonly disk: TestDisk;
  host: GroupHost;
  isAlive: boolean;
  /** Ends the process as a crash does. */
  kill: () => void;
}

const quiet: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => quiet,
};

const nobody: GroupObserver = {
  proposed: () => undefined,
  commandApplied: () => undefined,
  leaderChanged: () => undefined,
  loopLag: () => undefined,
  snapshot: () => undefined,
};

/** FNV-1a over 64 bits: good enough for digests of tests. */
function testHash(data: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of data) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

/**
 * Several members in one process under one virtual clock: links that take a millisecond and can be
 * cut, disks that take a millisecond and keep committed data over a restart. The seed and the test
 * determine the run.
 */
export class TestGrid {
  readonly time = new VirtualTime();
  readonly members = new Map<MemberId, TestMember>();
  private readonly cut = new Set<string>();
  private readonly rng: Rng;
  private readonly log: Logger;
  private readonly delays: GridDelays;
  /** Called with the bytes of each message, so that a test can inspect the traffic. */
  onMessage: ((from: MemberId, to: MemberId, payload: Uint8Array) => void) | undefined;

  /** How far the system clocks are ahead. A member that starts with an entry guards its clock. */
  readonly clockErrorsMs = new Map<MemberId, number>();

  /** The duration of the commits that a member begins from now on, if it is not the usual one. */
  readonly disksMs = new Map<MemberId, number>();

  constructor(rng: Rng, log: Logger = quiet, delays: GridDelays = FAST) {
    this.rng = rng;
    this.log = log;
    this.delays = delays;
  }

  /** Starts a member on a new disk, or on the one that it had. */
  start(id: MemberId): TestMember {
    const known = this.members.get(id);
    const disk = known?.disk ?? new TestDisk();
    const committer = new TestCommitter(
      this.time,
      disk,
      () => this.disksMs.get(id) ?? this.delays.diskMs,
    );
    const process = { isAlive: true };
    const world = this.world(id, disk, committer, process);
    const host = new GroupHost(id, world);
    const member: TestMember = known ?? { id, disk, host, isAlive: true, kill: () => undefined };
    member.host = host;
    member.isAlive = true;
    member.kill = () => {
      process.isAlive = false;
      committer.isDead = true;
      member.isAlive = false;
    };
    this.members.set(id, member);
    return member;
  }

  /** Cuts or restores all links between this member and the others. */
  isolate(id: MemberId, isCut: boolean): void {
    for (const other of this.members.keys()) {
      for (const pair of [`${id}>${other}`, `${other}>${id}`]) {
        if (isCut) this.cut.add(pair);
        else this.cut.delete(pair);
      }
    }
  }

  /** The wall-clock time of a correct clock. */
  get trueMs(): number {
    return 1_700_000_000_000 + this.time.nowMs;
  }

  private clockOf(self: MemberId): MemberClock {
    const clock = new MemberClock({
      nowMs: () => this.trueMs + (this.clockErrorsMs.get(self) ?? 0),
      monotonicMs: () => this.time.nowMs,
    });
    if (this.clockErrorsMs.has(self)) clock.guard();
    return clock;
  }

  private world(
    self: MemberId,
    disk: TestDisk,
    committer: TestCommitter,
    process: { readonly isAlive: boolean },
  ): GroupWorld {
    const { time, delays } = this;
    const { linkMs } = delays;
    const alive = (run: () => void) => () => {
      if (process.isAlive) run();
    };
    const timers: Timers = {
      every: (ms, run) => {
        let stop: CancelTimer = () => undefined;
        const again = (): void => {
          stop = time.at(ms, again);
          alive(run)();
        };
        stop = time.at(ms, again);
        return () => stop();
      },
      schedule: (ms, run) => time.at(ms, alive(run)),
      endOfTurn: (run) => void time.at(0, alive(run)),
    };
    return {
      store: disk,
      committer,
      timers,
      links: {
        send: (to, { payload: rope, timeoutMs }, answered) => {
          const payload = joined(rope);
          let isOver = false;
          const end = (answer: Uint8Array | undefined): void => {
            if (isOver) return;
            isOver = true;
            alive(() => answered(answer))();
          };
          const peer = this.members.get(to);
          const isOpen = (a: MemberId, b: MemberId): boolean => !this.cut.has(`${a}>${b}`);
          if (peer?.isAlive !== true) {
            time.at(linkMs, () => end(undefined));
            return;
          }
          time.at(timeoutMs, () => end(undefined));
          time.at(linkMs, () => {
            if (!peer.isAlive || !isOpen(self, to)) return;
            this.onMessage?.(self, to, payload);
            // Deliver a view into a larger buffer, as a real link does.
            peer.host.receive(
              self,
              Buffer.concat([Buffer.alloc(3), payload]).subarray(3),
              (answer) => {
                time.at(linkMs, () => {
                  if (isOpen(to, self)) end(answer);
                });
              },
            );
          });
        },
      },
      clock: this.clockOf(self),
      rng: this.rng,
      hasher: testHash,
      log: this.log.child({ member: self }),
      observer: nobody,
    };
  }
}

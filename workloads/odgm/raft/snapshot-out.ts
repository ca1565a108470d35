// Sends a snapshot to another member while commands continue to be applied. The records are read
// slice by slice at their current value, and changed ones are resent in between. A final turn sends
// the last changes and the state's own record, which names the entry that the snapshot corresponds
// to. So no read transaction stays open, and no write waits for the snapshot.
import { errorMessage, type Rope } from "#api/base/index.ts";
import type {
  GroupId,
  LogIndex,
  MemberId,
  SnapshotHandle,
  SnapshotRequest,
} from "#workloads/core/grid/raft/index.ts";
import { encodeFrame, snapshotMessage } from "#workloads/core/grid/raft/index.ts";
import { isDamage, shardKey, type StoreRange } from "#workloads/core/grid/store/index.ts";

import { FRAME_BYTES_MAX, itemBytes, type HostMessage, type SnapshotItem } from "./frames.ts";
import { copyOf, keyAfter, keyBytes, keyText, stateRanges } from "./keys.ts";
import type { GroupWorld, SnapshotPortions } from "./ports.ts";
import type { Replica } from "./replica.ts";
import { SendWindow } from "./send-window.ts";
import { decodeStateRecord } from "./state.ts";

const PORTIONS: SnapshotPortions = {
  messageBytes: FRAME_BYTES_MAX / 2,
  turnRecords: 1_000,
  lastKeys: 500,
};
/** Maximum rounds of resending changed records before the final turn is forced. */
const ROUNDS_MAX = 20;
/**
 * The scan pauses for a round when this many times `lastKeys` keys have changed, so that their
 * number does not grow with the size of the state.
 */
const ROUND_FACTOR = 20;
/** A snapshot fails when more keys wait for resending. This bounds memory and the last turn. */
export const CHANGED_KEYS_MAX = 250_000;
/**
 * After a round of resending, the scan sends at least one message for every this many messages of
 * the round. It therefore reaches its end even if keys change faster than they are sent.
 */
const SCAN_SHARE = 3;
/**
 * The maximum number of 64 KiB chunks in flight to another cluster: 2 MiB, or 160 Mbit/s at a round
 * trip of 100 ms.
 */
const REMOTE_CHUNKS_MAX = 32;
/**
 * The maximum number of chunks in flight within a cluster: 512 KiB for each sync of the receiver,
 * or 50 MB/s at 10 ms per sync.
 */
const LOCAL_CHUNKS_MAX = 8;

/** The services that a sender needs from its host. */
export interface SenderHost {
  readonly self: MemberId;
  readonly world: Pick<GroupWorld, "store" | "rng" | "observer" | "portions" | "links" | "clock">;
  /** Sends a message and resolves to true if the receiver has accepted it. */
  sendAndWait(to: MemberId, message: HostMessage): Promise<boolean>;
  replica(group: GroupId): Replica | undefined;
  /** Reports the outcome of a snapshot, exactly once for each that was started. */
  sent(
    group: GroupId,
    report: { readonly to: MemberId; readonly index: LogIndex; readonly delivered: boolean },
  ): void;
}

interface Work {
  readonly group: GroupId;
  readonly request: SnapshotRequest;
}

/** Sends one snapshot at a time. */
export class SnapshotSender {
  private readonly host: SenderHost;
  private readonly portions: SnapshotPortions;
  private readonly works: Work[] = [];
  private isRunning = false;

  constructor(host: SenderHost) {
    this.host = host;
    this.portions = host.world.portions ?? PORTIONS;
  }

  /** Queues a snapshot, which is sent after the earlier ones have ended. */
  start(group: GroupId, request: SnapshotRequest): void {
    this.works.push({ group, request });
    if (!this.isRunning) void this.run();
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    for (;;) {
      const work = this.works.shift();
      if (work === undefined) break;
      const index = await this.sendOne(work);
      const { to } = work.request;
      this.host.sent(work.group, { to, index: index ?? 0, delivered: index !== undefined });
    }
    this.isRunning = false;
  }

  /** Sends one snapshot, and returns the index of the snapshot that was delivered. */
  private async sendOne({ group, request }: Work): Promise<LogIndex | undefined> {
    const { world } = this.host;
    const replica = this.host.replica(group);
    if (replica === undefined) return undefined;
    const snapshot = nameOf(world.rng.bytes(12));
    const name = { group, snapshot };
    const state = replica.appliedState;
    const { changed, isComplete } = followChanges(replica, request);
    const isCurrent = (): boolean => isComplete() && this.isCurrent(replica, request, state);
    const isRemote = world.links.isRemote?.(request.to) ?? false;
    const window = new SendWindow(world.clock, isRemote ? REMOTE_CHUNKS_MAX : LOCAL_CHUNKS_MAX);
    let bytes = 0;
    try {
      if (!(await this.host.sendAndWait(request.to, { kind: "begin", ...name }))) return undefined;
      const send = async (parts: Iterable<readonly SnapshotItem[]>): Promise<boolean> => {
        for (const items of parts) {
          const size = items.reduce((sum, item) => sum + itemBytes(item), 0);
          if (!(await window.waitForRoom(size))) return false;
          if (!isCurrent()) return false;
          window.add(this.host.sendAndWait(request.to, { kind: "chunk", ...name, items }), size);
          bytes += size;
        }
        // A key occurs once in these parts, but may occur again in the next ones.
        return window.drain();
      };
      // A replica that has failed meanwhile may have staged half an entry, and must not settle.
      if (!(await this.sendRecords(send, changed, state.number)) || !isCurrent()) return undefined;
      // Entries that changed no key are not reflected in the state's record yet, such as the entry
      // that made the receiver a member.
      await state.settle();
      if (!isCurrent()) return undefined;
      const last = this.lastTurn(replica, request, { changed, snapshot });
      if (!(await send(last.parts))) return undefined;
      const { record, frame, index } = last;
      if (!(await this.host.sendAndWait(request.to, { kind: "end", ...name, record, frame }))) {
        return undefined;
      }
      world.observer.snapshot("sent", bytes);
      replica.log.info("snapshot sent", { to: request.to, index, bytes });
      return index;
    } catch (cause: unknown) {
      if (!isDamage(cause)) throw cause;
      // The state is recovered from the other replicas, and the next leader sends it.
      if (this.isCurrent(replica, request, state)) replica.stateDamaged(errorMessage(cause));
      return undefined;
    } finally {
      state.follower = undefined;
    }
  }

  /** Sends all records, and the changed ones again until few are left. False if `send` fails. */
  private async sendRecords(
    send: (parts: Iterable<readonly SnapshotItem[]>) => Promise<boolean>,
    changed: Set<string>,
    number: number,
  ): Promise<boolean> {
    const { lastKeys } = this.portions;
    const scan = { isOver: false, owed: 0 };
    function* counted<Part>(parts: Iterable<Part>): Iterable<Part> {
      for (const part of parts) {
        scan.owed += 1;
        yield part;
      }
    }
    const resend = (): Promise<boolean> => {
      const keys = [...changed];
      changed.clear();
      scan.owed = 0;
      return send(counted(this.valuesOf(keys, number)));
    };
    const records = this.records(number)[Symbol.iterator]();
    function* untilRound(): Iterable<readonly SnapshotItem[]> {
      for (let next = records.next(); next.done !== true; next = records.next()) {
        yield next.value;
        scan.owed -= SCAN_SHARE;
        if (scan.owed <= 0 && changed.size > lastKeys * ROUND_FACTOR) return;
      }
      scan.isOver = true;
    }
    for (;;) {
      if (!(await send(untilRound()))) return false;
      if (scan.isOver) break;
      if (!(await resend())) return false;
    }
    for (let round = 0; round < ROUNDS_MAX && changed.size > lastKeys; round += 1) {
      if (!(await resend())) return false;
    }
    return true;
  }

  private isCurrent(
    replica: Replica,
    request: SnapshotRequest,
    state: Replica["appliedState"],
  ): boolean {
    return (
      this.host.replica(replica.id) === replica &&
      replica.appliedState === state &&
      replica.leadsTerm(request.term)
    );
  }

  /** Yields all records of the state except its own record, one message at a time. */
  private *records(number: number): Iterable<readonly SnapshotItem[]> {
    for (const range of stateRanges(number)) {
      let start: Uint8Array | undefined = range.start;
      while (start !== undefined) {
        const { items, next } = this.slice(start, range, number);
        start = next;
        if (items.length > 0) yield items;
      }
    }
  }

  private slice(
    start: Uint8Array,
    range: StoreRange,
    number: number,
  ): { readonly items: readonly SnapshotItem[]; readonly next: Uint8Array | undefined } {
    const { messageBytes, turnRecords } = this.portions;
    const own = keyText(shardKey(number));
    const items: SnapshotItem[] = [];
    let bytes = 0;
    let count = 0;
    const from = { start, end: range.end };
    for (const { key, value, index } of this.host.world.store.scan(from, { limit: turnRecords })) {
      count += 1;
      if (keyText(key) !== own) {
        const item = { key: copyOf(key), value, index };
        items.push(item);
        bytes += itemBytes(item);
      }
      if (bytes >= messageBytes || count === turnRecords) return { items, next: keyAfter(key) };
    }
    return { items, next: undefined };
  }

  private *valuesOf(keys: Iterable<string>, number: number): Iterable<readonly SnapshotItem[]> {
    const own = keyText(shardKey(number));
    let items: SnapshotItem[] = [];
    let bytes = 0;
    for (const text of keys) {
      if (text === own) continue;
      const key = keyBytes(text);
      const stored = this.host.world.store.get(key);
      const item = { key, value: stored?.value, index: stored?.index ?? 0 };
      items.push(item);
      bytes += itemBytes(item);
      if (bytes < this.portions.messageBytes) continue;
      yield items;
      items = [];
      bytes = 0;
    }
    if (items.length > 0) yield items;
  }

  /** Reads the last changes and the state's record in one turn, so that they are consistent. */
  private lastTurn(
    replica: Replica,
    request: SnapshotRequest,
    rest: { readonly changed: ReadonlySet<string>; readonly snapshot: string },
  ): {
    readonly parts: readonly (readonly SnapshotItem[])[];
    readonly record: Uint8Array;
    readonly frame: Rope;
    readonly index: LogIndex;
  } {
    const state = replica.appliedState;
    // A commit may be visible before its callback has run, so include its keys too.
    const keys = new Set([...rest.changed, ...state.unsettledKeys()]);
    let record = state.storedRecord();
    let parts = [...this.valuesOf(keys, state.number)];
    for (let seen = record; ; seen = record) {
      record = state.storedRecord();
      if (isEqual(seen, record)) break;
      // Another commit has just become visible, so read the values again.
      parts = [...this.valuesOf(keys, state.number)];
    }
    const { applied } = decodeStateRecord(record);
    const base = replica.baseAt(applied);
    const handle = rest.snapshot as SnapshotHandle;
    const message = snapshotMessage(this.host.self, request, { base, handle });
    const messages = [{ group: replica.id, message }];
    const frame = encodeFrame({ from: message.from, to: request.to, messages });
    return { parts, record, frame, index: base.index };
  }
}

/** Collects the keys that change from now on, until the state's `follower` is reset. */
function followChanges({ appliedState: state, log }: Replica, { to }: SnapshotRequest) {
  const changed = new Set<string>();
  let isComplete = true;
  state.follower = (keys) => {
    for (const key of keys) changed.add(key);
    if (changed.size <= CHANGED_KEYS_MAX) return;
    isComplete = false;
    state.follower = undefined;
    log.warn("writes have outpaced a snapshot, which will begin again", { to });
  };
  return { changed, isComplete: () => isComplete };
}

function nameOf(bytes: Uint8Array): string {
  let name = "";
  for (const byte of bytes) name += byte.toString(16).padStart(2, "0");
  return name;
}

function isEqual(one: Uint8Array, two: Uint8Array): boolean {
  return one.byteLength === two.byteLength && one.every((byte, at) => byte === two[at]);
}

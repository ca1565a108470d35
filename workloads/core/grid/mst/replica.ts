// One member of an Mst group, without I/O. It keeps a tree of the durable objects, pulls from the
// other members, and tracks acknowledgements, the cut and the clock. The driver stores objects,
// merges incoming ones and supplies the time.
//
// Order of duties, which the effects rely on:
//   - `applied` is called after an object's new state is durable, never before;
//   - `merge` is answered by `applied` for each object that changed and then `merged`;
//   - `persist` is answered by `persisted` once the record is durable;
//   - `purge` means: remove the tombstones up to the cut from every object, `applied` for each,
//     then `purged`. An interrupted purge is harmless; it is asked for again. Writes, merges and
//     purges of one object are planned one on top of the other: a write that was planned before a
//     purge and is stored after it would bring back what was purged.
import { assert, assertNever } from "#api/base/index.ts";

import type { Documents, ObjectState } from "../merge/index.ts";
import { decodeObject, digestInput, purgeObject, STAMPS_PER_MS, timeOfMs } from "../merge/index.ts";
import { AckTable } from "./acks.ts";
import type {
  DurableMark,
  IncomingObject,
  MergeEffect,
  MstEffect,
  PullFailure,
} from "./effects.ts";
import { Heard } from "./heard.ts";
import { ClockSkew, WITHHELD, type HybridClock } from "./hlc.ts";
import type {
  FetchReply,
  FetchRequest,
  Header,
  MstMessage,
  ObjectPiece,
  RootReply,
  RootRequest,
} from "./messages.ts";
import { keyBytesMax, pageBytes, REPLY_BYTES_MAX } from "./messages.ts";
import { PullWalk, type PulledObject } from "./pull.ts";
import { MST_TIMES, type MstTimes, type Now } from "./times.ts";
import type { Digest, Digester, KeyRange, PageView } from "./tree.ts";
import { MerkleSearchTree } from "./tree.ts";

interface Pull {
  readonly id: number;
  readonly walk: PullWalk;
  readonly startedMs: number;
  promise: number;
  step: number;
  lastMs: number;
  sentWallMs: number;
  isMerging: boolean;
}

const WHOLE: KeyRange = { low: undefined, high: undefined };
/** The promise of a member that has stopped writing, so that its tree has all its writes. */
const FOREVER = Number.MAX_SAFE_INTEGER;

/** One member of the group of one partition. */
export class MstReplica {
  readonly clock: HybridClock;
  readonly skew = new ClockSkew();
  readonly #tree: MerkleSearchTree;
  readonly #digest: Digester;
  readonly #documents: Documents;
  readonly #bytesOf: (id: string) => Uint8Array | undefined;
  readonly #times: MstTimes;
  readonly #self: string;
  readonly #keeps: (id: string) => boolean;
  readonly #acks: AckTable;
  readonly #pulls = new Map<string, Pull>();
  readonly #known = new Heard();
  #members: readonly string[] = [];
  #generation = 0;
  #mark: DurableMark;
  #wanted: DurableMark;
  #nextPull = 1;
  #purging: number | undefined;
  #isRetired = false;

  /**
   * `bytesOf` reads an object's durable canonical bytes. `mark` is the last one persisted; a new
   * member of a running group begins with `{ack: 0, cut: 0, joined: false}`, and the first members
   * of a new group with `joined: true`. `self` is the member's name if it differs from the node in
   * its stamps. Objects for which `keeps` is true keep their tombstones regardless of the cut, and
   * the driver must leave them out of purges too.
   */
  constructor(options: {
    readonly clock: HybridClock;
    readonly digest: Digester;
    readonly documents: Documents;
    readonly bytesOf: (id: string) => Uint8Array | undefined;
    readonly mark: DurableMark;
    readonly times?: MstTimes;
    readonly self?: string;
    readonly keeps?: (id: string) => boolean;
  }) {
    this.clock = options.clock;
    this.#self = options.self ?? options.clock.node;
    this.#keeps = options.keeps ?? (() => false);
    this.#digest = options.digest;
    this.#documents = options.documents;
    this.#bytesOf = options.bytesOf;
    this.#times = options.times ?? MST_TIMES;
    this.#mark = options.mark;
    this.#wanted = options.mark;
    this.#tree = new MerkleSearchTree(options.digest);
    this.#acks = new AckTable({ self: this.#self, ack: options.mark.ack });
  }

  /** The number of objects in the tree, including dead ones. */
  get count(): number {
    return this.#tree.count;
  }

  /** The root digest of the tree. Replicas with equal roots and equal cuts have equal contents. */
  get root(): Digest {
    return this.#tree.root;
  }

  /** The durable acknowledgement and cut, and whether the member may serve requests. */
  get mark(): DurableMark {
    return this.#mark;
  }

  /** The current mark, which the driver writes on every `persist` effect. */
  get wanted(): DurableMark {
    return this.#wanted;
  }

  /**
   * Returns the digest of an object's durable state. Together with the version, it identifies the
   * object's content.
   */
  digestOf(id: string): Digest | undefined {
    return this.#tree.get(id);
  }

  /** Switches to a new generation, and aborts the pulls in progress. */
  setGeneration(generation: number, members: readonly string[]): readonly MstEffect[] {
    assert(generation >= this.#generation, "generations only grow");
    const isSame =
      members.length === this.#members.length &&
      members.every((member) => this.#members.includes(member));
    if (generation === this.#generation && isSame) return [];
    this.#generation = generation;
    this.#members = members;
    // Keep only the durable ack, which headers announce, or a new member could write below it.
    this.#acks.setMembers(members, this.#mark.ack);
    this.skew.keep(members);
    this.#known.keep(members);
    return [...this.#pulls.keys()].map((from) => this.#fail(from, "Superseded"));
  }

  /** Updates the tree once an object's new state is durable. Undefined removes the object. */
  applied(id: string, state: ObjectState | undefined): void {
    this.placed(id, state && this.#digest(digestInput(state, this.#documents)));
  }

  /** Like `applied`, for an object whose digest is already known. Undefined removes it. */
  placed(id: string, digest: Digest | undefined): void {
    if (digest === undefined) this.#tree.delete(id);
    else this.#tree.set(id, digest);
  }

  /** Iterates over the ids after `id`, including deleted objects. Invalid after any change. */
  idsAfter(id: string | undefined): Iterable<string> {
    return this.#tree.keys({ low: id, high: undefined });
  }

  /** Declares that this member has stopped writing, and that all its writes are in its tree. */
  retire(): void {
    this.#isRetired = true;
  }

  /** The other members from which no pull was completed in this generation. */
  get unpulled(): readonly string[] {
    return this.#acks.missing;
  }

  /** Whether all other members have retired, and all their writes are merged here. */
  get hasAll(): boolean {
    return this.#others.every((member) => this.#acks.hasFrom(member, FOREVER));
  }

  /** Whether the last completed pull from every other member began at most `boundMs` ago. */
  isFresh(boundMs: number, monotonicMs: number): boolean {
    return this.#others.every((member) => {
      const startedMs = this.#known.sinceMs(member);
      return startedMs !== undefined && monotonicMs - startedMs <= boundMs;
    });
  }

  /**
   * Returns the age of this replica's data: the longest time since the last completed pull from
   * another member began. A member that was not pulled from yet counts from `sinceMs`. Returns 0
   * without other members. If `among` is given, only those members count.
   */
  ageMs(monotonicMs: number, sinceMs: number, among?: ReadonlySet<string>): number {
    const counted = this.#others.filter((member) => among?.has(member) ?? true);
    const ages = counted.map((member) => monotonicMs - (this.#known.sinceMs(member) ?? sinceMs));
    return Math.max(0, ...ages);
  }

  /**
   * The other members from which no pull was completed since we started, since the last pull
   * failed, or since they restarted. Such a member may hold the only copy of writes that it has
   * acknowledged.
   */
  get unheard(): readonly string[] {
    return this.#others.filter((member) => !this.#known.isLevel(member));
  }

  get #others(): readonly string[] {
    return this.#members.filter((member) => member !== this.#self);
  }

  /**
   * Whether this replica has all writes that `member` made up to this stamp time. Undefined if
   * `member` is not in the generation, so that the answer is unknown.
   */
  hasFrom(member: string, time: number): boolean | undefined {
    if (member === this.#self) return true;
    return this.#members.includes(member) ? this.#acks.hasFrom(member, time) : undefined;
  }

  /** Begins to pull from a member, unless a pull from it is under way. */
  pull(from: string, now: Now): readonly MstEffect[] {
    if (this.#pulls.has(from) || !this.#others.includes(from)) return [];
    const id = this.#nextPull++;
    this.#pulls.set(from, {
      id,
      walk: new PullWalk(this.#tree),
      startedMs: now.monotonicMs,
      promise: 0,
      step: 0,
      lastMs: now.monotonicMs,
      sentWallMs: now.wallMs,
      isMerging: false,
    });
    const header = this.#header(now);
    const message: RootRequest = { kind: "root", pull: id, header, digest: this.#tree.root };
    return [{ kind: "send", to: from, message }];
  }

  /** Fails the pulls that have timed out, and advances the cut. */
  tick(now: Now): readonly MstEffect[] {
    const effects: MstEffect[] = [];
    for (const [from, pull] of this.#pulls) {
      const isLate = now.monotonicMs - pull.lastMs > this.#times.pullTimeoutMs;
      if (isLate && !pull.isMerging) effects.push(this.#fail(from, "Timeout"));
    }
    // Keep the high-water mark ahead, or our promise and the group's cut could not advance.
    const highWater = this.clock.wantedReserve(now.wallMs);
    if (highWater !== undefined) effects.push({ kind: "reserve", highWater });
    const acknowledged = this.#acks.cut(this.#mark.ack, this.clock.promise(now.wallMs));
    // Limit the cut to the current time: a purge also removes data that expires up to the cut, and
    // promises can be ahead of the clock.
    const cut = Math.min(acknowledged, timeOfMs(now.wallMs));
    const step = this.#times.cutStepMs * STAMPS_PER_MS;
    if (this.#mark.joined && cut >= this.#mark.cut + step) effects.push(...this.#wantPurge(cut));
    return effects;
  }

  /** Handles a message from a member. Messages from other senders are dropped. */
  receive(from: string, message: MstMessage, now: Now): readonly MstEffect[] {
    if (!this.#members.includes(from)) return [];
    const isAnswer = message.kind !== "root" && message.kind !== "fetch";
    if (message.header.generation !== this.#generation) {
      return isAnswer
        ? this.#failIfCurrent(from, message.pull, "Generation")
        : [this.#refuse(from, message.pull, "Generation", now)];
    }
    const effects = this.#heard(from, message.header);
    if (effects.some(({ kind }) => kind === "resync")) return effects;
    return [...effects, ...this.#dispatch(from, message, now)];
  }

  /** Fails a pull whose request was lost. */
  lost(to: string, pull: number): readonly MstEffect[] {
    return this.#failIfCurrent(to, pull, "Lost");
  }

  /** Continues the pull once the objects of this merge effect are durable and applied. */
  merged({ from, pull: id }: MergeEffect, now: Now): readonly MstEffect[] {
    // A superseded pull must not advance the one that replaced it.
    const pull = this.#current(from, id);
    if (pull === undefined || !pull.isMerging) return [];
    pull.isMerging = false;
    return this.#advance(from, pull, now);
  }

  /** Records that this mark is durable. */
  persisted(mark: DurableMark): void {
    assert(mark.ack >= this.#mark.ack && mark.cut >= this.#mark.cut, "marks only grow");
    this.#mark = mark;
  }

  /** Records that all tombstones up to the cut have been purged. */
  purged(cut: number): readonly MstEffect[] {
    if (this.#purging !== cut) return [];
    this.#purging = undefined;
    return [this.#persist({ ...this.#wanted, cut: Math.max(cut, this.#wanted.cut) })];
  }

  #dispatch(from: string, message: MstMessage, now: Now): readonly MstEffect[] {
    switch (message.kind) {
      case "root":
        this.#known.asked(from, message.pull);
        return [this.#answerRoot(from, message, now)];
      case "fetch":
        return [this.#answerFetch(from, message, now)];
      case "root-reply":
        return this.#rootReply(from, message, now);
      case "fetch-reply":
        return this.#fetchReply(from, message, now);
      case "refused":
        return this.#failIfCurrent(from, message.pull, message.reason);
      default:
        return assertNever(message);
    }
  }

  #heard(from: string, header: Header): readonly MstEffect[] {
    this.#acks.heard(from, header.ack);
    // The peer assumes that it has all writes up to its ack, so we must stamp above it.
    this.clock.advance(header.ack);
    if (header.cut <= this.#mark.cut) return [];
    // All replicas acknowledge a cut before any of them purges. If this replica has not
    // acknowledged the sender's cut, the others purged without counting it.
    if (this.#mark.joined && header.cut > this.#mark.ack) {
      this.#pulls.clear();
      return [{ kind: "resync" }];
    }
    return this.#wantPurge(header.cut);
  }

  #wantPurge(cut: number): readonly MstEffect[] {
    if (this.#purging !== undefined && this.#purging >= cut) return [];
    this.#purging = cut;
    return [{ kind: "purge", cut }];
  }

  #answerRoot(from: string, message: RootRequest, now: Now): MstEffect {
    const { pull, header } = message;
    // A resyncing replica may restore data newer than our cut, so the cut must not move then.
    const isMoving = this.#purging !== undefined || this.#wanted.cut > this.#mark.cut;
    if (isMoving && header.ack === 0) return this.#refuse(from, pull, "Joining", now);
    const digest = this.#tree.root;
    // Send no page while joining: this member has written nothing, and the others hold its data.
    const isSame = digest === message.digest || !this.#mark.joined;
    const reply: RootReply = {
      kind: "root-reply",
      pull,
      header: this.#header(now),
      promise: this.#isRetired ? FOREVER : this.clock.promise(now.wallMs),
      digest,
      page: isSame ? undefined : this.#tree.range(WHOLE),
    };
    return { kind: "send", to: from, message: reply };
  }

  #answerFetch(from: string, message: FetchRequest, now: Now): MstEffect {
    if (!this.#mark.joined) return this.#refuse(from, message.pull, "Joining", now);
    let room = REPLY_BYTES_MAX;
    const objects: ObjectPiece[] = [];
    for (const { id, offset } of message.wants) {
      if (room <= 0) break;
      const piece = this.#pieceOf(id, offset, room);
      objects.push(piece);
      room -= piece.bytes.byteLength + keyBytesMax(id) + 32;
      if (piece.offset + piece.bytes.byteLength < piece.total) room = 0;
    }
    const pages: (PageView | undefined)[] = [];
    for (const range of message.ranges) {
      if (room <= 0) break;
      const page = this.#tree.range(range);
      pages.push(page);
      room -= page === undefined ? 2 : pageBytes(page);
    }
    const { pull, step } = message;
    const header = this.#header(now);
    return {
      kind: "send",
      to: from,
      message: { kind: "fetch-reply", pull, step, header, pages, objects },
    };
  }

  #pieceOf(id: string, offset: number, room: number): ObjectPiece {
    const digest = this.#tree.get(id);
    const bytes = digest === undefined ? undefined : this.#bytesOf(id);
    if (digest === undefined || bytes === undefined) {
      return { id, digest: "", offset: 0, total: 0, bytes: new Uint8Array(0) };
    }
    const from = offset < bytes.byteLength ? offset : 0;
    const piece = bytes.subarray(from, from + room);
    return { id, digest, offset: from, total: bytes.byteLength, bytes: piece };
  }

  #rootReply(from: string, message: RootReply, now: Now): readonly MstEffect[] {
    const pull = this.#current(from, message.pull);
    if (pull === undefined || pull.step !== 0) return [];
    const middleMs = (pull.sentWallMs + now.wallMs) / 2;
    this.skew.sample(from, message.header.clockMs - middleMs);
    const isStale = message.page !== undefined && this.#isStale(message.header);
    if (isStale) return [this.#fail(from, "Stale")];
    pull.promise = message.promise;
    pull.walk.compare(WHOLE, message.page);
    return this.#advance(from, pull, now);
  }

  /**
   * Whether the peer may still hold data that we have purged. A lone replica has a cut but no ack.
   */
  #isStale({ ack, cut }: Header): boolean {
    return Math.max(ack, cut) < this.#mark.cut;
  }

  #fetchReply(from: string, message: FetchReply, now: Now): readonly MstEffect[] {
    const pull = this.#current(from, message.pull);
    if (pull === undefined || pull.step !== message.step || pull.isMerging) return [];
    if (this.#isStale(message.header)) return [this.#fail(from, "Stale")];
    const taken = pull.walk.take(message);
    if ("malformed" in taken) return [this.#fail(from, "Malformed")];
    const objects = this.#decode(taken, now);
    if (objects === undefined) return [this.#fail(from, "Malformed")];
    if (objects.length === 0) return this.#advance(from, pull, now);
    pull.isMerging = true;
    return [{ kind: "merge", from, pull: pull.id, objects }];
  }

  /** Decodes pulled objects and purges them up to our cut; undefined if any is malformed. */
  #decode(pulled: readonly PulledObject[], now: Now): readonly IncomingObject[] | undefined {
    const objects: IncomingObject[] = [];
    for (const { id, bytes } of pulled) {
      const decoded = decodeObject(bytes);
      if (decoded === undefined) return undefined;
      this.clock.observe(decoded.modified.time, now.wallMs);
      const cut = this.#keeps(id) ? 0 : Math.max(this.#mark.cut, this.#purging ?? 0);
      const state = purgeObject(decoded, cut);
      if (state !== undefined) objects.push({ id, state });
    }
    return objects;
  }

  #advance(from: string, pull: Pull, now: Now): readonly MstEffect[] {
    const ask = pull.walk.next();
    if (ask === undefined) return this.#finish(from, pull, now);
    pull.step += 1;
    pull.lastMs = now.monotonicMs;
    const message: FetchRequest = {
      kind: "fetch",
      pull: pull.id,
      step: pull.step,
      header: this.#header(now),
      ...ask,
    };
    return [{ kind: "send", to: from, message }];
  }

  #finish(from: string, pull: Pull, now: Now): readonly MstEffect[] {
    this.#pulls.delete(from);
    if (pull.promise !== WITHHELD) this.#known.pulled(from, pull.startedMs);
    this.#acks.pulled(from, pull.promise);
    const effects: MstEffect[] = [];
    const ack = this.#acks.ack();
    const joined = this.#wanted.joined || this.unpulled.length === 0;
    // The member may write from now on. Reserve a mark, so that it stamps above all acks it has
    // seen even after a restart.
    const highWater = this.clock.wantedReserve(now.wallMs);
    if (joined && !this.#wanted.joined && highWater !== undefined) {
      effects.push({ kind: "reserve", highWater });
    }
    if (ack > this.#wanted.ack || joined !== this.#wanted.joined) {
      effects.push(this.#persist({ ...this.#wanted, ack, joined }));
    }
    return effects;
  }

  #persist(mark: DurableMark): MstEffect {
    this.#wanted = mark;
    return { kind: "persist" };
  }

  #current(from: string, id: number): Pull | undefined {
    const pull = this.#pulls.get(from);
    return pull?.id === id ? pull : undefined;
  }

  #failIfCurrent(from: string, id: number, reason: PullFailure): readonly MstEffect[] {
    return this.#current(from, id) === undefined ? [] : [this.#fail(from, reason)];
  }

  #fail(from: string, reason: PullFailure): MstEffect {
    this.#pulls.delete(from);
    if (reason !== "Superseded") this.#known.failed(from);
    if (reason === "Lost" || reason === "Timeout") this.skew.forget(from);
    return { kind: "pull-failed", from, reason };
  }

  #refuse(to: string, pull: number, reason: "Generation" | "Joining", now: Now): MstEffect {
    const header = this.#header(now);
    return { kind: "send", to, message: { kind: "refused", pull, header, reason } };
  }

  #header(now: Now): Header {
    const { ack, cut } = this.#mark;
    return { generation: this.#generation, ack, cut, clockMs: now.wallMs };
  }
}

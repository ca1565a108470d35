// Tracks which writes each member has merged, and derives the cut below which tombstones may be
// purged. Every member of the generation must have acknowledged that cut.
//
// When a pull from member j begins, j promises that all its writes up to time p are in its tree. A
// member that completes the pull therefore has every write of j up to p. Once it has pulled from
// every member of the generation, it has all writes up to the smallest p, which is its ack. Former
// members cannot add writes, because messages of other generations are refused, and writes that
// they left with one member arrive with the pull from that member. So a promise counts only within
// its generation, while an ack stays true once it is reached.

/** One member's record of the promises and acks of all members, in units of `Stamp.time`. */
export class AckTable {
  readonly #self: string;
  #others: readonly string[] = [];
  #floor: number;
  readonly #promises = new Map<string, number>();
  readonly #acks = new Map<string, number>();

  /** `ack` is the durable ack from before a restart, or 0 for a new member. */
  constructor(options: { readonly self: string; readonly ack: number }) {
    this.#self = options.self;
    this.#floor = options.ack;
  }

  /** Starts a generation. All promises are discarded, and only our durable ack is kept. */
  setMembers(members: readonly string[], durableAck: number): void {
    this.#floor = durableAck;
    this.#promises.clear();
    this.#others = members.filter((member) => member !== this.#self);
    for (const member of this.#acks.keys()) {
      if (!members.includes(member)) this.#acks.delete(member);
    }
  }

  /** Records a completed pull from `member`, with the promise it gave when the pull began. */
  pulled(member: string, promise: number): void {
    if (!this.#others.includes(member)) return;
    this.#promises.set(member, Math.max(promise, this.#promises.get(member) ?? 0));
  }

  /** Records the ack that `member` reports. 0 means that it is resyncing, and resets its ack. */
  heard(member: string, ack: number): void {
    if (!this.#others.includes(member)) return;
    this.#acks.set(member, ack === 0 ? 0 : Math.max(ack, this.#acks.get(member) ?? 0));
  }

  /** Whether this replica has merged all writes that `member` made up to this time. */
  hasFrom(member: string, time: number): boolean {
    return time <= Math.max(this.#promises.get(member) ?? 0, this.ack());
  }

  /** Our ack: the time up to which all writes of all replicas are merged here. */
  ack(): number {
    if (this.#others.length === 0) return this.#floor;
    const promises = this.#others.map((member) => this.#promises.get(member) ?? 0);
    return Math.max(this.#floor, Math.min(...promises));
  }

  /** The other members from which this replica has not pulled in this generation. */
  get missing(): readonly string[] {
    return this.#others.filter((member) => !this.#promises.has(member));
  }

  /**
   * Returns the latest cut that every member is known to have acknowledged. `ownAck` is this
   * replica's durable acknowledgement. `alone` is the result if there are no other members: this
   * replica's own promise.
   */
  cut(ownAck: number, alone: number): number {
    if (this.#others.length === 0) return alone;
    return Math.min(ownAck, ...this.#others.map((member) => this.#acks.get(member) ?? 0));
  }
}

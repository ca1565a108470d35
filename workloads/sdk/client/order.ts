// The order of one client's calls on one object (docs/design/client.md).
//
// A call that has failed holds back the later ones until it has ended or is stored. A call that was
// held back does the same, so what a user does during an outage takes effect in order.

/** The calls that may end after a failure before new ones go out together again. */
const DRAIN_MAX = 1_000;
/** More open calls on one object are concurrent callers, which would starve one at a time. */
const CROWD = 100;

/** The open calls on one object. */
export interface Line {
  /** The calls that hold back later ones, oldest first. */
  readonly holders: Place[];
  entered: number;
  left: number;
  /** The value of `left` at the last failure. */
  leftAtFailure: number;
}

/** The place of one call. */
export class Place {
  readonly #lines: Map<string, Line>;
  readonly #path: string;
  readonly #line: Line;
  readonly #number: number;
  /** Set when the call begins to hold, and resolved when it leaves. */
  #held: Promise<void> | undefined;
  #release: (() => void) | undefined;

  constructor(lines: Map<string, Line>, path: string, isStrict: boolean) {
    this.#lines = lines;
    this.#path = path;
    this.#line = lines.get(path) ?? { holders: [], entered: 0, left: 0, leftAtFailure: 0 };
    lines.set(path, this.#line);
    this.#number = this.#line.entered += 1;
    if (isStrict) this.#hold();
    else void this.turn(true);
  }

  get holds(): boolean {
    return this.#held !== undefined;
  }

  /** Undefined if the call may be sent. Otherwise ask again when the promise has resolved. */
  turn(isUnsent: boolean): Promise<void> | undefined {
    const { holders, left, leftAtFailure } = this.#line;
    if (holders.length === 0 || (holders[0] as Place).#number >= this.#number) return undefined;
    if (isUnsent && left - leftAtFailure < DRAIN_MAX) this.#hold();
    return (holders[this.#indexBefore()] as Place).#held;
  }

  /** Notes that the call is delayed. If `isLoad`, the number of calls may be the cause. */
  fail(isLoad: boolean): void {
    const line = this.#line;
    if (isLoad && line.entered - line.left > CROWD) return;
    line.leftAtFailure = line.left;
    this.#hold();
  }

  /** Call it once, when the call has ended or is stored. */
  leave(): void {
    const line = this.#line;
    if (this.holds) line.holders.splice(line.holders.indexOf(this), 1);
    this.#release?.();
    if ((line.left += 1) === line.entered) this.#lines.delete(this.#path);
  }

  #hold(): void {
    if (this.holds) return;
    this.#held = new Promise((resolve) => (this.#release = resolve));
    this.#line.holders.splice(this.#indexBefore() + 1, 0, this);
  }

  #indexBefore(): number {
    return this.#line.holders.findLastIndex((other) => other.#number < this.#number);
  }
}

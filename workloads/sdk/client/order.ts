// The order of one client's calls on one object (docs/design/client.md).
//
// A call that has failed holds back the later ones until it has ended or is stored. A call that was
// held back does the same, so what a user does during an outage takes effect in order.

/** More calls at once come from concurrent callers, which would starve one at a time. */
const CROWD = 100;

/** The open calls of one client. */
export interface Lines {
  readonly byPath: Map<string, Line>;
  open: number;
}

/** The open calls on one object. */
interface Line {
  /** The newest of the holders, which are the calls that later ones wait for. */
  last?: Place | undefined;
  entered: number;
  left: number;
  /** When the present second has begun, and the value of `entered` then. */
  second: readonly [atMs: number, entered: number];
  /** Set by too many calls in a second, and never reset. */
  isCrowded: boolean;
  /** How many more calls may join the backlog. A failure sets Infinity, until a holder leaves. */
  room: number;
}

/** The place of one call. */
export class Place {
  readonly #lines: Lines;
  readonly #path: string;
  readonly #line: Line;
  readonly #number: number;
  /** Set when the call begins to hold, and resolved when it leaves. */
  #held: Promise<void> | undefined;
  #release: (() => void) | undefined;
  /** The holders next to this one. */
  #earlier: Place | undefined;
  #later: Place | undefined;

  constructor(lines: Lines, path: string, isStrict: boolean) {
    const nowMs = performance.now();
    const empty: Line = { entered: 0, left: 0, second: [nowMs, 0], isCrowded: false, room: 0 };
    const line = lines.byPath.get(path) ?? empty;
    lines.byPath.set(path, line);
    lines.open += 1;
    [this.#lines, this.#path, this.#line] = [lines, path, line];
    if (nowMs - line.second[0] >= 1_000) line.second = [nowMs, line.entered];
    this.#number = line.entered += 1;
    line.isCrowded ||= line.entered - line.second[1] > CROWD;
    if (isStrict) this.#hold();
    else void this.turn(true);
  }

  get holds(): boolean {
    return this.#held !== undefined;
  }

  /** Undefined if the call may be sent. Otherwise ask again when the promise has resolved. */
  turn(isUnsent: boolean): Promise<void> | undefined {
    const line = this.#line;
    const earlier = this.holds ? this.#earlier : this.#neighbors()[0];
    if (earlier === undefined) return undefined;
    if (isUnsent && !this.holds && !line.isCrowded && (line.room -= 1) >= 0) this.#hold();
    return earlier.#held;
  }

  /** Notes that the call will be retried. */
  fail(isOverload: boolean): void {
    // An overloaded class serves the newest call first, and a line would send it the oldest.
    if (this.#line.isCrowded || (isOverload && this.#lines.open > CROWD)) return;
    this.#line.room = Infinity;
    this.#hold();
  }

  /** Call it once, when the call has ended or is stored. */
  leave(): void {
    const line = this.#line;
    if (this.holds) {
      this.#link(this.#earlier, this.#later);
      if (line.room === Infinity) line.room = line.entered - line.left + CROWD;
    }
    this.#release?.();
    this.#lines.open -= 1;
    if ((line.left += 1) === line.entered) this.#lines.byPath.delete(this.#path);
  }

  #hold(): void {
    if (this.holds) return;
    this.#held = new Promise((resolve) => (this.#release = resolve));
    const [earlier, later] = this.#neighbors();
    this.#link(earlier, this);
    this.#link(this, later);
  }

  #link(earlier: Place | undefined, later: Place | undefined): void {
    if (earlier !== undefined) earlier.#later = later;
    if (later === undefined) this.#line.last = earlier;
    else later.#earlier = earlier;
  }

  /** The holders before and after a call that is none. */
  #neighbors(): readonly (Place | undefined)[] {
    let [earlier, later]: (Place | undefined)[] = [this.#line.last];
    while (earlier !== undefined && earlier.#number > this.#number) {
      [earlier, later] = [earlier.#earlier, earlier];
    }
    return [earlier, later];
  }
}

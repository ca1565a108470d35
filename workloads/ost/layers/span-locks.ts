import { groupOf, type Span } from "./spans.ts";

interface Holder {
  readonly span: Span;
  /** Resolves when the holder's work has ended; never rejects. */
  readonly ended: Promise<unknown>;
}

/**
 * Orders the work on one chain. Work on overlapping spans runs in the order of arrival, and
 * exclusive work runs alone. Work must not take another lock of the same chain.
 */
export class SpanLocks {
  /** The work that runs or waits, by group. */
  readonly #holders = new Map<number, Set<Holder>>();
  #exclusive: Promise<void> | undefined;

  /** Defined while exclusive work runs or waits. It resolves when that work has ended. */
  get exclusiveEnded(): Promise<void> | undefined {
    return this.#exclusive;
  }

  /** Runs `work` after all earlier work that is exclusive or overlaps `span`. */
  async run<T>(span: Span, work: () => Promise<T>): Promise<T> {
    const group = groupOf(span);
    const holders = this.#holders.get(group) ?? new Set();
    const earlier = [...holders].filter((one) => overlap(one.span, span)).map((one) => one.ended);
    if (this.#exclusive !== undefined) earlier.push(this.#exclusive);
    const result = earlier.length === 0 ? work() : Promise.all(earlier).then(work);
    const holder = { span, ended: result.catch(ignore) };
    this.#holders.set(group, holders.add(holder));
    try {
      return await result;
    } finally {
      holders.delete(holder);
      if (holders.size === 0) this.#holders.delete(group);
    }
  }

  /** Runs `work` after all earlier work, and before all later work. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    const earlier = [...this.#holders.values()].flatMap((set) => [...set].map((one) => one.ended));
    const result = Promise.all([...earlier, this.#exclusive]).then(work);
    const ended: Promise<void> = result.catch(ignore).then(() => {
      if (this.#exclusive === ended) this.#exclusive = undefined;
    });
    this.#exclusive = ended;
    return result;
  }
}

function overlap(a: Span, b: Span): boolean {
  return a.first < b.first + b.count && b.first < a.first + a.count;
}

/** The caller of the work gets its failure. Other waiters only need to know that it has ended. */
function ignore(): undefined {
  return undefined;
}

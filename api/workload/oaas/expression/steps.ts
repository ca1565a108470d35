// The cost model of CEL evaluation. A step is about the work of reading one character, and the
// whole budget takes some tens of milliseconds at worst.

/** The budget of one evaluation. */
export const STEPS_MAX = 1_000_000;

/** Steps for evaluating one node of the syntax tree, without its operands. */
export const NODE_STEPS = 10;

/** Creating an error records a stack trace, and loops go on after one. */
const ERROR_STEPS = 1_000;
/** The cost of loading a time zone, which happens again for each call. */
const TIME_ZONE_STEPS = 20_000;
/** Texts inside a list or map are only compared or copied, which is faster than reading them. */
const CHARACTERS_PER_COPY_STEP = 16;

type CallSteps = (operands: readonly unknown[]) => number;

const lengthOf = (value: unknown): number =>
  typeof value === "string" || Array.isArray(value) ? value.length : 0;

const search: CallSteps = ([text, part]) =>
  (Math.max(0, lengthOf(text) - lengthOf(part)) * lengthOf(part)) / CHARACTERS_PER_COPY_STEP;

const inTimeZone: CallSteps = (operands) => (operands.length > 1 ? TIME_ZONE_STEPS : 0);

/** Further steps of the functions that take more than linear time in their operands. */
export const CALL_STEPS: ReadonlyMap<string, CallSteps> = new Map<string, CallSteps>([
  ...["contains", "indexOf", "lastIndexOf", "split"].map((name) => [name, search] as const),
  ["join", ([items, separator]) => lengthOf(items) * lengthOf(separator)],
  // The library's pattern for a duration backtracks.
  ["duration", ([text]) => lengthOf(text) ** 3],
  ...["Date", "DayOfMonth", "DayOfWeek", "DayOfYear", "FullYear", "Month"]
    .concat("Hours", "Minutes", "Seconds")
    .map((part) => [`get${part}`, inTimeZone] as const),
]);

/** One instance, because an exhausted budget throws for every remaining item of a loop. */
const EXHAUSTED = new RangeError("the budget of steps is exhausted");

/** Counts the steps of one evaluation at a time. Spending throws once the budget is exhausted. */
export class Budget {
  #spent = 0;
  /**
   * The last error that was charged. An error propagates through every node above its origin, but
   * is charged only once.
   */
  #paidError: unknown;

  get isExhausted(): boolean {
    return this.#spent > STEPS_MAX;
  }

  /** Prepares for the next evaluation. */
  reset(): void {
    this.#spent = 0;
    this.#paidError = undefined;
  }

  spend(steps: number): void {
    this.#spent += steps;
    if (this.isExhausted) throw EXHAUSTED;
  }

  /**
   * Charges the cost of reading the whole value, which bounds every operation that is linear in its
   * size.
   */
  spendOnValue(value: unknown, depth = 0): void {
    if (typeof value === "string" || value instanceof Uint8Array) {
      this.spend(depth === 0 ? value.length : value.length / CHARACTERS_PER_COPY_STEP);
    } else if (typeof value === "object" && value !== null) {
      for (const item of itemsOf(value)) {
        this.spend(depth + 1);
        this.spendOnValue(item, depth + 1);
      }
    }
  }

  spendOnError(error: unknown): void {
    if (error === this.#paidError) return;
    this.#paidError = error;
    this.spend(ERROR_STEPS);
  }
}

/** The items of a list, or the keys and values of a map. */
function itemsOf(container: object): readonly unknown[] {
  if (Array.isArray(container)) return container;
  const entries = container instanceof Map ? [...container] : Object.entries(container);
  return entries.flat();
}

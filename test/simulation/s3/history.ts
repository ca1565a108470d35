import { checkLinearizable, type Model, tellViolation } from "../../support/linearizability.ts";

/** A write of the empty value is a delete. */
export type Input =
  | { readonly kind: "read" }
  | { readonly kind: "write"; readonly value: string; readonly expect?: string | undefined };

/**
 * Ends a call with the value that was read, "done" or "refused". Without an output, the call had no
 * effect.
 */
export type Finish = (output?: string) => void;

interface Call {
  readonly client: string;
  readonly key: string;
  readonly input: Input;
  readonly callAt: number;
  readonly era: number;
  /** The era in which the call ended for certain. */
  lastEra: number;
  told?: { readonly output: string; readonly at: number };
  isVoid: boolean;
}

const MODEL: Model<string, Input, string> = {
  initial: "",
  step(state, input) {
    if (input.kind === "read") return { state, output: state };
    const { value, expect = state } = input;
    // A delete of an absent key and a repeated Complete succeed whatever their conditions.
    const isDone = state === expect || state === value;
    return isDone ? { state: value, output: "done" } : { state, output: "refused" };
  },
  keyOf: (state) => state,
  isEqual: (one, two) => one === two,
};

/**
 * Records the clients' requests and answers for each key, and checks that they are linearizable. A
 * key's value is its ETag, or empty. The loss of the index and its restore each begin an era with
 * new values.
 */
export class History {
  era = 0;
  readonly #calls: Call[] = [];
  /** For each era, the first tick after its initial values. */
  readonly #starts = [0];
  /** The eras in which a recovery fills the index step by step. Their calls are not checked. */
  readonly #partial = new Set<number>();
  #ticks = 0;

  /** A call that is never finished may take effect at any time, or never. */
  begin(client: string, key: string, input: Input): Finish {
    const [{ era }, callAt] = [this, this.#tick()];
    const call: Call = { client, key, input, callAt, era, lastEra: Infinity, isVoid: false };
    this.#calls.push(call);
    return (output) => {
      call.lastEra = this.era;
      if (this.era !== era) return;
      if (output === undefined) call.isVoid = true;
      else call.told = { output, at: this.#tick() };
    };
  }

  beginEra(values: readonly (readonly [key: string, value: string])[]): void {
    this.era += 1;
    for (const [key, value] of values) this.begin("restore", key, { kind: "write", value })("done");
    this.#starts.push(this.#tick());
  }

  beginPartialEra(): void {
    this.beginEra([]);
    this.#partial.add(this.era);
  }

  /** The violations. A write that spans eras may take effect in each of them. */
  check(): readonly string[] {
    const operations = this.#starts.flatMap((start, era) =>
      (this.#partial.has(era) ? [] : this.#calls)
        .filter((call) => call.era <= era && era <= call.lastEra && !call.isVoid)
        .filter(({ input, told }) => told !== undefined || input.kind === "write")
        .map(({ client, key, input, callAt, told }, at) => {
          const isCarried = callAt < start && told === undefined;
          const since = isCarried ? start + at / this.#calls.length : callAt;
          return { client, key: `${key} in era ${era}`, input, callAt: since, told };
        }),
    );
    const verdict = checkLinearizable(operations, MODEL);
    if (verdict.kind === "linearizable") return [];
    if (verdict.kind === "undecided") return [`too many orders to try for ${verdict.key}`];
    return [tellViolation(verdict).join("\n    ")];
  }

  #tick(): number {
    return (this.#ticks += 1);
  }
}

// Checks whether a history is linearizable: whether its operations could have happened one after
// the other, each between its call and its return, with the recorded results. It uses Wing and
// Gong's search with memoization (Lowe 2017; the idea of Porcupine). Independent objects are
// separated by their key and checked one by one, which is sound because linearizability is local.

/** One operation of one client. All times come from one clock, and no two are equal. */
export interface Operation<In, Out> {
  readonly client: string;
  readonly key: string;
  readonly input: In;
  readonly callAt: number;
  /**
   * The result, and the time at which it was returned. Absent if the outcome is unknown: the
   * operation may have taken effect at any time after the call, may still do so, or may never.
   * Operations that are known to have had no effect are left out of a history.
   */
  readonly told?: { readonly output: Out; readonly at: number } | undefined;
}

/** The sequential specification of an object: its behaviour without concurrent operations. */
export interface Model<State, In, Out> {
  readonly initial: State;
  /** Returns the next state and the only possible result of this input. Does not modify `state`. */
  step(state: State, input: In): { readonly state: State; readonly output: Out };
  /** Returns a key that is the same for two states only if they are equal. */
  keyOf(state: State): string;
  isEqual(one: Out, two: Out): boolean;
}

/** The result of the search for a linearization. */
export type Verdict<In, Out> =
  | { readonly kind: "linearizable" }
  /**
   * No valid order exists for this key. `best` shows how far the best order got, and `stuck` the
   * operations that cannot follow.
   */
  | {
      readonly kind: "violation";
      readonly key: string;
      readonly best: readonly Operation<In, Out>[];
      readonly stuck: readonly Operation<In, Out>[];
    }
  /** The search gave up, because there were too many orders to try. */
  | { readonly kind: "undecided"; readonly key: string };

const STEPS_MAX = 2_000_000;

/** Checks key by key, and stops at the first key that has no valid order or too many to try. */
export function checkLinearizable<State, In, Out>(
  history: readonly Operation<In, Out>[],
  model: Model<State, In, Out>,
  options: { readonly stepsMax?: number } = {},
): Verdict<In, Out> {
  const { stepsMax = STEPS_MAX } = options;
  for (const [key, operations] of Map.groupBy(history, (operation) => operation.key)) {
    const found = new Search(operations, model).run(stepsMax);
    if (found.kind === "violation") return { ...found, key };
    if (found.kind === "undecided") return { kind: "undecided", key };
  }
  return { kind: "linearizable" };
}

/** A call or a return in the list of operations that are not ordered yet. */
interface Event {
  readonly kind: "call" | "return";
  /** Position of the operation in the history. */
  readonly at: number;
  readonly time: number;
  previous: Event | undefined;
  next: Event | undefined;
  /** For a call event, the matching return event. */
  match: Event | undefined;
}

interface Choice<State> {
  readonly call: Event;
  readonly before: State;
}

type Found<In, Out> =
  | { readonly kind: "linearizable" | "undecided" }
  | {
      readonly kind: "violation";
      readonly best: readonly Operation<In, Out>[];
      readonly stuck: readonly Operation<In, Out>[];
    };

/** The search for one key. */
class Search<State, In, Out> {
  private readonly operations: readonly Operation<In, Out>[];
  private readonly model: Model<State, In, Out>;
  private readonly head: Event;
  private readonly tried = new Set<string>();
  private readonly chosen: Uint8Array;
  private readonly path: Choice<State>[] = [];
  private returnsLeft = 0;
  private best: readonly number[] = [];

  constructor(operations: readonly Operation<In, Out>[], model: Model<State, In, Out>) {
    this.operations = operations;
    this.model = model;
    this.chosen = new Uint8Array(Math.ceil(operations.length / 8));
    this.head = this.list();
  }

  private list(): Event {
    const blank = { previous: undefined, next: undefined, match: undefined };
    const events: Event[] = [];
    for (const [at, { callAt, told }] of this.operations.entries()) {
      const call: Event = { kind: "call", at, time: callAt, ...blank };
      events.push(call);
      if (told === undefined) continue;
      call.match = { kind: "return", at, time: told.at, ...blank };
      events.push(call.match);
      this.returnsLeft += 1;
    }
    events.sort((one, two) => one.time - two.time);
    const head: Event = { kind: "call", at: -1, time: Number.NEGATIVE_INFINITY, ...blank };
    let last = head;
    for (const event of events) {
      last.next = event;
      event.previous = last;
      last = event;
    }
    return head;
  }

  run(stepsMax: number): Found<In, Out> {
    let state = this.model.initial;
    let event = this.head.next;
    for (let steps = 0; this.returnsLeft > 0; steps += 1) {
      if (steps >= stepsMax) return { kind: "undecided" };
      if (event?.kind === "call") {
        const next = this.tryCall(event, state);
        event = next === undefined ? event.next : this.head.next;
        if (next !== undefined) state = next.state;
        continue;
      }
      // At a return whose call is not ordered yet, or at the end, the last choice was wrong:
      // backtrack.
      const last = this.path.pop();
      if (last === undefined) return this.violation();
      this.mark(last.call, false);
      state = last.before;
      event = last.call.next;
    }
    return { kind: "linearizable" };
  }

  /** Orders this operation next, if its result fits and this was not tried before. */
  private tryCall(call: Event, before: State): { readonly state: State } | undefined {
    const operation = this.operations[call.at];
    if (operation === undefined) return undefined;
    const { state, output } = this.model.step(before, operation.input);
    const { told } = operation;
    if (told !== undefined && !this.model.isEqual(output, told.output)) return undefined;
    this.mark(call, true);
    const key = `${String.fromCharCode(...this.chosen)}|${this.model.keyOf(state)}`;
    if (this.tried.has(key)) {
      this.mark(call, false);
      return undefined;
    }
    this.tried.add(key);
    this.path.push({ call, before });
    if (this.path.length > this.best.length) this.best = this.path.map((choice) => choice.call.at);
    return { state };
  }

  /** Takes a call and its return out of the list, or puts them back where they were. */
  private mark(call: Event, isChosen: boolean): void {
    const byte = call.at >> 3;
    this.chosen[byte] = (this.chosen[byte] ?? 0) ^ (1 << (call.at & 7));
    const { match } = call;
    if (isChosen) {
      unlink(call);
      if (match !== undefined) unlink(match);
    } else {
      if (match !== undefined) relink(match);
      relink(call);
    }
    if (match !== undefined) this.returnsLeft += isChosen ? -1 : 1;
  }

  private violation(): Found<In, Out> {
    const best = this.best.flatMap((at) => this.operations[at] ?? []);
    const stuck = this.operations.filter((_, at) => !this.best.includes(at));
    return { kind: "violation", best, stuck };
  }
}

function unlink(event: Event): void {
  if (event.previous !== undefined) event.previous.next = event.next;
  if (event.next !== undefined) event.next.previous = event.previous;
}

function relink(event: Event): void {
  if (event.previous !== undefined) event.previous.next = event;
  if (event.next !== undefined) event.next.previous = event;
}

/** An operation on a register. */
export type RegisterInput =
  | { readonly kind: "read" }
  | { readonly kind: "write"; readonly value: string };

/** A register with compare-and-set. */
export type CasInput =
  | RegisterInput
  | { readonly kind: "cas"; readonly expect: string; readonly value: string };

/**
 * The result of an operation: the value for a read, "" for a write, and for a compare-and-set
 * whether it succeeded.
 */
export type CasOutput = string | boolean;

/** A register that can be compared and set. `initial` is what it holds at first. */
export function casModel(initial = ""): Model<string, CasInput, CasOutput> {
  return {
    initial,
    step(state, input) {
      switch (input.kind) {
        case "read":
          return { state, output: state };
        case "write":
          return { state: input.value, output: "" };
        case "cas": {
          const isSet = state === input.expect;
          return { state: isSet ? input.value : state, output: isSet };
        }
      }
    },
    keyOf: (state) => state,
    isEqual: (one, two) => one === two,
  };
}

/** A register that is read and written. */
export function registerModel(initial = ""): Model<string, RegisterInput, CasOutput> {
  return casModel(initial);
}

/**
 * Checks registers that are only read and written. Each write of unknown outcome doubles the
 * search. If no read returned its value, it cannot change the verdict, so it is left out.
 */
export function checkRegisters(
  history: readonly Operation<RegisterInput, CasOutput>[],
): Verdict<RegisterInput, CasOutput> {
  const reads = history.filter(({ input }) => input.kind === "read");
  const returned = new Set(reads.map(({ told }) => told?.output));
  const relevant = history.filter(
    ({ input, told }) =>
      told !== undefined || (input.kind === "write" && returned.has(input.value)),
  );
  return checkLinearizable(relevant, registerModel());
}

/**
 * Formats a violation as readable lines: the order that got furthest, and then the operations that
 * do not fit into it.
 */
export function tellViolation<In, Out>(
  verdict: Verdict<In, Out> & { readonly kind: "violation" },
): readonly string[] {
  const line = ({ client, input, callAt, told }: Operation<In, Out>): string =>
    `${callAt}..${told?.at ?? "?"} ${client}: ${JSON.stringify(input)} -> ` +
    (told === undefined ? "unknown" : JSON.stringify(told.output));
  const { key, best, stuck } = verdict;
  const told = stuck.filter((operation) => operation.told !== undefined);
  return [
    `no order of the operations on ${key}; the best one:`,
    ...best.map((operation) => `  ${line(operation)}`),
    "what cannot follow:",
    ...told.map((operation) => `  ${line(operation)}`),
  ];
}

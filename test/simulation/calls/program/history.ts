// What methods, clients and the provider have observed. The checker reads nothing else.
//
// A path names a call as its author sees it. "3" is a client's call of program 3, and "3/4" its
// nested call of program 4. "3/4@17" has a timestamp in its argument. "r9>5" is the send or alarm
// of program 5 that run 9 has made.
import type { OverloadPlan } from "../overload/plan.ts";
import type { Call, Fault } from "./plan.ts";

/** An error as a method or a client has seen it. */
export interface Thrown {
  /** `refusal` is an OaaSError, `conflict` a LOCK_CONFLICT, and `cycle` a CALL_CYCLE. */
  readonly kind: "refusal" | "conflict" | "cycle" | "failure";
  readonly message: string;
}

/** An interval. `endMs` and `error` are set when it ends, which a kill can prevent. */
export interface Span {
  readonly startMs: number;
  endMs?: number;
  error?: Thrown;
}

/** One execution of a method's body. It appends its id to the object's log, and returns the id. */
export interface Run extends Span {
  readonly id: number;
  readonly path: string;
  readonly call: Call;
  /** The name of the member that requested this run. */
  readonly member: string | undefined;
  /** The object's log when the body began. */
  readonly seen: readonly number[];
  /** Set when the runner answers. The body of a run that the host abandons never ends. */
  answeredMs?: number;
  readonly invokes: Invoke[];
  /** The names of the steps that the run has requested. */
  readonly steps: string[];
  readonly sends: Send[];
  /** The winning step of each race, by the id of the race. */
  readonly winners: Map<number, string>;
}

/** A call by a method or a client. With neither `result` nor `error`, its outcome is unknown. */
export interface Invoke extends Span {
  readonly path: string;
  readonly object: number;
  /** The run that has answered. */
  result?: number;
}

/** A send or an alarm that a run has asked for. */
export interface Send {
  readonly kind: "send" | "alarm";
  readonly path: string;
  readonly call: Call;
  readonly delayMs: number;
}

/** A request of a step to the provider. */
export interface Effect extends Span {
  readonly run: Run;
  readonly step: string;
  readonly key: string;
}

/** The way of a workflow's attempt through one action. It has no end if the attempt stops there. */
export interface Passage extends Span {
  readonly run: Run;
  readonly action: number;
  value?: string;
}

/** A call that the platform lists. */
export interface Listed {
  readonly path: string;
  readonly state: string;
  readonly error: string;
  readonly attempts: number;
}

/** The observations of one seed. */
export class History {
  /** All method runs, indexed by id. */
  readonly runs: Run[] = [];
  /** The attempts of workflows, indexed by id. They are not among `runs`, and have no log. */
  readonly attempts: Run[] = [];
  readonly passages: Passage[] = [];
  readonly requests: Invoke[] = [];
  readonly reads: { object: number; startMs: number; endMs: number; seen: readonly number[] }[] =
    [];
  readonly effects: Effect[] = [];
  /** The queries with their times and outcomes, as text. */
  readonly queries: string[] = [];
  /** Each fault names an object whose pods it has hit. */
  readonly faults: (Span & {
    readonly kind: Fault["kind"] | "bad-call" | OverloadPlan["plot"];
    readonly object: number;
  })[] = [];
  /** When an object first ran on another member. Raft also hands over without a fault. */
  readonly failovers: number[] = [];
  /** The paths of the calls whose cancellation was requested. */
  readonly cancelled = new Set<string>();
  /** The direct writes that were acknowledged. */
  readonly written: { readonly object: number; readonly key: string }[] = [];
  /** The stored objects at the end, by number. */
  readonly objects: { readonly log: readonly number[]; readonly keys: readonly string[] }[] = [];
  /** The pending calls and dead letters at the end. */
  listed: readonly Listed[] = [];
  /** Violations that were seen while the seed ran. */
  readonly problems: string[] = [];
  readonly trace: string[] = [];

  /** Adds a line to the trace. */
  note(text: string): void {
    this.trace.push(`${performance.now().toFixed(1).padStart(9)} ${text}`);
  }
}

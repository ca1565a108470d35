// A single replica with a controllable disk, for tests that inspect its messages.
import { utf8Encode } from "#api/base/index.ts";

import {
  DEFAULT_SETTINGS,
  EMPTY_HARD_STATE,
  foundingBase,
  makeConfiguration,
  MemoryLog,
  RaftGroup,
  type Entry,
  type HardState,
  type Input,
  type LogBase,
  type MemberId,
  type Message,
  type MessageOf,
  type Persist,
  type ProposalOutcome,
  type RaftSettings,
  type ReadOutcome,
} from "../index.ts";

/** Short names of members. */
export const [N1, N2, N3, N4, N5] = ["n1", "n2", "n3", "n4", "n5"] as unknown as [
  MemberId,
  MemberId,
  MemberId,
  MemberId,
  MemberId,
];

/**
 * Settings with an election timeout of at least ten ticks, a heartbeat on every tick, and neither
 * pre-vote nor checkQuorum.
 */
export const PLAIN: RaftSettings = {
  ...DEFAULT_SETTINGS,
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: false,
  checkQuorum: false,
  supports: 1,
};

/** A message without its sender, receiver and kind. */
export type Said<Kind extends Message["kind"]> = Omit<MessageOf<Kind>, "from" | "to" | "kind">;

/** The status fields in the replies of a healthy member whose log was never damaged. */
export const SOUND = { logEpoch: 0, suspect: false, supports: 1 };
/** The commit fields of a vote reply from a member that knows of no committed entry. */
export const NO_COMMIT = { commitIndex: 0, commitTerm: 0 };

/** The replica n1. Its outgoing messages are kept until {@link Solo.said} takes them. */
export class Solo {
  readonly log: MemoryLog;
  readonly group: RaftGroup;
  readonly applied: Entry[] = [];
  readonly proposals: ProposalOutcome[] = [];
  readonly reads: ReadOutcome[] = [];
  readonly writes: Persist[] = [];
  private messages: Message[] = [];
  private nextId = 1;
  private readonly isSlow: boolean;

  constructor(
    options: {
      readonly voters?: readonly MemberId[];
      readonly base?: LogBase;
      readonly terms?: readonly number[];
      readonly hard?: Partial<HardState>;
      readonly settings?: Partial<RaftSettings>;
      readonly random?: () => number;
      /** Writes wait for {@link Solo.finishWrite}. */
      readonly slow?: boolean;
      readonly damaged?: boolean;
    } = {},
  ) {
    const base = options.base ?? foundingBase(makeConfiguration(options.voters ?? [N1, N2, N3]));
    const terms = options.terms ?? [];
    const hard = { ...EMPTY_HARD_STATE, term: terms.at(-1) ?? 0, ...options.hard };
    this.log = new MemoryLog(base, hard);
    if (terms.length > 0) this.log.write(seedWrite(base, terms));
    this.isSlow = options.slow ?? false;
    this.group = new RaftGroup({
      self: N1,
      settings: { ...PLAIN, ...options.settings },
      rng: { next: options.random ?? (() => 0), bytes: (count) => new Uint8Array(count) },
      view: this.log,
      hard,
      applied: 0,
      damaged: options.damaged ?? false,
    });
    this.work();
  }

  get status(): ReturnType<RaftGroup["status"]> {
    return this.group.status();
  }

  /** Terms of the durable log, from its first entry on. */
  get terms(): readonly number[] {
    const first = this.log.base().index + 1;
    const entries = this.log.entries(first, this.log.lastIndex(), Number.MAX_SAFE_INTEGER) ?? [];
    return entries.map((entry) => entry.term);
  }

  step(input: Input): this {
    this.group.step(input);
    this.work();
    return this;
  }

  tick(count = 1, nowMs = 0): this {
    for (let at = 0; at < count; at += 1) this.step({ kind: "tick", nowMs });
    return this;
  }

  /** Proposes one entry for each text. The ids count from 1. */
  propose(...datas: readonly string[]): this {
    for (const data of datas) {
      this.group.step({ kind: "propose", id: this.nextId, data: utf8Encode(data) });
      this.nextId += 1;
    }
    this.work();
    return this;
  }

  /** Delivers a message to the replica. */
  hear<Kind extends Message["kind"]>(from: MemberId, kind: Kind, said: Said<Kind>): this {
    // The cast is safe, because `kind` and `said` are the parts of one kind of message.
    const message = { from, to: N1, kind, ...said } as unknown as Message;
    return this.step({ kind: "receive", message });
  }

  /**
   * Makes n1 the leader of the next term. The `others` vote for it and acknowledge its first entry.
   */
  lead(others: readonly MemberId[] = [N2, N3]): this {
    this.step({ kind: "campaign" });
    const { term } = this.status;
    for (const other of others) {
      this.hear(other, "vote-reply", { term, granted: true, ...NO_COMMIT });
    }
    for (const other of others) this.acknowledge(other);
    this.said();
    return this;
  }

  /**
   * Delivers this member's acknowledgement of the entries up to `index`, by default the whole log.
   */
  acknowledge(from: MemberId, index = this.status.last): this {
    return this.hear(from, "append-ack", { term: this.status.term, index, ...SOUND });
  }

  finishWrite(): this {
    const write = this.writes.shift();
    if (write === undefined) throw new Error("nothing is being written");
    this.log.write(write);
    this.messages.push(...write.then);
    return this.step({ kind: "persisted", id: write.id });
  }

  /** Takes the messages that the replica has sent since the last call. */
  said(): readonly Message[] {
    const { messages } = this;
    this.messages = [];
    return messages;
  }

  /** Like {@link Solo.said}, but returns only the messages of one kind and drops the rest. */
  saidOf<Kind extends Message["kind"]>(kind: Kind): readonly MessageOf<Kind>[] {
    return this.said().filter((message): message is MessageOf<Kind> => message.kind === kind);
  }

  private work(): void {
    for (;;) {
      const effects = this.group.take();
      this.messages.push(...effects.send);
      this.proposals.push(...effects.proposals);
      this.reads.push(...effects.reads);
      this.applied.push(...effects.apply);
      const last = effects.apply.at(-1);
      if (last !== undefined) this.group.step({ kind: "applied", index: last.index });
      if (effects.persist !== undefined) this.writes.push(effects.persist);
      if (effects.persist !== undefined && !this.isSlow) this.writeAll();
      if (last === undefined && (effects.persist === undefined || this.isSlow)) return;
    }
  }

  private writeAll(): void {
    for (const write of this.writes.splice(0)) {
      this.log.write(write);
      this.messages.push(...write.then);
      this.group.step({ kind: "persisted", id: write.id });
    }
  }
}

function seedWrite(base: LogBase, terms: readonly number[]): Persist {
  const entries = makeEntries(base.index + 1, terms);
  const none = { hard: undefined, snapshot: undefined, base: undefined };
  return { id: 0, entries, sync: true, then: [], ...none };
}

/** Creates command entries with the given terms, starting at index `first`. */
export function makeEntries(first: number, terms: readonly number[]): readonly Entry[] {
  return terms.map((term, at) => ({
    index: first + at,
    term,
    kind: "command",
    data: utf8Encode(`${term}.${first + at}`),
  }));
}

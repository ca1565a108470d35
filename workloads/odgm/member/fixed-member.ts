// A member without an operator. It greets all members in rounds, records the roster that
// meta/roster.ts plans from their answers, and serves the generations that follow from it.
import { setTimeout as delay } from "node:timers/promises";

import { create, equals, fromBinary, toBinary } from "@bufbuild/protobuf";

import type { Logger } from "#api/base/index.ts";
import type { FixedMemberRecord, Greeting, GreetRequest } from "#api/gen/oaas-members_pb.ts";
import { FixedMemberRecordSchema, FixedMembers, GreetingSchema } from "#api/gen/oaas-members_pb.ts";
import { systemKey, type Store } from "#workloads/core/grid/store/index.ts";
import type { GrpcClient, GrpcServices } from "#workloads/platform/index.ts";
import { addService, createGrpcClient, GrpcFailure } from "#workloads/platform/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { refuse } from "../base/errors.ts";
import type { FixedNode, PlacedCollection } from "../meta/fixed-layout.ts";
import { fixedSpecOf, layoutOf, settingsDigestOf } from "../meta/fixed-layout.ts";
import type { Answer, MemberView, OwnView, Roster, RosterStep } from "../meta/roster.ts";
import { layoutDifference, planRoster } from "../meta/roster.ts";
import { DataDirError } from "../storage/data-dir.ts";
import type { Member } from "./member.ts";

/** Pause between two rounds, before and after the member has begun to serve. */
const JOINING_ROUND_MS = 200;
const SERVING_ROUND_MS = 1_000;
const GREET_MS = 2_000;

const RECORD_KEY = systemKey("fixed-member");
const NOT_GREETED = "this member has not greeted the others yet";

/** The reason with which calls are refused, and the level of the log line. */
const REFUSALS = {
  waiting: { reason: "NO_GENERATION", level: "info" },
  lost: { reason: "STORE_EMPTY", level: "error" },
  differs: { reason: "STORE_REFUSED", level: "error" },
  foreign: { reason: "STORE_FOREIGN", level: "error" },
} as const;

/** The configuration of a fixed member. */
export interface FixedMemberOptions {
  readonly nodes: readonly FixedNode[];
  /** The position of this member in `nodes`. */
  readonly position: number;
  /** The text of ODGM_COLLECTION. `collections` is its parsed form. */
  readonly text: string;
  readonly collections: readonly PlacedCollection[];
  /** The incarnation that an empty store may replace. */
  readonly replaces: string | undefined;
  readonly log: Logger;
}

/** The record that the store holds once its member has joined. */
export function fixedRecordOf(store: Pick<Store, "get">): FixedMemberRecord | undefined {
  const stored = store.get(RECORD_KEY);
  return stored && fromBinary(FixedMemberRecordSchema, stored.value);
}

/** Runs from {@link FixedMember.start} to {@link FixedMember.close}. */
export class FixedMember {
  readonly #member: Member;
  readonly #options: FixedMemberOptions;
  readonly #layout: readonly string[];
  readonly #settingsDigest: string;
  readonly #peers: readonly (FixedNode & { readonly client: GrpcClient<typeof FixedMembers> })[];
  /** Greetings are answered between decisions, so that no answer omits a roster being recorded. */
  readonly #turns = new SerialQueue();
  /**
   * By node id, the incarnation that has last greeted this member during the current round. Set by
   * `#greet`; cleared when a round begins.
   */
  readonly #greeters = new Map<string, string>();
  readonly #closing = new AbortController();
  /** The record as it is stored on disk. `#record` updates both copies. */
  #stored: FixedMemberRecord | undefined;
  /** Set when the first generation is served; never reset. */
  #isServing = false;
  /** See {@link FixedMember.problem}. Set by `#refuse`, reset by `#decide`. */
  #problem: string | undefined = NOT_GREETED;
  /** The log lines of the last round, which are not repeated. */
  #reported: readonly string[] = [];
  #running: Promise<void> = Promise.resolve();

  /**
   * The member's store must be open. Throws {@link DataDirError} if the store has another layout.
   */
  constructor(member: Member, options: FixedMemberOptions) {
    this.#member = member;
    this.#options = options;
    this.#layout = layoutOf(options.nodes, options.collections);
    this.#settingsDigest = settingsDigestOf(options.collections);
    this.#stored = fixedRecordOf(member.store);
    const [given, stored] =
      layoutDifference(this.#layout, this.#stored?.layout ?? this.#layout) ?? [];
    if (given !== undefined) {
      throw new DataDirError(
        `the configuration has ${given}, but the store has ${stored}: ` +
          "members, collections and their placement cannot change",
      );
    }
    this.#peers = options.nodes.map((node) => ({
      ...node,
      client: createGrpcClient(FixedMembers, member.peers.targetOf(node.address)),
    }));
    member.stopServing(refuse("NO_GENERATION", NOT_GREETED));
  }

  /** Why the member refuses all calls; undefined while it serves. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** The id of the node that has or had this store; undefined if the roster does not name it. */
  nodeOf(incarnation: string): string | undefined {
    const roster = rosterOf(this.#stored);
    return this.#options.nodes.find((_, position) => roster[position]?.includes(incarnation))?.id;
  }

  /** Adds the service that answers other members. */
  addService(services: GrpcServices): void {
    addService(services, FixedMembers, { greet: (request) => this.#greet(request) });
  }

  /** Begins the rounds of greetings. The link must already be listening. */
  start(): void {
    this.#running = this.#run();
  }

  /** Resolves when the last round has ended. */
  async close(): Promise<void> {
    this.#closing.abort();
    for (const { client } of this.#peers) client.close();
    await this.#running;
  }

  get #view(): OwnView {
    const { nodes, position, replaces } = this.#options;
    return {
      node: nodes[position]?.id ?? "",
      incarnation: this.#member.incarnation,
      layout: this.#layout,
      settingsDigest: this.#settingsDigest,
      roster: rosterOf(this.#stored),
      position,
      isConfirmed: this.#stored?.confirmed === true,
      isServing: this.#isServing,
      replaces,
    };
  }

  #greet(request: GreetRequest): Promise<Greeting> {
    return this.#turns.run(() => {
      const isKnown = this.#peers.some(({ id }) => id === request.node);
      if (isKnown) this.#greeters.set(request.node, request.incarnation);
      const { node, incarnation, layout, settingsDigest } = this.#view;
      const roster = this.#stored?.roster ?? [];
      const greeting = { node, incarnation, layout: [...layout], settingsDigest, roster };
      return Promise.resolve(create(GreetingSchema, greeting));
    });
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      this.#greeters.clear();
      const answers = await Promise.all(this.#peers.map((peer) => this.#ask(peer)));
      const goesOn = !signal.aborted && (await this.#turns.run(() => this.#decide(answers)));
      if (!goesOn) return;
      const pauseMs = this.#isServing ? SERVING_ROUND_MS : JOINING_ROUND_MS;
      await delay(pauseMs, undefined, { signal }).catch((cause: unknown) => {
        if (!signal.aborted) throw cause;
      });
    }
  }

  async #ask(peer: FixedNode & { client: GrpcClient<typeof FixedMembers> }): Promise<Answer> {
    const { node, incarnation } = this.#view;
    try {
      const greeting = await peer.client.greet({ node, incarnation }, { timeoutMs: GREET_MS });
      const view: MemberView = { ...greeting, roster: rosterOf(greeting) };
      if (view.node === peer.id) return { kind: "view", view };
      return { kind: "none", node: peer.id, why: `node ${view.node} answers at ${peer.address}` };
    } catch (cause: unknown) {
      if (!(cause instanceof GrpcFailure)) throw cause;
      return { kind: "none", node: peer.id, why: `${peer.address}: ${cause.message}` };
    }
  }

  /**
   * Drops the late answer of a store whose successor has greeted this member since. The successor
   * may already act on our reply, so its predecessor's answer must no longer count.
   */
  #unlessSuperseded(answer: Answer): Answer {
    if (answer.kind === "none") return answer;
    const { node, incarnation } = answer.view;
    if ((this.#greeters.get(node) ?? incarnation) === incarnation) return answer;
    return { kind: "none", node, why: "two stores use this id" };
  }

  /** Resolves with false if the member has permanently stopped serving. */
  async #decide(answers: readonly Answer[]): Promise<boolean> {
    const current = answers.map((answer) => this.#unlessSuperseded(answer));
    const step = planRoster(this.#view, current);
    if (step.kind !== "member") {
      this.#refuse(step);
      return !this.#isServing;
    }
    const isNew = await this.#record(step.roster, step.isConfirmed);
    if (!step.isConfirmed) {
      this.#refuse({ kind: "waiting", message: "waiting for another member to record this store" });
      return true;
    }
    if (isNew || !this.#isServing) {
      const { collections, nodes } = this.#options;
      await this.#member.serveFixed(collections.map((one) => fixedSpecOf(one, nodes, step.roster)));
      this.#isServing = true;
      this.#problem = undefined;
    }
    this.#report("warn", "a member needs attention", step.warnings);
    return true;
  }

  /** Resolves when the record is durable, with true if it has changed. */
  async #record(roster: Roster, confirmed: boolean): Promise<boolean> {
    const record = create(FixedMemberRecordSchema, {
      layout: [...this.#layout],
      collections: this.#options.text,
      roster: roster.map((history) => ({ incarnations: [...history] })),
      confirmed,
    });
    if (this.#stored && equals(FixedMemberRecordSchema, record, this.#stored)) return false;
    const value = toBinary(FixedMemberRecordSchema, record);
    await this.#member.store.commit([{ key: RECORD_KEY, value, index: 0 }]);
    this.#stored = record;
    return true;
  }

  #refuse({ kind, message }: Exclude<RosterStep, { kind: "member" }>): void {
    const { reason, level } = REFUSALS[kind];
    this.#member.stopServing(refuse(reason, message));
    this.#problem = message;
    this.#report(level, "not serving", [message]);
  }

  #report(level: "info" | "warn" | "error", message: string, reasons: readonly string[]): void {
    for (const reason of reasons) {
      if (!this.#reported.includes(reason)) this.#options.log[level](message, { reason });
    }
    this.#reported = reasons;
  }
}

function rosterOf(holder: Greeting | FixedMemberRecord | undefined): Roster {
  return holder?.roster.map(({ incarnations }) => incarnations) ?? [];
}

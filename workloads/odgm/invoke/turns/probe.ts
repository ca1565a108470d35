// One search for cycles through a running turn.
//
// Calls wait for each other across partitions and classes, so no member sees the whole wait-for
// graph. Refusing the younger of two calls needs no graph, but restarts many calls that are in no
// cycle. A probe asks the other leaders instead. It walks the graph backwards, with one question
// per partition and level, however many calls wait.
import { create } from "@bufbuild/protobuf";

import type { CycleVictim } from "#api/gen/oaas-leaders_pb.ts";
import {
  CycleVictimSchema,
  VictimsRequestSchema,
  WaitersRequestSchema,
  WaitersResponseSchema,
} from "#api/gen/oaas-leaders_pb.ts";
import type { Parent, Victim, Waiter } from "#workloads/core/grid/turns/index.ts";
import { findVictims, turnsAwaitedBy } from "#workloads/core/grid/turns/index.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { GrpcFailure } from "#workloads/platform/index.ts";

import { decodeBody, type Answer, type Leaders } from "./leaders.ts";

const ASK_MS = 2_000;
/** The maximum number of turns that one probe visits. Beyond that, wait-die decides. */
const TURNS_MAX = 16_384;

/** The turn that is probed. */
export interface Probed {
  readonly turn: { readonly self: Parent; readonly isOver: boolean };
  /** Returns the current waiters. */
  readonly waiters: () => readonly Waiter[];
  /** Refuses one of the waiters. */
  readonly refuse: (victim: CycleVictim) => void;
}

/** A probe. A lost question hides a part of the graph, which the next probe asks for again. */
export class Probe {
  readonly #leaders: Pick<Leaders, "ask">;
  readonly #probed: Probed;
  readonly #done: (unknown: ReadonlySet<string>) => void;
  /** The turns that were asked for, by id. */
  readonly #visited = new Map<string, Parent>();
  readonly #graph = new Map<string, readonly Waiter[]>();
  /** The turns whose waiters cannot all be followed. */
  readonly #unknown = new Set<string>();
  /** The unanswered questions, plus one while `start` runs. */
  #open = 1;
  /** Set when an answer has a call of the probed turn, and reset by `#breakCycles`. */
  #hasCycle = false;

  /**
   * `done` gets the turns behind which a cycle could be undetected, unless the probed turn has
   * ended.
   */
  constructor(
    leaders: Pick<Leaders, "ask">,
    probed: Probed,
    done: (unknown: ReadonlySet<string>) => void,
  ) {
    this.#leaders = leaders;
    this.#probed = probed;
    this.#done = done;
  }

  /** Begins with the parents of some waiters. */
  start(parents: readonly Parent[]): void {
    this.#visit(parents);
  }

  #visit(parents: readonly Parent[]): void {
    const { turn } = this.#probed;
    const fresh = parents.filter((parent) => this.#note(parent));
    // An unreachable leader elsewhere in the graph must not delay a cycle that is known.
    if (this.#hasCycle) this.#breakCycles();
    for (const { to, items } of byPartition(fresh.map((parent) => [parent, parent.turn]))) {
      const body = encoded(WaitersRequestSchema, { turns: items });
      this.#open += 1;
      this.#ask(to, "waiters", body, (answer) => {
        if (!turn.isOver) this.#visit(this.#read(items, answer));
      });
    }
    this.#open -= 1;
    if (this.#open === 0 && !turn.isOver) this.#done(turnsAwaitedBy(this.#unknown, this.#graph));
  }

  /** Returns whether the probe must still ask about this turn. */
  #note(parent: Parent): boolean {
    if (this.#visited.has(parent.turn)) return false;
    if (parent.turn === this.#probed.turn.self.turn) this.#hasCycle = true;
    else if (this.#visited.size >= TURNS_MAX) this.#unknown.add(parent.turn);
    else this.#visited.set(parent.turn, parent);
    return this.#visited.has(parent.turn);
  }

  /** Adds an answer to the graph, and returns the parents in it. */
  #read(asked: readonly string[], answer: Answer): Parent[] {
    if (answer.kind !== "answered") {
      // The gateway of this site may not serve the class of a caller from another site.
      const isLasting = answer.kind === "unsupported" || answer.failure.code === "NO_CLASS";
      if (isLasting) for (const turn of asked) this.#unknown.add(turn);
      return [];
    }
    const response = decodeBody(WaitersResponseSchema, answer.body);
    if (response instanceof GrpcFailure) return [];
    return response.turns.flatMap(({ turn, waiters, hasUnknown }) => {
      const known = waiters.flatMap(({ id, isQueued, parent }) =>
        parent ? [{ id, isQueued, parent }] : [],
      );
      this.#graph.set(turn, known);
      if (hasUnknown) this.#unknown.add(turn);
      return known.map(({ parent }) => parent);
    });
  }

  #breakCycles(): void {
    this.#hasCycle = false;
    const holder = this.#probed.turn.self.turn;
    const own = this.#probed.waiters();
    const waitersOf = (turn: string) => (turn === holder ? own : (this.#graph.get(turn) ?? []));
    const elsewhere: [Parent, CycleVictim][] = [];
    for (const victim of findVictims(holder, waitersOf)) {
      const { behind, waiter } = victim;
      const place = this.#visited.get(behind);
      if (place === undefined) this.#probed.refuse(victimMessage(victim));
      else {
        elsewhere.push([place, victimMessage(victim)]);
        this.#graph.set(
          behind,
          waitersOf(behind).filter((other) => other !== waiter),
        );
      }
    }
    for (const { to, items } of byPartition(elsewhere)) {
      const body = encoded(VictimsRequestSchema, { victims: items });
      // If this is lost, the next probe of either leader finds the cycle again.
      this.#ask(to, "victims", body, () => undefined);
    }
  }

  #ask(
    to: Parent,
    topic: "waiters" | "victims",
    body: Uint8Array,
    done: (answer: Answer) => void,
  ): void {
    const from = this.#probed.turn.self.cls;
    this.#leaders.ask({ from, to, topic, body, timeoutMs: ASK_MS }, done);
  }
}

function victimMessage({ waiter, behind, release, classes }: Victim): CycleVictim {
  const { turn = "", admit = "" } = release ?? {};
  const fields = { waiter: waiter.id, behind, release: turn, admit, classes: [...classes] };
  return create(CycleVictimSchema, fields);
}

function byPartition<Item>(placed: readonly (readonly [Parent, Item])[]) {
  const groups = new Map<string, { readonly to: Parent; readonly items: Item[] }>();
  for (const [to, item] of placed) {
    const name = `${to.namespace}/${to.cls}/${to.partition}`;
    const group = groups.get(name) ?? { to, items: [] };
    group.items.push(item);
    groups.set(name, group);
  }
  return groups.values();
}

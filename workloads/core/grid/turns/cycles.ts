// Finds cycles in a wait-for graph and chooses their victims. The graph is read backwards: each
// turn lists the calls that wait for it, and each of those names the turn that has made it.
import type { Release } from "./conflict.ts";
import type { Parent } from "./parent.ts";

/** A nested call that waits for a turn. */
export interface Waiter {
  /** The waiter's id, which is unique among all waiters. */
  readonly id: string;
  /**
   * True if the call is queued for the turn's object, and false if the turn is running this call.
   */
  readonly isQueued: boolean;
  readonly parent: Parent;
}

/** The waiters of a turn; none if the turn has ended or is unknown. */
export type WaitersOf = (turn: string) => readonly Waiter[];

interface Edge {
  readonly waiter: Waiter;
  /** The turn that the waiter waits for. */
  readonly behind: string;
}

/** A waiting call that is refused to break a cycle. */
export interface Victim extends Edge {
  /**
   * The turn that must give way. Undefined if the call waits for its own chain, which no restart
   * resolves.
   */
  readonly release: Release | undefined;
  /** The classes of the cycle's turns, each waiting for the next; the victim's caller is first. */
  readonly classes: readonly string[];
}

/**
 * The most victims of one probe, because each costs a search of the graph. Further cycles are left
 * to the next probe.
 */
const VICTIMS_MAX = 256;

/**
 * Returns the victims that break the cycles through the turn `holder`. Each victim is the
 * lowest-ranked waiter of a cycle, so all members that see the cycle choose the same one.
 */
export function findVictims(holder: string, waitersOf: WaitersOf): Victim[] {
  const victims: Victim[] = [];
  const refused = new Set<string>();
  const remaining: WaitersOf = (turn) => waitersOf(turn).filter(({ id }) => !refused.has(id));
  const ownChain: WaitersOf = (turn) =>
    remaining(turn).filter(({ isQueued }) => isQueued === (turn === holder));
  while (victims.length < VICTIMS_MAX) {
    const cycle = findCycle(holder, ownChain) ?? findCycle(holder, remaining);
    const victim = cycle && victimOf(cycle);
    if (victim === undefined) break;
    victims.push(victim);
    refused.add(victim.waiter.id);
  }
  return victims;
}

/** A shortest cycle through `holder`. Each edge waits for the parent of the edge after it. */
function findCycle(holder: string, waitersOf: WaitersOf): Edge[] | undefined {
  const reachedBy = new Map<string, Edge>();
  const turns = [holder];
  for (const behind of turns) {
    for (const waiter of waitersOf(behind)) {
      const { turn } = waiter.parent;
      if (turn === holder) return pathFrom({ waiter, behind }, reachedBy);
      if (reachedBy.has(turn)) continue;
      reachedBy.set(turn, { waiter, behind });
      turns.push(turn);
    }
  }
  return undefined;
}

function pathFrom(first: Edge, reachedBy: ReadonlyMap<string, Edge>): Edge[] {
  const path: Edge[] = [];
  for (let edge: Edge | undefined = first; edge; edge = reachedBy.get(edge.behind)) path.push(edge);
  return path;
}

function victimOf(cycle: readonly Edge[]): Victim | undefined {
  const queued = cycle.filter(({ waiter }) => waiter.isQueued);
  if (queued.length === 0) return undefined;
  const last = queued.reduce((one, other) => (losesTo(other.waiter, one.waiter) ? other : one));
  const at = cycle.indexOf(last);
  const others = [...cycle.slice(at + 1), ...cycle.slice(0, at)];
  // The cycle enters the victim's chain at the nearest ancestor for whose object a call queues.
  const entry = others.findLast(({ waiter }) => waiter.isQueued);
  return {
    ...last,
    release: entry && { turn: entry.behind, admit: entry.waiter.parent.turn },
    classes: [last, ...others].map(({ waiter }) => waiter.parent.cls),
  };
}

/**
 * Whether `one` is chosen as the victim before `other`. Waiters without a durable ancestor are
 * chosen first, then the youngest chain, then the highest id.
 */
function losesTo(one: Waiter, other: Waiter): boolean {
  if (one.parent.isDurable !== other.parent.isDurable) return other.parent.isDurable;
  if (one.parent.age !== other.parent.age) return one.parent.age > other.parent.age;
  return one.id > other.id;
}

/** These turns, and all turns of the graph that they wait for, directly or through others. */
export function turnsAwaitedBy(
  turns: Iterable<string>,
  graph: ReadonlyMap<string, readonly Waiter[]>,
): Set<string> {
  const found = new Set(turns);
  if (found.size === 0) return found;
  const awaited = new Map<string, Set<string>>();
  for (const [turn, waiters] of graph) {
    for (const { parent } of waiters) {
      awaited.set(parent.turn, (awaited.get(parent.turn) ?? new Set<string>()).add(turn));
    }
  }
  for (const turn of found) for (const next of awaited.get(turn) ?? []) found.add(next);
  return found;
}

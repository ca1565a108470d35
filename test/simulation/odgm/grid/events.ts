// Checks the events of a simulated grid with a function that counts them and is sometimes down.
// Every change of an object raises its version by one and causes one call, so at the end the number
// of events must equal the version. Fewer events mean a loss, and more mean events of writes that
// did not happen.
import type { Rng } from "#api/base/index.ts";
import { effectiveEvents } from "#api/oaas/v1alpha1/index.ts";
import { eventIdText, rulesText, type StoredEvent } from "#workloads/core/grid/events/index.ts";
import type { GroupId } from "#workloads/core/grid/raft/index.ts";
import { silentLogger } from "#workloads/platform/index.ts";
import { Dispatcher } from "#workloads/odgm/events/dispatcher.ts";
import type { RaftShard } from "#workloads/odgm/shards/raft/raft-shard.ts";

import type { Loop } from "./loop.ts";

const POLICY = effectiveEvents({ logging: false });
const RULES = rulesText("sim.Object", {
  triggers: [
    {
      name: "all",
      source: { key: "v", events: ["Created", "Updated", "Deleted"] },
      target: { function: "count" },
    },
  ],
});
const POLL_MS = 100;
/** The function answers within this time ... */
const ANSWER_MS = 20;
/** The share of calls for which the function is down. */
const AWAY_SHARE = 0.1;

/** The part of a machine that is needed to read its shards for a comparison. */
export interface ReadMachine {
  readonly isRotten: boolean;
  readonly process:
    | { readonly shards: ReadonlyMap<GroupId, Pick<RaftShard, "getValue">> }
    | undefined;
}

/**
 * Returns the machines whose state can be read for a comparison. Data that has rotted at rest fails
 * its first read and is repaired only then, and that read may not have happened yet.
 */
export function unrotten<T extends Pick<ReadMachine, "isRotten">>(
  machines: readonly T[],
): readonly T[] {
  return machines.filter(({ isRotten }) => !isRotten);
}

/** Tracks the events that the function has received. */
export class EventWatch {
  private readonly rng: Rng;
  private readonly violation: (text: string) => void;
  private readonly heard = new Map<string, StoredEvent[]>();
  private readonly known = new Set<string>();

  constructor(rng: Rng, violation: (text: string) => void) {
    this.rng = rng;
    this.violation = violation;
  }

  /** Delivers the events of a shard for as long as its process lives. */
  follow(group: GroupId, shard: RaftShard, loop: Loop): void {
    shard.events.setRules(RULES);
    const dispatcher = new Dispatcher({
      events: shard.events,
      policy: () => POLICY,
      deliver: ({ stored }, _policy, done) => {
        const isAway = this.rng.next() < AWAY_SHARE;
        if (!isAway) this.hear(group, stored);
        loop.schedule(this.rng.next() * ANSWER_MS, () => {
          if (isAway) done("unreached", "away");
          else done("taken", "");
        });
      },
      time: { clock: loop, timers: loop },
      log: silentLogger,
      observer: {
        eventTried: () => undefined,
        eventDead: () => this.violation("events: given up"),
      },
    });
    loop.every(POLL_MS, () => dispatcher.poll());
  }

  /** Events of an object so far. */
  count(group: GroupId, id: string): number {
    return this.heard.get(`${group}/${id}`)?.length ?? 0;
  }

  /** Returns the objects whose number of events differs from their version. */
  miscounted(
    group: GroupId,
    objects: readonly string[],
    machines: readonly ReadMachine[],
  ): readonly string[] {
    const [first] = unrotten(machines);
    const shard = first?.process?.shards.get(group);
    if (shard === undefined) return [];
    return objects.flatMap((id) => {
      const version = shard.getValue(id, "v").version ?? 0;
      const count = this.count(group, id);
      return count === version ? [] : [`${group}/${id}: ${count} events, version ${version}`];
    });
  }

  private hear(group: GroupId, stored: StoredEvent): void {
    const object = `${group}/${stored.event.object ?? ""}`;
    const name = `${object} ${eventIdText(stored.id)}`;
    if (this.known.has(name)) return;
    this.known.add(name);
    const events = this.heard.get(object) ?? [];
    this.heard.set(object, events);
    const last = events.at(-1)?.id;
    const isLater =
      last === undefined ||
      stored.id.order > last.order ||
      (stored.id.order === last.order && stored.id.n > last.n);
    if (!isLater) this.violation(`events: ${name} comes after ${eventIdText(last)}`);
    events.push(stored);
  }
}

// The feeds and the presence of a TestWorld. The granting method runs again after each change of
// any object, without the five seconds that a gateway may take.
import {
  GRANT_HEADER,
  missingGrantOf,
  parseGrant,
  type Grant,
} from "#api/workload/oaas/calls/grants.ts";
import { SYSTEM_ENTRY } from "#api/workload/oaas/classes/code.ts";
import { computeFeedPage, type FeedSource } from "#workloads/core/grid/feeds/index.ts";

import { parseFeedPage } from "../../client/feed.ts";
import { latestOf } from "../../client/latest.ts";
import type { FeedPage, Member, Membership, PresenceOptions } from "../../client/live-types.ts";
import { encodePresence } from "../../client/presence.ts";
import type { Answer } from "../../serve.ts";
import type { MemoryObjects } from "./memory-objects.ts";

/** A granting method. */
export interface GrantingCall {
  /** The address of its object, with the id as it is stored. */
  readonly object: string;
  readonly method: string;
  /** Yields the answer of each run, until the signal aborts. */
  answers(signal?: AbortSignal): AsyncIterable<Answer>;
}

interface Present extends Omit<Member<unknown>, "state"> {
  readonly stateOf: () => string;
  readonly onChanged: () => void;
  readonly onBroadcast: PresenceOptions<unknown, unknown>["onBroadcast"];
}

/** Delivers what methods grant. */
export class MemoryGrants {
  readonly #objects: MemoryObjects;
  readonly #rooms = new Map<string, Set<Present>>();
  #memberCount = 0;

  constructor(objects: MemoryObjects) {
    this.#objects = objects;
  }

  async *feed(call: GrantingCall): AsyncGenerator<FeedPage<unknown>, void> {
    let [cursor, more] = ["", true];
    for await (const answer of call.answers()) {
      const { table, last } = grantOf("feed", call, answer);
      do {
        const page = computeFeedPage(this.#sourceOf(call.object), { table, last, cursor });
        if (page.kind === "invalid") throw new Error(page.message);
        const isNews = more || page.cursor !== cursor;
        ({ cursor, more } = page);
        if (isNews) yield parseFeedPage(page.json);
      } while (more);
    }
  }

  presence(
    call: GrantingCall,
    options: PresenceOptions<unknown, unknown>,
  ): Membership<unknown, unknown> {
    const room = this.#rooms.get(call.object) ?? new Set<Present>();
    this.#rooms.set(call.object, room);
    const id = `member-${(this.#memberCount += 1)}`;
    let state = encodePresence("the state", options.state);
    let own: Present | undefined;
    const others = (): Present[] => [...room].filter((one) => one !== own);
    const announce = (): void => others().forEach(({ onChanged }) => onChanged());
    const leave = (): void => {
      if (own !== undefined && room.delete(own)) announce();
      own = undefined;
    };
    const run = async (signal: AbortSignal, onChanged: () => void): Promise<void> => {
      signal.addEventListener("abort", leave);
      for await (const answer of call.answers(signal)) {
        const { user } = grantOf("presence", call, answer);
        if (signal.aborted || user === own?.user) continue;
        leave();
        own = { id, user, stateOf: () => state, onChanged, onBroadcast: options.onBroadcast };
        room.add(own);
        onChanged();
        announce();
      }
    };
    const current = (): Member<unknown>[] =>
      others().map((one) => ({
        id: one.id,
        user: one.user,
        state: JSON.parse(one.stateOf()) as unknown,
      }));
    return {
      set: (value) => {
        state = encodePresence("the state", value);
        if (own !== undefined) announce();
      },
      broadcast: (message) => {
        const json = encodePresence("the broadcast", message);
        if (own === undefined) return false;
        for (const other of others()) other.onBroadcast?.(JSON.parse(json), { id, user: own.user });
        return true;
      },
      [Symbol.asyncIterator]: () => latestOf({ run, current }, options.signal),
    };
  }

  #sourceOf(object: string): FeedSource {
    const { value } = this.#objects.readEntry(object, SYSTEM_ENTRY);
    return {
      system: value && Buffer.from(value).toString(),
      stamp: () => String(this.#objects.versionOf(object)),
      list: ({ after, ...range }) => {
        const cursor = after === undefined ? undefined : Buffer.from(after);
        const page = this.#objects.list(object, { ...range, cursor });
        const rows = page.entries.map((entry) => {
          return {
            key: entry.key,
            json: Buffer.from(entry.value).toString(),
            note: entry.note ?? "",
          };
        });
        return { rows, more: page.cursor !== undefined };
      },
    };
  }
}

function grantOf<Kind extends Grant["kind"]>(
  kind: Kind,
  { method }: GrantingCall,
  { headers, payload }: Answer,
): Extract<Grant, { readonly kind: Kind }> {
  const grant = headers?.[GRANT_HEADER] === "true" ? parseGrant(String(payload)) : undefined;
  if (grant?.kind !== kind) throw new Error(missingGrantOf(method, kind));
  return grant as Extract<Grant, { readonly kind: Kind }>;
}

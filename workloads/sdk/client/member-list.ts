// The other members of an object's presence, as one client knows them.
import type { Member } from "./live-types.ts";

/** After a failover, the gateways announce their members one by one, within this time. */
export const MISSING_MS = 5_000;

/** An item of the events `members` and `changes`. */
export type MemberChange = Pick<Member<unknown>, "id" | "user"> & {
  readonly state?: unknown;
  readonly broadcast?: unknown;
  readonly left?: true;
};

/** Applies the events of a presence. */
export class MemberList {
  /** The id of the client's own member, which the list leaves out. */
  ownId = "";
  readonly #members = new Map<string, Member<unknown>>();
  /** The timers that remove the members which the last whole list has lacked. */
  readonly #missing = new Map<string, ReturnType<typeof setTimeout>>();
  readonly #onChanged: () => void;

  constructor(onChanged: () => void) {
    this.#onChanged = onChanged;
  }

  get others(): readonly Member<unknown>[] {
    return [...this.#members.values()];
  }

  /** Takes a list of all members. Those that it lacks stay for {@link MISSING_MS}. */
  replace(members: readonly MemberChange[]): void {
    const listed = new Set(members.map(({ id }) => id));
    for (const { id, user } of this.#members.values()) {
      if (listed.has(id) || this.#missing.has(id)) continue;
      const remove = (): void => this.apply({ id, user, left: true });
      this.#missing.set(id, setTimeout(remove, MISSING_MS));
    }
    for (const member of members) this.apply(member);
    this.#onChanged();
  }

  /** Takes a new state of a member, or its leaving. */
  apply({ id, user, state, left }: MemberChange): void {
    if (id === this.ownId) return;
    clearTimeout(this.#missing.get(id));
    this.#missing.delete(id);
    if (left === true) this.#members.delete(id);
    else this.#members.set(id, { id, user, state });
    this.#onChanged();
  }

  /** Forgets all members, and stops the timers. */
  clear(): void {
    for (const timer of this.#missing.values()) clearTimeout(timer);
    this.#missing.clear();
    this.#members.clear();
  }
}

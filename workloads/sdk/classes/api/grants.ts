// The results by which a readonly method grants a feed or presence (docs/design/live.md).
import type { Grant } from "#api/workload/oaas/calls/grants.ts";
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";

import type { Presence } from "../../client/live-types.ts";

/** A grant as a method holds it. The host turns it into the method's answer. */
export class Granted<Kind extends Grant["kind"] = Grant["kind"]> {
  readonly grants: Kind;
  readonly grant: Grant;

  constructor(grant: Grant & { readonly kind: Kind }) {
    this.grants = grant.kind;
    this.grant = grant;
  }

  /** Always throws, because a grant inside a value would grant nothing. */
  toJSON(): never {
    throw new Error(`a ${this.grants} is not a value: return it as the whole result of a method`);
  }
}

/**
 * Returned by a readonly method, lets its caller join the presence of the object: the members see
 * each other's states and broadcasts, and none of these is stored. An object has one presence,
 * whichever method grants it. `user` is the name that the others see, and the caller cannot forge.
 *
 * The method runs again while its caller is active, and a refusal ends the membership within five
 * seconds. Throws if `user` is not a text of at most 256 characters.
 *
 * @example
 * ```ts
 * import { method, OaaSObject, presence } from "oaas";
 *
 * export default class Room extends OaaSObject {
 *   @method({ readonly: true })
 *   enter() {
 *     return presence<{ typing: boolean }>({ user: this.caller?.id ?? "guest" });
 *   }
 * }
 * ```
 */
export function presence<State = unknown, Broadcast = unknown>(member: {
  readonly user: string;
}): Presence<State, Broadcast> {
  const user: unknown = (member as Partial<typeof member> | undefined)?.user;
  if (typeof user !== "string" || user.length > PRESENCE_MAX.userLength) {
    const rule = `must be a text of at most ${PRESENCE_MAX.userLength} characters`;
    throw new TypeError(`presence: user ${rule}, as in presence({ user: this.caller.id })`);
  }
  return new Granted({ kind: "presence", user });
}

// The presence of one object at its leader (docs/design/live.md).
//
// Each gateway owns the members that are connected to it, under a lease. It can always announce
// them again, so the room needs no disk, and a new leader begins with an empty one.
import { PRESENCE_MAX } from "#api/workload/oaas/calls/presence-limits.ts";

/** The members of a gateway leave when it has been silent for this long. */
export const LEASE_MS = 15_000;
/** A gateway that is further behind gets the members' states, and misses the broadcasts. */
const LOG_BYTES_MAX = 1024 * 1024;
/** The memory that a change takes besides its text. */
const CHANGE_BYTES = 256;

/** See oaas.PresenceChange. */
export interface PresenceChange {
  readonly kind: string;
  readonly member: string;
  readonly connection: number;
  readonly json: string;
}

/** See oaas.SyncPresenceRequest. */
export interface PresenceRequest {
  readonly gateway: string;
  readonly sequence: number;
  readonly room: string;
  readonly position: number;
  readonly isWhole: boolean;
  readonly changes: readonly PresenceChange[];
}

/** See oaas.SyncPresenceResponse. */
export interface PresenceNews {
  readonly room: string;
  readonly position: number;
  readonly isWhole: boolean;
  readonly changes: PresenceChange[];
}

interface Lease {
  sequence: number;
  endsAtMs: number;
  /** The position up to which the gateway needs no changes. */
  position: number;
}

/** The change that says that a member is gone. */
export function leftChangeOf(member: string, connection: number): PresenceChange {
  return { kind: "left", member, connection, json: JSON.stringify({ id: member, left: true }) };
}

/** The members of one object, and the changes that some gateway has not fetched yet. */
export class PresenceRoom {
  readonly id: string;
  readonly #leases = new Map<string, Lease>();
  readonly #members = new Map<string, { readonly lease: Lease; readonly state: PresenceChange }>();
  /** The changes that lead up to `#position`. */
  readonly #log: PresenceChange[] = [];
  #position = 0;
  #memberBytes = 0;
  #logBytes = 0;

  /** `id` must differ from that of every other room. */
  constructor(id: string) {
    this.id = id;
  }

  /** The approximate memory of the members' states. */
  get memberBytes(): number {
    return this.#memberBytes;
  }

  /** The approximate memory of the changes that some gateway has not fetched. */
  get logBytes(): number {
    return this.#logBytes;
  }

  /** True if no gateway has a lease, so that the room can be dropped. */
  get isEmpty(): boolean {
    return this.#leases.size === 0;
  }

  /**
   * Applies a request, and returns the members that it has refused. Returns undefined, and changes
   * nothing, if the gateway must announce all its members. While `isFull`, no state may grow.
   */
  apply(request: PresenceRequest, nowMs: number, isFull: boolean): string[] | undefined {
    const isHere = request.room === this.id;
    const known = this.#leases.get(request.gateway);
    if (!request.isWhole && (known === undefined || !isHere)) return undefined;
    if (known !== undefined && request.sequence <= known.sequence) return [];
    const lease = known ?? { sequence: 0, endsAtMs: 0, position: 0 };
    lease.sequence = request.sequence;
    lease.endsAtMs = nowMs + LEASE_MS;
    lease.position = isHere ? request.position : this.#position;
    this.#leases.set(request.gateway, lease);
    if (request.isWhole) {
      const announced = new Set(request.changes.map(({ member }) => member));
      this.#removeMembers(lease, (member) => !announced.has(member));
    }
    const refused = request.changes.filter((change) => !this.#change(lease, change, isFull));
    this.trim(LOG_BYTES_MAX);
    return refused.map(({ member }) => member);
  }

  /** What has happened since a position; the states of all members if the log cannot tell. */
  newsAfter({ room, position }: Pick<PresenceRequest, "room" | "position">): PresenceNews {
    const missed = this.#position - position;
    const isWhole = room !== this.id || missed < 0 || missed > this.#log.length;
    const changes = isWhole
      ? Array.from(this.#members.values(), ({ state }) => state)
      : this.#log.slice(this.#log.length - missed);
    return { room: this.id, position: this.#position, isWhole, changes };
  }

  /** Whether a gateway at this position lacks something. */
  hasNews({ room, position }: Pick<PresenceRequest, "room" | "position">): boolean {
    return room !== this.id || position !== this.#position;
  }

  /** Ends the leases that have run out. */
  expire(nowMs: number): void {
    for (const [gateway, lease] of this.#leases) {
      if (lease.endsAtMs > nowMs) continue;
      this.#leases.delete(gateway);
      this.#removeMembers(lease, () => true);
    }
  }

  /** Drops the changes that all gateways have, and the oldest ones beyond these bytes. */
  trim(bytesMax: number): void {
    const needed = Math.min(...Array.from(this.#leases.values(), ({ position }) => position));
    const unneeded = needed - (this.#position - this.#log.length);
    let count = 0;
    for (const change of this.#log) {
      if (count >= unneeded && this.#logBytes <= bytesMax) break;
      this.#logBytes -= bytesOf(change);
      count += 1;
    }
    this.#log.splice(0, count);
  }

  /** Returns false if there is no room for the change. */
  #change(lease: Lease, change: PresenceChange, isFull: boolean): boolean {
    const held = this.#members.get(change.member);
    // The member has reconnected, and this is its former connection.
    if (held !== undefined && held.state.connection > change.connection) return true;
    if (change.kind !== "state") {
      if (held?.lease !== lease) return true;
      if (change.kind === "left") this.#remove(held.state);
      else this.#append(change);
      return true;
    }
    const growth = bytesOf(change) - (held === undefined ? 0 : bytesOf(held.state));
    const isCrowded = held === undefined && this.#members.size >= PRESENCE_MAX.members;
    if (isCrowded || (isFull && growth > 0)) {
      if (held !== undefined) this.#remove(held.state);
      return false;
    }
    this.#members.set(change.member, { lease, state: change });
    this.#memberBytes += growth;
    if (held?.state.json !== change.json) this.#append(change);
    return true;
  }

  #removeMembers(of: Lease, isGone: (member: string) => boolean): void {
    for (const [member, { lease, state }] of this.#members) {
      if (lease === of && isGone(member)) this.#remove(state);
    }
  }

  #remove(state: PresenceChange): void {
    this.#members.delete(state.member);
    this.#memberBytes -= bytesOf(state);
    this.#append(leftChangeOf(state.member, state.connection));
  }

  #append(change: PresenceChange): void {
    this.#log.push(change);
    this.#logBytes += bytesOf(change);
    this.#position += 1;
  }
}

function bytesOf({ json }: PresenceChange): number {
  return CHANGE_BYTES + json.length;
}

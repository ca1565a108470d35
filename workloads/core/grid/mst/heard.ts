/**
 * Tracks from which members a replica has completed a pull, and how long ago.
 *
 * Times are monotonic.
 */
export class Heard {
  readonly #pulledMs = new Map<string, number>();
  /** Members whose most recent pull was completed and did not fail. */
  readonly #level = new Set<string>();
  /** The number of each member's last pull from us. A smaller number means that it restarted. */
  readonly #asked = new Map<string, number>();

  /** Forgets replicas that are no longer members. */
  keep(members: readonly string[]): void {
    for (const known of [this.#pulledMs, this.#level, this.#asked]) {
      for (const member of known.keys()) if (!members.includes(member)) known.delete(member);
    }
  }

  /** Records a completed pull that began at `startedMs`. */
  pulled(member: string, startedMs: number): void {
    this.#pulledMs.set(member, startedMs);
    this.#level.add(member);
  }

  /** Records a failed pull from this member. */
  failed(member: string): void {
    this.#level.delete(member);
  }

  /** Records that the member has begun a pull from us, and detects its restart. */
  asked(member: string, pull: number): void {
    if (pull < (this.#asked.get(member) ?? 0)) this.#level.delete(member);
    this.#asked.set(member, pull);
  }

  /** The start time of the last completed pull from this member; undefined if there is none. */
  sinceMs(member: string): number | undefined {
    return this.#pulledMs.get(member);
  }

  /**
   * Whether the latest pull from this member succeeded, and the member has not restarted since. See
   * `MstReplica.unheard`.
   */
  isLevel(member: string): boolean {
    return this.#level.has(member);
  }
}

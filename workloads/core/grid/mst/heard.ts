/**
 * Of which members a replica has heard everything, and how long ago.
 *
 * Times are monotonic.
 */
export class Heard {
  readonly #pulledMs = new Map<string, number>();
  /** Members of which no pull has failed since the last one that was completed. */
  readonly #level = new Set<string>();
  /** Number of the last pull that a member began here; a smaller one comes from its next life. */
  readonly #asked = new Map<string, number>();

  /** Forgets replicas that are no longer members. */
  keep(members: readonly string[]): void {
    for (const known of [this.#pulledMs, this.#level, this.#asked]) {
      for (const member of known.keys()) if (!members.includes(member)) known.delete(member);
    }
  }

  /** A pull that began then is complete. */
  pulled(member: string, startedMs: number): void {
    this.#pulledMs.set(member, startedMs);
    this.#level.add(member);
  }

  /** A pull has failed. */
  failed(member: string): void {
    this.#level.delete(member);
  }

  /** It has begun its pull of this number here. */
  asked(member: string, pull: number): void {
    if (pull < (this.#asked.get(member) ?? 0)) this.#level.delete(member);
    this.#asked.set(member, pull);
  }

  /** When the last pull began that was completed; undefined: none was. */
  sinceMs(member: string): number | undefined {
    return this.#pulledMs.get(member);
  }

  /** See `MstReplica.unheard`. */
  isLevel(member: string): boolean {
    return this.#level.has(member);
  }
}

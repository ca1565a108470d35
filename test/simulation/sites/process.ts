// The behaviour that all operator processes share: stale views of members, and passes that can end
// at any write.
import type { MemberSeen, SeenTarget } from "#controllers/odgm-collection/plan/observed.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";

import { MemberError } from "../operators/world/stores.ts";
import type { Disk, SiteFleet } from "./fleet.ts";

/** The environment that the parts of the world share. */
export interface Surroundings {
  readonly fleet: SiteFleet;
  readonly dice: Dice;
  /** False once everything is mended: views are then current, and passes complete. */
  readonly hasFaults: () => boolean;
  readonly count: (fault: string) => void;
  readonly violate: (what: string) => void;
  readonly note: (line: string) => void;
}

const LATE = 0.25;
const CRASH = 0.06;

/** One operator process in the site `at`. */
export class OperatorProcess {
  readonly #at: string;
  readonly #around: Surroundings;
  #views = new Map<string, MemberSeen>();

  constructor(at: string, around: Surroundings) {
    this.#at = at;
    this.#around = around;
  }

  /** Whether an update has not yet reached this process. */
  isLate(): boolean {
    const { dice, hasFaults, count } = this.#around;
    const isLate = hasFaults() && dice.chance(LATE);
    if (isLate) count("late-news");
    return isLate;
  }

  /** Returns the last status that this process received from each of these members. */
  hear(targets: readonly SeenTarget[]): ReadonlyMap<number, MemberSeen> {
    const { fleet } = this.#around;
    const heard = targets.map(({ address }): [string, MemberSeen] => {
      if (this.isLate()) return [address, this.#views.get(address) ?? { kind: "connecting" }];
      const disk = fleet.reach(this.#at, address);
      if (disk === undefined) return [address, { kind: "unreachable", message: "no route" }];
      return [address, { kind: "known", status: fleet.status(disk) }];
    });
    this.#views = new Map(heard);
    const absent: MemberSeen = { kind: "absent" };
    return new Map(
      targets.map(({ ordinal, address }) => [ordinal, this.#views.get(address) ?? absent]),
    );
  }

  /** The member behind a target. Throws {@link MemberError} if it is not reached. */
  member({ address }: SeenTarget): Disk {
    const disk = this.#around.fleet.reach(this.#at, address);
    if (disk === undefined) throw new MemberError("no route");
    return disk;
  }

  /**
   * Makes the writes of a pass in order. Before each, the process may crash and lose its caches.
   */
  write(writes: readonly (() => void)[]): void {
    const { dice, hasFaults, count, note } = this.#around;
    for (const write of writes) {
      if (hasFaults() && dice.chance(CRASH)) {
        count("crash-at-write");
        this.#views.clear();
        return;
      }
      try {
        write();
      } catch (cause: unknown) {
        if (!(cause instanceof MemberError)) throw cause;
        note(`${this.#at}: a call fails: ${cause.message}`);
      }
    }
  }
}

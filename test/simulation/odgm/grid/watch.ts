import type {
  Group,
  GroupCommand,
  GroupMachine,
  GroupOptions,
} from "#workloads/odgm/raft/group.ts";
import type { GroupId, MemberId } from "#workloads/core/grid/raft/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";

/**
 * How far a stamp may be ahead. It covers drift, and jumps too small to be ignored for a whole run.
 */
const AHEAD_MS_MAX = 120_000;

interface Applied {
  readonly digest: bigint;
  readonly by: MemberId;
}

/**
 * Checks the invariants that must hold in a simulated grid at every moment: one leader per term,
 * one command per log index with the same result everywhere, equal states, and no command stamped
 * in the future. Each violation is reported once, with its location.
 */
export class Watch {
  private readonly leaders = new Map<string, MemberId>();
  private readonly applied = new Map<string, Applied>();
  private readonly violation: (text: string) => void;
  private readonly trueMs: () => number;
  /** The highest term that had a leader. */
  terms = 0;

  constructor(violation: (text: string) => void, trueMs: () => number) {
    this.violation = violation;
    this.trueMs = trueMs;
  }

  /** Called when a replica may have become the leader. */
  changed(group: Group): void {
    const { self, role, term } = group.view();
    if (role !== "leader") return;
    const place = `${group.id}/${term}`;
    const known = this.leaders.get(place);
    if (known === undefined) {
      this.leaders.set(place, self);
      this.terms += 1;
    } else if (known !== self) {
      this.violation(
        `election safety: ${known} and ${self} lead group ${group.id} in term ${term}`,
      );
    }
  }

  /** Wraps a replica's state machine to observe its input. */
  watched(member: MemberId, options: GroupOptions): GroupMachine {
    const { machine, group } = options;
    return {
      apply: (command, state) => {
        const result = machine.apply(command, state);
        this.compare(member, group, command, result);
        return result;
      },
      seal: () => machine.seal(),
      load: (state, sealed) => machine.load(state, sealed),
    };
  }

  private compare(
    member: MemberId,
    group: GroupId,
    command: GroupCommand,
    result: Uint8Array,
  ): void {
    const { index, position, term, timeMs, data } = command;
    const place = `${group}/${index}/${position}`;
    const aheadMs = Math.round(timeMs - this.trueMs());
    if (aheadMs > AHEAD_MS_MAX && !this.applied.has(place)) {
      this.violation(`time: the command at ${place} is stamped ${aheadMs} ms in the future`);
    }
    const head = Buffer.from(`${term} ${timeMs} ${data.byteLength} `);
    const digest = xxh3(Buffer.concat([head, data, result]));
    const known = this.applied.get(place);
    if (known === undefined) this.applied.set(place, { digest, by: member });
    else if (known.digest !== digest) {
      this.violation(`state machine safety: ${known.by} and ${member} differ at ${place}`);
    }
  }
}

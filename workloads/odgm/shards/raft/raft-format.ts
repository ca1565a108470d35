import type { Scheduler } from "#api/base/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Group } from "../../raft/group.ts";
import { CallFormat } from "../call-format.ts";
import { CALL_FORMAT_LEVEL } from "./raft-commands.ts";
import { notUpgraded } from "./raft-refusals.ts";

/** How long a call waits for a new or upgraded group to log the level of the newest format. */
const LEVEL_WAIT_MS = 1_000;
const LEVEL_WAITERS_MAX = 10_000;

/** The call format of a Raft partition, which its group records as a feature level. */
export class RaftFormat extends CallFormat {
  readonly #group: Pick<Group, "level" | "reaches">;
  readonly #timers: Scheduler;
  /** Added by `pass`. Each removes itself when `endWaits` or its timer calls it. */
  readonly #waiters = new Set<() => void>();

  constructor(host: { partition: number; group: Group; timers: Scheduler }) {
    super(host.partition);
    this.#group = host.group;
    this.#timers = host.timers;
  }

  get isUsed(): boolean {
    return this.#group.level >= CALL_FORMAT_LEVEL;
  }

  /**
   * Whether the group has a level that belongs to the newest format. Asking raises the level, even
   * while a replica is away: a generation allows the format only once every member supports it.
   */
  reaches(level: number): boolean {
    return this.isNewest && this.#group.reaches(level, true);
  }

  /** Asking raises the level, if it may rise. */
  override refusal(): GrpcFailure | undefined {
    if (this.reaches(CALL_FORMAT_LEVEL)) return undefined;
    return super.refusal() ?? notUpgraded(this.partition, "such calls are rejected");
  }

  pass(write: () => void, fail: (failure: GrpcFailure) => void): void {
    const refusal = this.refusal();
    if (refusal === undefined) write();
    else if (!this.isNewest || this.#waiters.size >= LEVEL_WAITERS_MAX) fail(refusal);
    else {
      const resume = (): void => {
        this.#waiters.delete(resume);
        stop();
        if (this.isUsed) write();
        else fail(refusal);
      };
      const stop = this.#timers.schedule(LEVEL_WAIT_MS, resume);
      this.#waiters.add(resume);
    }
  }

  /** Continues the calls that wait for the level, or refuses them if it has not been reached. */
  endWaits(): void {
    if (this.#waiters.size > 0) for (const resume of [...this.#waiters]) resume();
  }
}

import type { Scheduler } from "#api/base/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { Group } from "../../raft/group.ts";
import { CallFormat } from "../call-format.ts";
import { formatOfLevel, levelOfFormat } from "./raft-commands.ts";
import { notUpgraded } from "./raft-refusals.ts";

/** How long a call waits for a new or upgraded group to log the level of its format. */
const LEVEL_WAIT_MS = 1_000;
const LEVEL_WAITERS_MAX = 10_000;

/** The call format of a Raft partition, which its group records as a feature level. */
export class RaftFormat extends CallFormat {
  readonly #group: Pick<Group, "level" | "reaches">;
  readonly #timers: Scheduler;
  /** Added by `pass`, with the awaited format. Each removes itself when it is called. */
  readonly #waiters = new Map<() => void, number>();

  constructor(host: { partition: number; group: Group; timers: Scheduler }) {
    super(host.partition);
    this.#group = host.group;
    this.#timers = host.timers;
  }

  get used(): number {
    return formatOfLevel(this.#group.level);
  }

  /**
   * Whether the group has a level that belongs to an allowed format. Asking raises the level, even
   * while a replica is away: a generation allows the format only once every member supports it.
   */
  reaches(level: number): boolean {
    return this.current >= formatOfLevel(level) && this.#group.reaches(level, true);
  }

  /** Asking raises the level, if it may rise. */
  override refusal(format: number): GrpcFailure | undefined {
    if (this.reaches(levelOfFormat(format))) return undefined;
    return super.refusal(format) ?? notUpgraded(this.partition, "such calls are rejected");
  }

  pass(format: number, write: () => void, fail: (failure: GrpcFailure) => void): void {
    const refusal = this.refusal(format);
    if (refusal === undefined) write();
    else if (this.current < format || this.#waiters.size >= LEVEL_WAITERS_MAX) fail(refusal);
    else {
      const resume = (): void => {
        this.#waiters.delete(resume);
        stop();
        if (this.used >= format) write();
        else fail(refusal);
      };
      const stop = this.#timers.schedule(LEVEL_WAIT_MS, resume);
      this.#waiters.set(resume, format);
    }
  }

  /** Continues the calls whose level has been reached. */
  resume(): void {
    if (this.#waiters.size === 0) return;
    for (const [resume, format] of [...this.#waiters]) if (this.used >= format) resume();
  }

  /** Continues the calls that wait for a level, or refuses them if it has not been reached. */
  endWaits(): void {
    for (const resume of [...this.#waiters.keys()]) resume();
  }
}

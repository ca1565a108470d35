// Rules that lead to long outages, as changes to the sources. `npm run sim -- NAME --bug ID` runs
// the seeds with one of them, and must fail.
import type { Mutant } from "#hack/mutants/model.ts";

/** A change to one source file. */
export type OldRule = Omit<Mutant, "killers">;

const QUEUE = "workloads/platform/functions/window-queue.ts";

const OF_DISKS: readonly OldRule[] = [
  {
    id: "leads-with-a-hung-disk",
    breaks: "A leader whose syncs hang keeps leading.",
    file: "workloads/odgm/raft/disk-watch.ts",
    find: "return this.ticks < this.stalledUntil;",
    replace: "return false;",
  },
  {
    id: "election-timer-runs-during-syncs",
    breaks: "A candidate gives up while its own vote is still on its way to the disk.",
    file: "workloads/core/grid/raft/group.ts",
    find: "core.lead === undefined && this.pendingWrites > 0) return;",
    replace: "core.lead === undefined) core.campaigns = 0;",
  },
];

/** The rules, by simulation. */
export const OLD_RULES: Readonly<Record<string, readonly OldRule[]>> = {
  odgm: OF_DISKS,
  calls: [
    ...OF_DISKS,
    {
      id: "no-window",
      breaks: "All calls queue at the runner, where they cannot be withdrawn.",
      file: "workloads/platform/functions/pool.ts",
      find: "call.lane === undefined || window.isOpen(inflight)",
      replace: "true",
    },
    {
      id: "keeps-abandoned-calls",
      breaks: "A keyed call stays queued when its caller has left.",
      file: "workloads/odgm/invoke/durable/durable-invocations.ts",
      find: "if (left?.waiters.size === 0)",
      replace: "if (false)",
    },
    {
      id: "oldest-call-first",
      breaks: "Under overload, each call runs just before its caller leaves.",
      file: "workloads/core/grid/turns/lost-callers.ts",
      find: "return nowMs < this.untilMs;",
      replace: "return false;",
    },
    {
      id: "oldest-caller-first",
      breaks: "In a crowd, each caller has its turn just before it leaves.",
      file: QUEUE,
      find: "if (!this.#lost.isRecent(nowMs))",
      replace: "if (true)",
    },
    {
      id: "old-call-keeps-its-object",
      breaks: "A call that is passed over keeps newer calls of its object waiting.",
      file: QUEUE,
      find: "return isOld && ",
      replace: "return false && ",
    },
    {
      id: "callers-take-no-turns",
      breaks: "A light caller waits behind the calls of a heavy one.",
      file: "workloads/odgm/invoke/function-call.ts",
      find: "job.call.headers[CLIENT_HEADER] ?? principal",
      replace: "principal",
    },
    {
      id: "runner-never-pings",
      breaks: "A runner stays with a data pod that has stopped answering.",
      file: "workloads/platform/grpc/client-channel.ts",
      find: "if (silentMs === undefined || isWatched)",
      replace: "if (true)",
    },
  ],
};

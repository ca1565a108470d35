// Rules that lead to long outages or wrong pages, as changes to the sources.
// `npm run sim -- NAME --bug ID` runs the seeds with one of them, and must fail.
import type { Mutant } from "#hack/mutants/model.ts";

/** A change to one source file. */
export type OldRule = Omit<Mutant, "killers">;

const QUEUE = "workloads/platform/functions/window-queue.ts";
const CLIENT = "workloads/sdk/client";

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

const OF_CLIENT: readonly OldRule[] = [
  {
    id: "retries-in-any-order",
    breaks: "A call overtakes one that waits for its retry.",
    file: `${CLIENT}/recovery.ts`,
    find: "this.place?.fail(BUSY.test(code));",
    replace: "",
  },
  {
    id: "held-calls-race",
    breaks: "Calls that were held back are sent all at once.",
    file: `${CLIENT}/order.ts`,
    find: "isUnsent && !this.holds",
    replace: "false",
  },
  {
    id: "ignores-ordered",
    breaks: "Calls overlap in spite of the option.",
    file: `${CLIENT}/order.ts`,
    find: "if (isStrict)",
    replace: "if (false)",
  },
  {
    id: "holds-until-the-end",
    breaks: "A durable call holds back others after it is stored.",
    file: `${CLIENT}/attempts.ts`,
    find: '"oaas-async-if-durable"',
    replace: '"none"',
  },
  {
    id: "waits-for-a-dead-connection",
    breaks: "A silent attempt is never repeated.",
    file: `${CLIENT}/attempts.ts`,
    find: "transport.answerMs * 2 ** silent.length",
    replace: "Infinity",
  },
  {
    id: "aborts-a-silent-attempt",
    breaks: "The deadline of an attempt ends a running method.",
    file: `${CLIENT}/gateway.ts`,
    find: "this.send(request, headers, signal)",
    replace: "this.send(request, headers, AbortSignal.any([signal, AbortSignal.timeout(35_000)]))",
  },
  {
    id: "polls-give-up",
    breaks: "An outage ends the wait for a stored call.",
    file: `${CLIENT}/call.ts`,
    find: "outcome.poll === undefined ? Infinity : undefined",
    replace: "undefined",
  },
  {
    id: "follows-the-token",
    breaks: "A waiting write is sent as the next user.",
    file: `${CLIENT}/recovery.ts`,
    find: "if (isInDoubt || (this.#caller ??= caller) !== caller) this.notice();",
    replace: "this.#caller = caller;",
  },
  {
    id: "channels-never-ask",
    breaks: "An open channel keeps serving the former user.",
    file: `${CLIENT}/events.ts`,
    find: "await recovery.check(signal)",
    replace: "undefined",
  },
  {
    id: "feed-keeps-its-cursor",
    breaks: "A feed keeps the rows of the former user.",
    file: `${CLIENT}/feed.ts`,
    find: '() => (cursor = "")',
    replace: "() => undefined",
  },
  {
    id: "views-give-up",
    breaks: "One exception of a watched method freezes the page.",
    file: `${CLIENT}/recovery.ts`,
    find: "!goesOn && this.#options.onConnection === undefined",
    replace: "!goesOn",
  },
  {
    id: "trusts-a-silent-channel",
    breaks: "A view on a dead connection claims to be live.",
    file: `${CLIENT}/events.ts`,
    find: "SILENCE_MS = 20_000",
    replace: "SILENCE_MS = 45_000",
  },
  {
    id: "close-leaves-the-socket",
    breaks: "A closed client keeps its socket.",
    file: `${CLIENT}/socket-fallback.ts`,
    find: "this.#socket?.close();",
    replace: "",
  },
];

/** The rules, by simulation. */
export const OLD_RULES: Readonly<Record<string, readonly OldRule[]>> = {
  client: OF_CLIENT,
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

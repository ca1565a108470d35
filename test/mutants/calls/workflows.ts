// Deliberate bugs in how workflows suspend, wake and replay.
import type { Mutant } from "#hack/mutants/model.ts";

import { story } from "./story.ts";

/** Mutants of workflows in the member and the runner. */
export const WORKFLOWS_MUTANTS: readonly Mutant[] = [
  {
    id: "change-before-suspension-missed",
    breaks: "A workflow sleeps through a signal that commits while it checks its condition.",
    file: "workloads/core/grid/invocations/workflows.ts",
    find: "versionOf(call.object) !== version",
    replace: "false",
    killers: [story("workflows")],
  },
  {
    id: "raft-write-wakes-nothing",
    breaks: "On a Raft shard, a workflow sleeps through its signal.",
    file: "workloads/odgm/shards/raft/raft-machine.ts",
    find: "wakeWorkflows(this.recordWriter(state), { object, isDeleted: objects < 0 }, timeMs);",
    replace: "",
    killers: [story("workflows")],
  },
  {
    id: "woken-wait-times-out",
    breaks: "Any write to its object ends the wait of a workflow before the deadline.",
    file: "workloads/sdk/classes/host/workflow/rests.ts",
    find: "return atMs <= inbox.news.nowMs",
    replace: "return atMs < Infinity",
    killers: [story("workflows")],
  },
  {
    id: "deadline-without-check",
    breaks: "A wait times out although its signal came before the deadline.",
    file: "workloads/sdk/classes/host/workflow/waker.ts",
    find: "if (value) rest.outcome",
    replace: "if (value && dueOf([rest], inbox, false).length === 0) rest.outcome",
    killers: [story("workflows")],
  },
  {
    id: "renamed-step-admitted",
    breaks: "A step that a deploy has renamed repeats its effect.",
    file: "workloads/sdk/classes/host/workflow/replay.ts",
    find: "if (!rules.mustHold(this.now, task)) return undefined;",
    replace: 'if (task.label !== "") return undefined;',
    killers: [story("workflows")],
  },
  {
    id: "workflow-list-kept",
    breaks: "An object keeps the list of its workflows when all have ended.",
    file: "workloads/core/grid/invocations/workflow-records.ts",
    find: "list.size === 0 ? undefined : value.finishShortLived()",
    replace: "value.finishShortLived()",
    killers: [story("workflows")],
  },
];

// Deliberate bugs in which call gets an object, and when.
import type { Mutant } from "#hack/mutants/model.ts";

import { story } from "./story.ts";

/** Mutants of turns, cycles and holds. */
export const TURNS_MUTANTS: readonly Mutant[] = [
  {
    id: "waiter-dies",
    breaks: "A younger call is refused without a cycle.",
    file: "workloads/odgm/invoke/turns/nested-callers.ts",
    find: "parent === undefined || unknown.has(parent.turn)",
    replace: "true",
    killers: [story("shared-target")],
  },
  {
    id: "committed-call-refused",
    breaks: "A rerun gets CALL_CYCLE for a call that has committed, and never ends.",
    file: "workloads/odgm/invoke/invocations.ts",
    find: " && !hasResult(given, at, this.durable)",
    replace: "",
    killers: [story("committed-call-back")],
  },
  {
    id: "late-call-begun",
    breaks: "After a stall, a call begins although the results of its nested calls have expired.",
    file: "workloads/odgm/invoke/turns/object-turns.ts",
    find: "monotonicMs() > claim.leavesAtMs",
    replace: "monotonicMs() < 0",
    killers: [
      {
        file: "workloads/odgm/invoke/turns/turns.test.ts",
        test: "turns do not go to a call whose deadline has passed during a stall",
      },
    ],
  },
  {
    id: "stored-call-younger",
    breaks: "A chain has two ages, and gives way in turn with a chain between them.",
    file: "workloads/odgm/invoke/turns/object-turns.ts",
    find: "ages.toSorted()[0] ?? ",
    replace: "",
    killers: [
      {
        file: "workloads/odgm/invoke/turns/turns.test.ts",
        test: "a cycle ranks a stored call by the chain of the caller that awaits it",
      },
    ],
  },
  {
    id: "cycle-unbroken",
    breaks: "Calls that wait for each other time out.",
    file: "workloads/odgm/invoke/turns/probe.ts",
    find: "if (this.#hasCycle) this.#breakCycles();",
    replace: "",
    killers: [story("mutual-calls")],
  },
  {
    id: "durable-caller-unseen",
    breaks: "Probes miss the caller of a durable call.",
    file: "workloads/odgm/invoke/durable/durable-methods.ts",
    find: "turns.attach(call, call.id, call.headers,",
    replace: "turns.attach(call, call.id, {},",
    killers: [story("cycle-through-a-retry")],
  },
  {
    id: "all-waiters-admitted",
    breaks: "A holder that gives way admits calls outside its cycle.",
    file: "workloads/core/grid/turns/line.ts",
    find: " && front.admits(call)",
    replace: "",
    killers: [story("cycle-beside-a-waiter")],
  },
  {
    id: "holder-unwritten",
    breaks: "Other methods commit between the attempts of a holding call.",
    file: "workloads/core/grid/invocations/holders.ts",
    find: "putHolderIds(writer, call, [...ids, entrant.id]);",
    replace: "",
    killers: [story("second-payment")],
  },
  {
    id: "hold-ends-with-attempt",
    breaks: "A failed attempt releases its object after a step.",
    file: "workloads/core/grid/invocations/state-machine.ts",
    find: "command.releases === true && ",
    replace: "",
    killers: [story("second-payment")],
  },
  {
    id: "holder-left-behind",
    breaks: "A move copies a call without its hold.",
    file: "workloads/core/grid/invocations/moving.ts",
    find: "  return key[5] === KIND.invocation ?",
    replace: "  if (key[5] === KIND.holder) return -1;\n  return key[5] === KIND.invocation ?",
    killers: [story("moved-holder")],
  },
  {
    id: "probe-not-repeated",
    breaks: "A cycle stays after its probe was lost.",
    file: "workloads/odgm/invoke/turns/nested-callers.ts",
    find: "queued === 0 ||",
    replace: "true ||",
    killers: [
      {
        file: "workloads/odgm/invoke/turns/turns.test.ts",
        test: "a cycle is found after probes were lost",
      },
    ],
  },
  {
    id: "call-before-its-slot",
    breaks: "A method runs at a new partition that has not received its first part.",
    file: "workloads/odgm/invoke/invocations.ts",
    find: "if (elsewhere !== undefined) {",
    replace: "if (elsewhere === null) {",
    killers: [
      {
        file: "workloads/odgm/invoke/invocations.test.ts",
        test: "a method does not begin at a new partition that only the generation knows to be empty",
      },
    ],
  },
  {
    id: "calls-before-clock-check",
    breaks: "a member that restarts with a wrong clock runs a keyed call again",
    file: "workloads/odgm/serve/calls.ts",
    find: 'if (this.#member.clockGate?.mustWait("call") !== true) {',
    replace: "if (CLOCK_WAIT_MS > 0) {",
    killers: [story("restart-with-a-wrong-clock")],
  },
];

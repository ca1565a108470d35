import { expect, it } from "@jest/globals";

import { Culprits, type Sample, type Usage } from "./culprits.ts";

type Call = Usage & { readonly name: string };
type Step = (index: number, calls: readonly Call[]) => Partial<Sample<Call>>;

const [IDLE, END] = [100, 300];

function callOf(name: string, more?: Partial<Usage>): Call {
  return { name, startBytes: IDLE, grownBytes: 0, ...more };
}

/** The first verdict in 600 samples, which are 100 ms apart, as "INDEX CAUSE CULPRIT". */
function verdictOf(calls: readonly Call[], step: Step): string | undefined {
  const culprits = new Culprits<Call>(IDLE, END);
  for (const call of calls) culprits.open.add(call);
  for (let index = 0; index < 600; index += 1) {
    const usual = { nowMs: index * 100, beat: 0, usedBytes: IDLE, running: calls[0], dueAtMs: 0 };
    const verdict = culprits.judge({ ...usual, heapShare: 0, ...step(index, calls) });
    if (verdict !== undefined) return `${index} ${verdict.cause} ${verdict.culprit?.name}`;
  }
  return undefined;
}

it.each<[string, Step, string | undefined]>([
  ["a loop gets two seconds", () => ({}), "20 blocked a"],
  ["a loop gets its timeout", () => ({ dueAtMs: 9_000 }), "90 blocked a"],
  ["code after its call gets 30 seconds", () => ({ dueAtMs: undefined }), "300 blocked a"],
  ["two loops take turns", (index, calls) => ({ running: calls[index % 2] }), "39 blocked b"],
  ["a call fills the heap", () => ({ usedBytes: 200, heapShare: 0.9 }), "0 memory a"],
  ["a full heap without a culprit is left to V8", (beat) => ({ beat, heapShare: 0.9 }), undefined],
  ["overload names no call", () => ({ running: callOf("next") }), undefined],
  ["short blocks do not add up", (index) => ({ beat: Math.floor(index / 15) }), undefined],
  ["rare samples of one call add up", (index) => ({ nowMs: index * 3_000 }), "1 blocked a"],
  [
    "a gap after another call does not",
    (index, calls) => ({ nowMs: index && 1e6, running: calls[index && 1] }),
    undefined,
  ],
])("%s", (_name, step, verdict) => {
  expect(verdictOf([callOf("a"), callOf("b")], step)).toBe(verdict);
});

const young = (): Call => callOf("young", { startBytes: END - 10 });

it.each<[string, readonly Call[], boolean, string]>([
  ["the running call", [callOf("a"), callOf("b")], true, "200 memory a"],
  ["no call that only waits", [callOf("a")], false, "200 memory undefined"],
  ["no call after a leak", [young()], true, "200 memory undefined"],
])("growing memory names %s", (_name, calls, isRunning, verdict) => {
  const running = isRunning ? calls[0] : undefined;
  expect(verdictOf(calls, (beat) => ({ beat, usedBytes: IDLE + beat, running }))).toBe(verdict);
});

// The parts of an answer that a model gets to see again.
import { expect, it } from "@jest/globals";
import type { UIMessage } from "ai";

import { promptOf } from "./messages.ts";

const CALL = { type: "tool-pay", toolCallId: "c", input: {} } as const;
const PARTS: Readonly<Record<string, UIMessage["parts"][number]>> = {
  step: { type: "step-start" },
  thought: { type: "reasoning", text: "" },
  text: { type: "text", text: "a" },
  empty: { type: "text", text: "" },
  data: { type: "data-note", data: 1 },
  undecided: { ...CALL, state: "approval-requested", approval: { id: "a" } },
  done: { ...CALL, state: "output-available", output: 1 },
};

const partsOf = (names: string) => names.split(" ").flatMap((name) => PARTS[name] ?? []);

it.each([
  ["step thought thought undecided", "step"],
  ["step thought", "step"],
  ["step thought data empty", "step data empty"],
  ["step thought undecided step text", "step step text"],
  ["step thought done step thought undecided", "step thought done step"],
  ["step thought text thought undecided", "step thought text"],
  ["step thought thought done undecided", "step thought thought done"],
])("gives a model the parts %s as %s", (stored, given) => {
  const [answer] = promptOf([{ id: "1", role: "assistant", parts: partsOf(stored) }]);
  expect(answer?.parts).toEqual(partsOf(given));
});

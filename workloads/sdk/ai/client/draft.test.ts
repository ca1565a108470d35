// The drafts of answers, as the AI SDK's own reader shows them.
import { expect, it } from "@jest/globals";
import { isTextUIPart, readUIMessageStream, type UIMessage, type UIMessageChunk } from "ai";

import { Draft } from "./draft.ts";

const START: UIMessageChunk = { type: "start", messageId: "m" };
const BASE: UIMessage = { id: "m", role: "assistant", parts: [{ type: "text", text: "old " }] };

const delta = (text: string): UIMessageChunk => ({ type: "text-delta", id: "t", delta: text });
const step = (text: string): UIMessageChunk[] => [
  { type: "start-step" },
  { type: "text-start", id: "t" },
  delta(text),
];

it.each<[string, (UIMessageChunk | "reset")[], string]>([
  ["all steps of a failed try", [START, ...step("a"), ...step("b"), "reset"], "old "],
  ["a try that another one follows", [START, ...step("a"), START, ...step("b")], "old b"],
  ["the rest of a try after a gap", [START, ...step("a"), "reset", delta("b")], "old "],
  ["chunks before the first start", ["reset", delta("a"), START, ...step("b")], "old b"],
  [
    "only the step that the AI SDK repeats",
    [START, ...step("a"), ...step("b"), { type: "reset-step" }, ...step("c").slice(1)],
    "old ac",
  ],
])("drops %s, and keeps the stored parts", async (_, events, want) => {
  const chunks: UIMessageChunk[] = [];
  const draft = new Draft((chunk) => chunks.push(chunk));
  for (const event of events) {
    if (event === "reset") draft.reset([]);
    else draft.add(event);
  }
  const stream = ReadableStream.from(chunks);
  const options = { message: structuredClone(BASE), stream, terminateOnError: true };
  const parts = (await Array.fromAsync(readUIMessageStream(options))).at(-1)?.parts ?? [];
  expect(parts.map((part) => (isTextUIPart(part) ? part.text : "")).join("")).toBe(want);
});

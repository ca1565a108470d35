// How a try of an answer ends, with the chunks that the AI SDK makes of a model's parts.
import { expect, it } from "@jest/globals";
import { streamText, toUIMessageStream, type UIMessage, type UIMessageChunk } from "ai";
import { MockLanguageModelV4 } from "ai/test";

import { relayAnswer, type Chunks } from "./answer.ts";

const OPEN = [
  { type: "text-start", id: "t" },
  { type: "text-delta", id: "t", delta: "The answer is" },
] as const;
const CLOSED = [...OPEN, { type: "text-end", id: "t" }] as const;
const INPUT = { type: "tool-input-start", id: "c", toolName: "pay" };

function finish(unified: string): object {
  return {
    type: "finish",
    finishReason: { unified },
    usage: { inputTokens: {}, outputTokens: {} },
  };
}

function ofModel(...parts: readonly object[]): Chunks {
  const stream = ReadableStream.from(parts as never[]);
  const model = new MockLanguageModelV4({ doStream: { stream } });
  return toUIMessageStream({ stream: streamText({ model, prompt: "q" }).stream });
}

function byHand(...chunks: readonly UIMessageChunk[]): Chunks {
  return ReadableStream.from(chunks);
}

function relay(chunks: Chunks, metadata?: unknown): Promise<UIMessage> {
  const context = { signal: new AbortController().signal, emit: () => undefined };
  return relayAnswer(chunks, { id: "m", role: "assistant", parts: [], metadata }, context);
}

it.each<[string, () => Chunks]>([
  ["ends within a text", () => ofModel(...OPEN)],
  ["ends within the input of a tool", () => ofModel(...CLOSED, INPUT)],
  ["is reported as interrupted", () => ofModel(...CLOSED, finish("interrupted"))],
  ["is reported as failed", () => ofModel(...CLOSED, finish("error"))],
  ["is aborted by a timeout", () => byHand(...CLOSED, { type: "abort", reason: "TimeoutError" })],
  ["has an open text and no finish", () => byHand(...OPEN)],
  ["has an open step and no finish", () => byHand({ type: "start-step" }, ...CLOSED)],
  [
    "is cut off after a finished one",
    () => byHand({ type: "finish", finishReason: "stop" }, { type: "start-step" }, ...OPEN),
  ],
])("fails for a stream that %s", async (_, chunks) => {
  await expect(relay(chunks())).rejects.toThrow(/^the model's stream/);
});

it.each<[string, () => Chunks, string | undefined]>([
  ["stop", () => ofModel(...CLOSED, finish("stop")), undefined],
  ["stop in an open text", () => ofModel(...OPEN, finish("stop")), undefined],
  ["a closed text without a finish", () => byHand(...CLOSED), undefined],
  ["a finish without a reason", () => byHand(...CLOSED, { type: "finish" }), undefined],
  ["such a finish in an open text", () => byHand(...OPEN, { type: "finish" }), "other"],
  ["length", () => ofModel(...OPEN, finish("length")), "length"],
  ["content-filter", () => ofModel(...CLOSED, finish("content-filter")), "content-filter"],
  ["other after a closed text", () => ofModel(...CLOSED, finish("other")), "other"],
])("keeps an answer that ends with %s", async (_, chunks, incomplete) => {
  const { parts, metadata } = await relay(chunks());
  expect(parts.at(-1)).toEqual({ type: "text", text: "The answer is", state: "done" });
  expect(metadata).toEqual(incomplete && { incomplete });
});

it.each<[unknown, string, unknown]>([
  [{ own: 1 }, "length", { own: 1, incomplete: "length" }],
  [{ own: 1, incomplete: "stopped" }, "stop", { own: 1 }],
  ["own", "length", "own"],
])("continues the metadata %j after %s as %j", async (before, reason, after) => {
  expect((await relay(ofModel(...CLOSED, finish(reason)), before)).metadata).toEqual(after);
});

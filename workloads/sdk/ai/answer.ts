// One try of an answer: passes a model's chunks on to the listeners, and makes a message of them.
import { readUIMessageStream, type FinishReason, type UIMessage, type UIMessageChunk } from "ai";

import { Interrupted, OaaSError, type StepContext } from "#workloads/sdk/classes/index.ts";

import { checkSize } from "./messages.ts";

/** The chunks of a model, or a promise of them. */
export type Chunks = ReadableStream<UIMessageChunk> | Promise<ReadableStream<UIMessageChunk>>;

/** What `relayed` has seen of the end of a stream. */
interface Ending {
  /**
   * That of a `finish` since the last `start-step`, or "none" if it has no reason. It is "stopped"
   * after an interruption.
   */
  reason: FinishReason | "none" | "stopped" | undefined;
  /** True from a `start-step` until a `finish-step`. */
  isInStep: boolean;
}

/**
 * Emits the chunks, and returns `base` with their parts added. The first chunk is the only `start`,
 * so a listener that has lost chunks knows where to join. After an interruption it returns what it
 * has emitted, even if the model ignores the signal. Throws if the stream fails, has an error, or
 * is cut off. An answer that ends early in a way that a retry would not mend is marked instead.
 */
export async function relayAnswer<Message extends UIMessage>(
  chunks: Chunks,
  base: Message,
  context: StepContext,
): Promise<Message> {
  const ending: Ending = { reason: undefined, isInStep: false };
  const stream = ReadableStream.from(relayed(await chunks, base.id, context, ending));
  const options = { message: structuredClone(base), stream, terminateOnError: true };
  let message = base;
  for await (message of readUIMessageStream(options));
  const isOpen = ending.isInStep || message.parts.slice(base.parts.length).some(isStreaming);
  const reason = reasonOf(ending.reason, isOpen);
  checkSize(message, "the answer", "set maxOutputTokens, or let tools return less");
  // A stop leaves its text open.
  const parts = message.parts.map((part) =>
    "state" in part && part.state === "streaming" ? { ...part, state: "done" } : part,
  );
  return asJson({ ...message, parts, metadata: marked(message.metadata, reason) });
}

/**
 * The AI SDK gives the reason "other" both to a stream that just ends and to a provider's own
 * reason, and its chunks lack the raw one. A stream that a program writes needs no `finish`. So in
 * these two cases, only something that is still open proves a cut.
 */
function reasonOf(reason: Ending["reason"], isOpen: boolean): string {
  if (isOpen && (reason === undefined || reason === "other")) {
    throw new Error("the model's stream has ended in the middle of the answer");
  }
  // A program may finish a text that it has not closed, but also a model's stream that was cut.
  if (reason === "none") return isOpen ? "other" : "stop";
  return reason ?? "stop";
}

function isStreaming(part: UIMessage["parts"][number]): boolean {
  return "state" in part && part.state?.endsWith("streaming") === true;
}

/** Sets or clears the field `incomplete`. Metadata that is no object cannot have it. */
function marked(metadata: unknown, reason: string): unknown {
  const isWhole = reason === "stop" || reason === "tool-calls";
  if (metadata === undefined || metadata === null) {
    return isWhole ? metadata : { incomplete: reason };
  }
  if (typeof metadata !== "object" || Array.isArray(metadata)) return metadata;
  return { ...metadata, incomplete: isWhole ? undefined : reason };
}

async function* relayed(
  chunks: ReadableStream<UIMessageChunk>,
  messageId: string,
  { signal, emit }: StepContext,
  ending: Ending,
): AsyncGenerator<UIMessageChunk> {
  emit({ type: "start", messageId });
  try {
    for await (const chunk of chunks.pipeThrough(new TransformStream(), { signal })) {
      const own = ownChunkOf(chunk as UIMessageChunk);
      if (own === undefined) continue;
      if (own.type === "finish") ending.reason = own.finishReason ?? ending.reason ?? "none";
      if (own.type === "start-step") [ending.reason, ending.isInStep] = [undefined, true];
      if (own.type === "finish-step") ending.isInStep = false;
      emitOrEnd(emit, own);
      yield own;
    }
    signal.throwIfAborted();
  } catch (cause: unknown) {
    if (!(signal.reason instanceof Interrupted)) throw cause;
    ending.reason = "stopped";
  }
}

function ownChunkOf(chunk: UIMessageChunk): UIMessageChunk | undefined {
  const failure = failureOf(chunk);
  if (failure !== undefined) throw new Error(`the model's stream has failed: ${failure}`);
  if (chunk.type !== "start") return asJson(chunk);
  const { messageMetadata } = chunk;
  if (messageMetadata === undefined) return undefined;
  return asJson({ type: "message-metadata", messageMetadata });
}

/** The AI SDK reports a timeout as `abort`, and a provider may report a cut only in `finish`. */
function failureOf(chunk: UIMessageChunk): string | undefined {
  if (chunk.type === "error") return chunk.errorText;
  if (chunk.type === "abort") return chunk.reason ?? "it was aborted";
  const reason = chunk.type === "finish" ? chunk.finishReason : undefined;
  if (reason !== "error" && reason !== "interrupted") return undefined;
  return `its finish reason is "${reason}"`;
}

/** A chunk that is too large would be so again, so it is not retried. */
function emitOrEnd(emit: StepContext["emit"], chunk: UIMessageChunk): void {
  try {
    emit(chunk);
  } catch (cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new OaaSError(`the chunk ${chunk.type} cannot be sent: ${why}`, { cause });
  }
}

/** The value as the AI SDK's own transports deliver it. */
function asJson<T>(value: T): T {
  return JSON.parse(JSON.stringify(value)) as T;
}

// One try of an answer: passes a model's chunks on to the listeners, and makes a message of them.
import { readUIMessageStream, type UIMessage, type UIMessageChunk } from "ai";

import { Interrupted, OaaSError, type StepContext } from "#workloads/sdk/classes/index.ts";

import { checkSize } from "./messages.ts";

/** The chunks of a model, or a promise of them. */
export type Chunks = ReadableStream<UIMessageChunk> | Promise<ReadableStream<UIMessageChunk>>;

/**
 * Emits the chunks, and returns `base` with their parts added. The first chunk is the only `start`,
 * so a listener that has lost chunks knows where to join. After an interruption it returns what it
 * has emitted, even if the model ignores the signal. Throws if the stream fails or has an error.
 */
export async function relayAnswer<Message extends UIMessage>(
  chunks: Chunks,
  base: Message,
  context: StepContext,
): Promise<Message> {
  const stream = ReadableStream.from(relayed(await chunks, base.id, context));
  const options = { message: structuredClone(base), stream, terminateOnError: true };
  let message = base;
  for await (message of readUIMessageStream(options));
  checkSize(message, "the answer", "set maxOutputTokens, or let tools return less");
  // A stop leaves its text open.
  const parts = message.parts.map((part) =>
    "state" in part && part.state === "streaming" ? { ...part, state: "done" } : part,
  );
  return asJson({ ...message, parts });
}

async function* relayed(
  chunks: ReadableStream<UIMessageChunk>,
  messageId: string,
  { signal, emit }: StepContext,
): AsyncGenerator<UIMessageChunk> {
  emit({ type: "start", messageId });
  try {
    for await (const chunk of chunks.pipeThrough(new TransformStream(), { signal })) {
      const own = ownChunkOf(chunk as UIMessageChunk);
      if (own === undefined) continue;
      emitOrEnd(emit, own);
      yield own;
    }
    signal.throwIfAborted();
  } catch (cause: unknown) {
    if (!(signal.reason instanceof Interrupted)) throw cause;
  }
}

function ownChunkOf(chunk: UIMessageChunk): UIMessageChunk | undefined {
  if (chunk.type === "error") throw new Error(`the model's stream has failed: ${chunk.errorText}`);
  if (chunk.type !== "start") return asJson(chunk);
  const { messageMetadata } = chunk;
  if (messageMetadata === undefined) return undefined;
  return asJson({ type: "message-metadata", messageMetadata });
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

// The client of a language model behind a streaming "chat completions" API.
import { OaaSError } from "oaas";
import { z } from "zod";

const ToolDelta = z.object({
  index: z.int().nonnegative(),
  id: z.string().nullish(),
  function: z.object({ name: z.string().nullish(), arguments: z.string().nullish() }).nullish(),
});
const Delta = z.object({ content: z.string().nullish(), tool_calls: z.array(ToolDelta).nullish() });
const Chunk = z.object({ choices: z.array(z.object({ delta: Delta })) });

/** The model's request to run a tool. Its arguments are JSON text, which may be malformed. */
export interface ToolCall {
  id: string;
  type: "function";
  function: { name: string; arguments: string };
}

/** A message of the model. Without `tool_calls`, it is the answer. */
export interface Reply {
  role: "assistant";
  content: string;
  tool_calls?: ToolCall[];
}

/** One message of a prompt. */
export type Turn =
  | Reply
  | { role: "system" | "user"; content: string }
  | { role: "tool"; tool_call_id: string; content: string };

interface Options {
  key: string;
  signal: AbortSignal;
  onWord: (word: string) => void;
}

/** The prompt itself is refused, so a retry would fail too. */
const FINAL_STATUSES = [400, 413, 422];

/**
 * The model's next message, whose words go to `onWord` as they arrive. Throws OaaSError if the
 * prompt is refused, and another error if the stream breaks or ends early.
 */
export async function complete(messages: Turn[], tools: object[], options: Options) {
  const { MODEL_URL, MODEL_KEY, MODEL_NAME } = process.env;
  if (!MODEL_URL || !MODEL_KEY || !MODEL_NAME) {
    throw new Error("set MODEL_URL, MODEL_KEY and MODEL_NAME");
  }
  const response = await fetch(`${MODEL_URL}/chat/completions`, {
    method: "POST",
    headers: {
      authorization: `Bearer ${MODEL_KEY}`,
      "content-type": "application/json",
      "idempotency-key": options.key,
    },
    body: JSON.stringify({ model: MODEL_NAME, messages, tools, stream: true }),
    signal: options.signal,
  });
  if (response.ok && response.body) return await readReply(response.body, options.onWord);
  const message = `the model answered ${response.status}: ${(await response.text()).slice(0, 500)}`;
  throw FINAL_STATUSES.includes(response.status) ? new OaaSError(message) : new Error(message);
}

async function readReply(body: ReadableStream, onWord: Options["onWord"]): Promise<Reply> {
  const reply: Reply = { role: "assistant", content: "" };
  for await (const data of eventsOf(body)) {
    if (data === "[DONE]") return reply;
    const delta = Chunk.parse(JSON.parse(data)).choices.at(0)?.delta;
    for (const part of delta?.tool_calls ?? []) addToolPart((reply.tool_calls ??= []), part);
    if (!delta?.content) continue;
    reply.content += delta.content;
    onWord(delta.content);
  }
  throw new Error("the model's stream has ended early");
}

function addToolPart(calls: ToolCall[], part: z.infer<typeof ToolDelta>): void {
  calls[part.index] ??= { id: "", type: "function", function: { name: "", arguments: "" } };
  const call = calls[part.index];
  call.id ||= part.id ?? "";
  call.function.name ||= part.function?.name ?? "";
  call.function.arguments += part.function?.arguments ?? "";
}

/** The data of server-sent events that have one line each. */
async function* eventsOf(body: ReadableStream): AsyncGenerator<string> {
  let unread = "";
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const lines = (unread + text).split("\n");
    unread = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield line.slice(5).trim();
  }
}

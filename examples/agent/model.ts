// The client of a language model behind a "chat completions" API.
import { OaaSError } from "oaas";
import { z } from "zod";

const ToolCall = z.object({
  id: z.string(),
  type: z.literal("function"),
  function: z.object({ name: z.string(), arguments: z.string() }),
});
const Reply = z.object({
  role: z.literal("assistant"),
  content: z.string().nullish(),
  tool_calls: z.array(ToolCall).nullish(),
});
const Choice = z.object({ message: Reply });
const Completion = z.object({ choices: z.tuple([Choice], Choice) });

/** The model's request to run a tool. Its arguments are JSON text, which may be malformed. */
export type ToolCall = z.infer<typeof ToolCall>;

/** One message of a prompt. */
export type Turn =
  | z.infer<typeof Reply>
  | { role: "system" | "user"; content: string }
  | { role: "tool"; tool_call_id: string; content: string };

/** The prompt itself is refused, so a retry would fail too. */
const FINAL_STATUSES = [400, 413, 422];
const TIMEOUT_MS = 60_000;

/** The model's next message. Throws OaaSError if the prompt is refused. */
export async function complete(messages: Turn[], tools: object[], key: string) {
  const { MODEL_URL, MODEL_KEY, MODEL_NAME } = process.env;
  if (!MODEL_URL || !MODEL_KEY || !MODEL_NAME) {
    throw new Error("set MODEL_URL, MODEL_KEY and MODEL_NAME");
  }
  const response = await fetch(`${MODEL_URL}/chat/completions`, {
    method: "POST",
    headers: {
      authorization: `Bearer ${MODEL_KEY}`,
      "content-type": "application/json",
      "idempotency-key": key,
    },
    body: JSON.stringify({ model: MODEL_NAME, messages, tools }),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const body = await response.text();
  if (response.ok) return Completion.parse(JSON.parse(body)).choices[0].message;
  const message = `the model answered ${response.status}: ${body.slice(0, 500)}`;
  throw FINAL_STATUSES.includes(response.status) ? new OaaSError(message) : new Error(message);
}

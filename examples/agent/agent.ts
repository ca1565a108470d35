import { method, OaaSError, OaaSObject, Table } from "oaas";
import { z } from "zod";

import { complete } from "./model.ts";
import type { ToolCall, Turn } from "./model.ts";

const Text = z.string().min(1).max(8_000);
const Message = z.object({ role: z.enum(["user", "assistant"]), content: Text });
const Messages = z.array(Message).max(1_000);
const Question = z.object({ text: Text });
const Page = z.object({ before: z.string().optional() }).optional();
const Recall = z.object({ position: z.int().nonnegative() });

const RECALL_TOOL = {
  type: "function",
  function: {
    name: "recall",
    description: "Reads an earlier message of this conversation. The first has position 0.",
    parameters: z.toJSONSchema(Recall),
  },
};
const PROMPT_MESSAGES = 20;
const PAGE_MESSAGES = 50;
const ROUNDS_MAX = 5;

/** One conversation. No method reads more than a page of it, so its length costs nothing. */
export default class Agent extends OaaSObject {
  history = new Table<z.infer<typeof Message>>();

  /** Each model call is a step, so a retry continues after the last reply that was stored. */
  @method({ input: Question, durable: true, timeout: 360_000 })
  async ask({ text }: z.infer<typeof Question>) {
    const latest = await this.history.list({ reverse: true, limit: PROMPT_MESSAGES });
    const prompt: Turn[] = [
      { role: "system", content: `The conversation has ${await this.size()} earlier messages.` },
      ...latest.toReversed().map(({ value }) => value),
      { role: "user", content: text },
    ];
    for (let round = 1; round <= ROUNDS_MAX; round += 1) {
      const reply = await this.step(`model ${round}`, (key) =>
        complete(prompt, [RECALL_TOOL], key),
      );
      if (!reply.tool_calls?.length) {
        const answer = reply.content ?? "";
        this.history.push({ role: "user", content: text });
        this.history.push({ role: "assistant", content: answer });
        return answer;
      }
      prompt.push(reply);
      for (const call of reply.tool_calls) {
        prompt.push({ role: "tool", tool_call_id: call.id, content: await this.runTool(call) });
      }
    }
    throw new OaaSError(`the model has not answered after ${ROUNDS_MAX} rounds`);
  }

  /** Adds messages without asking the model, for example those of an older conversation. */
  @method({ input: Messages })
  append(messages: z.infer<typeof Messages>) {
    for (const message of messages) this.history.push(message);
  }

  /** The newest messages, or those before a key; the newest comes first. */
  @method({ input: Page, readonly: true })
  page({ before }: z.infer<typeof Page> = {}) {
    return this.history.list({ end: before, reverse: true, limit: PAGE_MESSAGES });
  }

  @method({ readonly: true })
  size() {
    return this.history.size();
  }

  /** This tool only reads, so it needs no step. A mistake goes back to the model as text. */
  private async runTool({ function: tool }: ToolCall): Promise<string> {
    if (tool.name !== "recall") return `There is no tool ${tool.name}.`;
    let position: number;
    try {
      ({ position } = Recall.parse(JSON.parse(tool.arguments)));
    } catch (error) {
      return `Invalid arguments: ${String(error)}`;
    }
    // The keys of `push` are the positions, padded to twelve digits.
    const message = await this.history.get(String(position).padStart(12, "0"));
    return message?.content ?? `There is no message ${position}.`;
  }
}

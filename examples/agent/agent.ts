import { randomUUID } from "node:crypto";

import { convertToModelMessages, isStepCount, streamText, tool, toUIMessageStream } from "ai";
import type { UIMessage } from "ai";
import { method, remote } from "oaas";
import { ChatObject } from "oaas/ai";
import { z } from "zod";

import { model } from "./model.ts";

const Note = z.object({ role: z.enum(["user", "assistant"]), text: z.string().min(1).max(8_000) });
const Notes = z.array(Note).max(1_000);
const Page = z.object({ before: z.string().optional() }).optional();

const FACTS_MAX = 20;

/** One conversation. No method reads more than a page of it, so its length costs nothing. */
export default class Agent extends ChatObject {
  /** The latest facts that the user has approved. They are part of every prompt. */
  facts: string[] = [];

  /** It has no fields, so the conversation stays free while the model writes. */
  protected async respond(history: UIMessage[], abortSignal: AbortSignal) {
    const self = remote<Agent>(this.ref);
    const tools = {
      recall: tool({
        description: "Reads an earlier message of this conversation. The first has position 0.",
        inputSchema: z.object({ position: z.int().nonnegative() }),
        execute: ({ position }): Promise<string> => self.recall(position),
      }),
      remember: tool({
        description: "Adds a fact to all later prompts, if the user approves.",
        inputSchema: z.object({ fact: z.string().min(1).max(200) }),
        execute: ({ fact }): Promise<string> => self.remember(fact),
      }),
    };
    const size = `The conversation has ${await self.size()} messages.`;
    const { stream } = streamText({
      model: model(),
      instructions: [size, ...(await self.memory())].join("\n"),
      messages: await convertToModelMessages(history),
      tools,
      toolApproval: { remember: "user-approval" },
      stopWhen: isStepCount(5),
      abortSignal,
    });
    return toUIMessageStream({ stream, tools });
  }

  @method({ readonly: true })
  memory() {
    return this.facts;
  }

  /** Adds messages without asking the model, for example those of an older conversation. */
  @method({ input: Notes })
  append(notes: z.infer<typeof Notes>) {
    for (const { role, text } of notes) {
      this.messages.push({ id: randomUUID(), role, parts: [{ type: "text", text }] });
    }
  }

  /** The newest messages, or those before a key; the newest comes first. */
  @method({ input: Page, readonly: true })
  page({ before }: z.infer<typeof Page> = {}) {
    return this.messages.list({ end: before, reverse: true, limit: 50 });
  }

  @method({ readonly: true })
  size() {
    return this.messages.size();
  }

  @method({ readonly: true, access: "Private" })
  async recall(position: number) {
    // The keys of `push` are the positions, padded to twelve digits.
    const message = await this.messages.get(String(position).padStart(12, "0"));
    const texts = message?.parts.map((part) => (part.type === "text" ? part.text : ""));
    return texts?.join("") ?? `There is no message ${position}.`;
  }

  @method({ access: "Private" })
  remember(fact: string) {
    this.facts = [...this.facts, fact].slice(-FACTS_MAX);
    return "It is remembered.";
  }
}

import { randomUUID } from "node:crypto";

import { method, OaaSError, OaaSObject, remote, Table, until } from "oaas";
import { z } from "zod";

import { complete, type ToolCall, type Turn } from "./model.ts";
import { parseTool, TOOLS } from "./tools.ts";

const Text = z.string().min(1).max(8_000);
const Message = z.object({ role: z.enum(["user", "assistant"]), content: Text });
const Messages = z.array(Message).max(1_000);
const Question = z.object({ text: Text });
const Page = z.object({ before: z.string().optional() }).optional();
const Decision = z.object({ id: z.uuid(), isApproved: z.boolean() });

const PROMPT_MESSAGES = 20;
/** The prompt is recorded for a replay, and a record holds 256 KiB. */
const PROMPT_MESSAGE_LENGTH = 1_500;
const PAGE_MESSAGES = 50;
const FACTS_MAX = 20;
const ROUNDS_MAX = 5;
const MODEL_TIMEOUT_MS = 120_000;
const APPROVAL_MS = 86_400_000;

/** One conversation. No method reads more than a page of it, so its length costs nothing. */
export default class Agent extends OaaSObject {
  history = new Table<z.infer<typeof Message>>();
  /** The latest facts that the user has approved. They are part of every prompt. */
  facts: string[] = [];
  /** The facts that the model wants to remember. `propose` adds one, and `settle` removes it. */
  proposals = new Map<string, { fact: string; isApproved?: boolean }>();

  /**
   * Streams the model's words and returns its answer. A workflow has no fields, so the conversation
   * stays free while it waits. Each model call is a step, whose words are withdrawn if it fails.
   */
  @method({ input: Question, workflow: true })
  async ask({ text }: z.infer<typeof Question>): Promise<string> {
    const self = remote<Agent>(this.ref);
    const prompt: Turn[] = [...(await self.context()), { role: "user", content: text }];
    for (let round = 1; round <= ROUNDS_MAX; round += 1) {
      const reply = await this.step(
        `model ${round}`,
        (key, { signal, emit }) => complete(prompt, TOOLS, { key, signal, onWord: emit }),
        { timeout: MODEL_TIMEOUT_MS },
      );
      if (reply.tool_calls === undefined) {
        await self.record({ question: text, answer: reply.content });
        return reply.content;
      }
      prompt.push(reply);
      for (const [at, call] of reply.tool_calls.entries()) {
        const content = await this.runTool(call, `approval ${round}.${at + 1}`);
        prompt.push({ role: "tool", tool_call_id: call.id, content });
      }
    }
    throw new OaaSError(`the model has not answered after ${ROUNDS_MAX} rounds`);
  }

  /** Approves or rejects a proposal that `show` lists. The first decision counts. */
  @method({ input: Decision })
  decide({ id, isApproved }: z.infer<typeof Decision>) {
    const proposal = this.proposals.get(id);
    if (proposal === undefined || this.isDecided(id)) throw new OaaSError("it is already decided");
    proposal.isApproved = isApproved;
  }

  /** All that the page shows, so that it needs only one watch. */
  @method({ readonly: true })
  async show() {
    const open = [...this.proposals].filter(([id]) => !this.isDecided(id));
    const proposals = open.map(([id, { fact }]) => ({ id, fact }));
    return { messages: await this.page(), facts: this.facts, proposals };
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

  @method({ readonly: true, access: "Private" })
  async context(): Promise<Turn[]> {
    const latest = await this.history.list({ reverse: true, limit: PROMPT_MESSAGES });
    const lines = [`The conversation has ${await this.size()} earlier messages.`, ...this.facts];
    const turns = latest.toReversed().map(({ value: { role, content } }) => ({
      role,
      content: content.slice(0, PROMPT_MESSAGE_LENGTH),
    }));
    return [{ role: "system", content: lines.join("\n") }, ...turns];
  }

  @method({ access: "Private" })
  record({ question, answer }: { question: string; answer: string }) {
    this.history.push({ role: "user", content: question });
    this.history.push({ role: "assistant", content: answer });
  }

  @method({ readonly: true, access: "Private" })
  async recall(position: number) {
    // The keys of `push` are the positions, padded to twelve digits.
    const message = await this.history.get(String(position).padStart(12, "0"));
    return message?.content ?? `There is no message ${position}.`;
  }

  @method({ access: "Private" })
  propose(fact: string): string {
    const id = randomUUID();
    this.proposals.set(id, { fact });
    return id;
  }

  @method({ readonly: true, access: "Private" })
  isDecided(id: string) {
    return this.proposals.get(id)?.isApproved !== undefined;
  }

  /** Checks the approval and has the effect in one call, so nothing can come between the two. */
  @method({ access: "Private" })
  settle(id: string) {
    const proposal = this.proposals.get(id);
    this.proposals.delete(id);
    if (!proposal?.isApproved) return "The user has not approved it.";
    this.facts = [...this.facts, proposal.fact].slice(-FACTS_MAX);
    return "It is remembered.";
  }

  /** A part of the workflow. A mistake of the model goes back to it as text. */
  private async runTool(call: ToolCall, waitName: string): Promise<string> {
    const self = remote<Agent>(this.ref);
    const tool = parseTool(call);
    if ("mistake" in tool) return tool.mistake;
    if ("position" in tool) return await self.recall(tool.position);
    const id = await self.propose(tool.fact);
    await until(waitName, self.isDecided, { argument: id, after: APPROVAL_MS });
    return await self.settle(id);
  }
}

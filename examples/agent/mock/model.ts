import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

import type { ModelMessage } from "ai";

/** The words of a stream that breaks. */
export const BROKEN_WORDS = "This answer will never be finished, because the connection";

/** A message of a prompt, as text. */
export interface Turn {
  role: string;
  text: string;
}

/** The words of the model, and the tool that it calls after them. */
export interface Reply {
  text: string;
  call?: { toolName: string; input: object };
}

/**
 * A model for development and tests, which streams the replies of {@link replyTo}. If a question
 * has the word "break", every other stream for it breaks midway.
 */
export class MockModel {
  /** The prompt of every request, repetitions included. */
  readonly requests: Turn[][] = [];
  /** Makes the reply to the last message of a prompt. If it throws, the answer is 500. */
  reply: (last: Turn) => Reply | Promise<Reply> = replyTo;
  /** Runs after the last word of a stream, before that ends or breaks. */
  beforeEnd: () => void | Promise<void> = () => undefined;
  wordPauseMs = 0;

  #hasBroken = false;
  readonly #server = createServer((request, response) => {
    this.#complete(request, response).catch((error: unknown) => {
      if (!response.headersSent) response.writeHead(500);
      response.end(String(error));
    });
  });

  /** Returns the variables that lead the agent to this model. Port 0 is any free port. */
  async listen(port = 0) {
    await once(this.#server.listen(port, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/v1`;
    return { MODEL_URL: url, MODEL_KEY: "mock", MODEL_NAME: "mock" };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #complete(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const prompt = ((await json(request)) as { prompt: ModelMessage[] }).prompt.map(turnOf);
    this.requests.push(prompt);
    const last = prompt[prompt.length - 1];
    const breaks = !this.#hasBroken && last.role === "user" && /\bbreak\b/i.test(last.text);
    this.#hasBroken = breaks;
    const { text, call }: Reply = breaks ? { text: BROKEN_WORDS } : await this.reply(last);
    const send = (part: object) => response.write(`data: ${JSON.stringify(part)}\n\n`);
    response.writeHead(200, { "content-type": "text/event-stream" });
    send({ type: "text-start", id: "text" });
    for (const delta of text.split(/(?<= )/)) {
      send({ type: "text-delta", id: "text", delta });
      await setTimeout(this.wordPauseMs);
    }
    await this.beforeEnd();
    if (breaks) return void response.destroy();
    send({ type: "text-end", id: "text" });
    const input = JSON.stringify(call?.input);
    if (call) send({ ...call, type: "tool-call", toolCallId: randomUUID(), input });
    const finishReason = { unified: call ? "tool-calls" : "stop" };
    send({ type: "finish", finishReason, usage: { inputTokens: {}, outputTokens: {} } });
    response.end();
  }
}

/** Repeats the question, or calls a tool for "message N" and for "remember that FACT". */
export function replyTo({ role, text }: Turn): Reply {
  if (role === "tool") return { text: /^(It is|The user)/.test(text) ? text : `I found: ${text}` };
  const fact = /remember that (.+)/is.exec(text)?.[1];
  if (fact !== undefined) {
    return { text: "That needs your approval.", call: { toolName: "remember", input: { fact } } };
  }
  const position = Number(/message (\d+)/.exec(text)?.[1]);
  if (Number.isNaN(position)) return { text: `You said: ${text}` };
  return { text: "", call: { toolName: "recall", input: { position } } };
}

function turnOf({ role, content }: ModelMessage): Turn {
  if (typeof content === "string") return { role, text: content };
  const texts = content.map((part) => {
    if (part.type !== "tool-result") return part.type === "text" ? part.text : "";
    return "value" in part.output ? String(part.output.value) : "The user has not approved it.";
  });
  return { role, text: texts.join("") };
}

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

import type { Reply, Turn } from "../model.ts";

/** The words of a stream that breaks. */
export const BROKEN_WORDS = "This answer will never be finished, because the connection";

/**
 * A model for development and tests, which streams the replies of {@link replyTo}. If a question
 * has the word "break", the first stream for it breaks midway.
 */
export class MockModel {
  /** Every request, repetitions included. */
  readonly requests: { key: string; messages: Turn[] }[] = [];
  /** Makes the reply to the last message of a prompt. If it throws, the answer is 500. */
  reply: (last: Turn) => Reply | Promise<Reply> = replyTo;
  /** Runs after the last word of a stream, before that ends or breaks. */
  beforeEnd: () => void | Promise<void> = () => undefined;
  wordPauseMs = 0;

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
    const { messages } = (await json(request)) as { messages: Turn[] };
    const key = String(request.headers["idempotency-key"]);
    const isRepeated = this.requests.some((earlier) => earlier.key === key);
    this.requests.push({ key, messages });
    const last = messages[messages.length - 1];
    const breaks = !isRepeated && last.role === "user" && /\bbreak\b/i.test(last.content);
    const reply: Reply = breaks ? say(BROKEN_WORDS) : await this.reply(last);
    response.writeHead(200, { "content-type": "text/event-stream" });
    for (const delta of deltasOf(reply)) {
      response.write(`data: ${JSON.stringify({ choices: [{ delta }] })}\n\n`);
      await setTimeout(this.wordPauseMs);
    }
    await this.beforeEnd();
    if (breaks) response.destroy();
    else response.end("data: [DONE]\n\n");
  }
}

/** Repeats the question, or calls a tool for "message N" and for "remember that FACT". */
export function replyTo({ role, content }: Turn): Reply {
  if (role === "tool")
    return say(/^(It is|The user)/.test(content) ? content : `I found: ${content}`);
  const fact = /remember that (.+)/is.exec(content)?.[1];
  if (fact !== undefined) return use("remember", { fact }, "That needs your approval. ");
  const position = /message (\d+)/.exec(content)?.[1];
  if (position !== undefined) return use("recall", { position: Number(position) });
  return say(`You said: ${content}`);
}

function say(content: string): Reply {
  return { role: "assistant", content };
}

function use(name: string, input: object, content = ""): Reply {
  const tool = { name, arguments: JSON.stringify(input) };
  return {
    role: "assistant",
    content,
    tool_calls: [{ id: "call-1", type: "function", function: tool }],
  };
}

/** Like a real model, it sends the arguments of a tool in pieces. */
function* deltasOf({ content, tool_calls: calls = [] }: Reply): Generator<object> {
  for (const word of content.split(/(?<= )/)) yield { content: word };
  for (const [index, { id, function: tool }] of calls.entries()) {
    yield { tool_calls: [{ index, id, function: { name: tool.name } }] };
    for (const piece of tool.arguments.split(/(?<=:)/)) {
      yield { tool_calls: [{ index, function: { arguments: piece } }] };
    }
  }
}

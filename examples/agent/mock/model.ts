import { once } from "node:events";
import { createServer } from "node:http";
import type { IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";

import type { Turn } from "../model.ts";

/**
 * A model for development and tests. It repeats the question, unless that names "message N": then
 * it calls the tool `recall` and quotes the result.
 */
export class MockModel {
  /** Every request, repetitions included. */
  readonly requests: { key: string; messages: Turn[] }[] = [];
  /** Makes the reply to the last message of a prompt. If it throws, the answer is 500. */
  reply: (last: Turn) => Turn | Promise<Turn> = replyTo;

  readonly #server = createServer((request, response) => {
    this.#complete(request).then(
      (body) => response.setHeader("content-type", "application/json").end(JSON.stringify(body)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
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

  async #complete(request: IncomingMessage): Promise<object> {
    const { messages } = (await json(request)) as { messages: Turn[] };
    this.requests.push({ key: String(request.headers["idempotency-key"]), messages });
    return { choices: [{ message: await this.reply(messages[messages.length - 1]) }] };
  }
}

/** The usual reply of the mock. */
export function replyTo({ role, content }: Turn): Turn {
  if (role === "tool") return { role: "assistant", content: `I found: ${content}` };
  const position = /message (\d+)/.exec(content ?? "")?.[1];
  if (position === undefined) return { role: "assistant", content: `You said: ${content}` };
  const recall = { name: "recall", arguments: `{"position":${position}}` };
  return { role: "assistant", tool_calls: [{ id: "call-1", type: "function", function: recall }] };
}

// The server behind the mock model of testdata/assistant.ts. A test answers each request by hand.
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

import { waitUntil } from "#test/support/wait.ts";

/** One request of the model, whose stream stays open until the test ends it. */
export class ModelCall {
  /** The prompt as JSON. */
  readonly prompt: string;
  readonly #response: ServerResponse;
  /** Set by the first word. */
  #hasText = false;

  constructor(prompt: string, response: ServerResponse) {
    this.prompt = prompt;
    this.#response = response;
  }

  /** Resolves when the class has hung up. */
  async closed(): Promise<void> {
    await waitUntil(() => this.#response.destroyed, { what: "a hang-up", deadlineMs: 20_000 });
  }

  send(part: object): this {
    this.#response.write(`${JSON.stringify(part)}\n`);
    return this;
  }

  say(...words: readonly string[]): this {
    if (!this.#hasText) this.send({ type: "text-start", id: "t" });
    this.#hasText = true;
    for (const delta of words) this.send({ type: "text-delta", id: "t", delta });
    return this;
  }

  /** Ends with a call of a tool. */
  use(toolName: string, cents: number): void {
    const input = JSON.stringify({ cents });
    this.send({ type: "tool-call", toolCallId: crypto.randomUUID(), toolName, input });
    this.end("tool-calls");
  }

  end(unified = "stop"): void {
    if (this.#hasText) this.send({ type: "text-end", id: "t" });
    const usage = { inputTokens: {}, outputTokens: {} };
    this.send({ type: "finish", finishReason: { unified }, usage });
    this.cut();
  }

  /** Ends the stream without a further part. */
  cut(): void {
    this.#response.end();
  }
}

/** Listens on a free port of this machine. */
export class ScriptedModel {
  /** The requests that `next` has not returned yet. */
  readonly waiting: ModelCall[] = [];
  readonly #server = createServer((request, response) => {
    response.flushHeaders();
    void text(request).then((prompt) => this.waiting.push(new ModelCall(prompt, response)));
  });

  /** Returns the server's URL. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async next(): Promise<ModelCall> {
    const options = { what: "a request to the model", deadlineMs: 60_000, intervalMs: 10 };
    return await waitUntil(() => this.waiting.shift(), options);
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }
}

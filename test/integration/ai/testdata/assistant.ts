// A ChatObject whose mock model streams the parts that the test's server sends, one per line.
import { createInterface } from "node:readline";
import { Readable } from "node:stream";

import { convertToModelMessages, isStepCount, jsonSchema, streamText, tool } from "ai";
import { toUIMessageStream, type UIMessage } from "ai";
import { MockLanguageModelV4 } from "ai/test";
import { method, OaaSError, remote } from "oaas";
import { ChatObject } from "oaas/ai";

async function* partsOf(response: Response) {
  for await (const line of createInterface(Readable.fromWeb(response.body!))) {
    const part = JSON.parse(line);
    if (part.type === "die") process.kill(process.pid, "SIGKILL");
    yield part;
  }
}

const model = new MockLanguageModelV4({
  doStream: async ({ prompt, abortSignal: signal }) => {
    const request = { method: "POST", body: JSON.stringify(prompt), signal };
    return { stream: ReadableStream.from(partsOf(await fetch(process.env.MODEL_URL!, request))) };
  },
});

export default class Assistant extends ChatObject {
  paid: number[] = [];

  protected async respond(history: UIMessage[], abortSignal: AbortSignal) {
    if (JSON.stringify(history.at(-1)).includes("over budget")) throw new OaaSError("no credit");
    const self = remote<Assistant>(this.ref);
    const inputSchema = jsonSchema<{ cents: number }>({ type: "object" });
    const tools = {
      quote: tool({ inputSchema, execute: ({ cents }) => "x".repeat(cents) }),
      pay: tool({ inputSchema, execute: ({ cents }) => self.pay(cents) }),
    };
    const { stream } = streamText({
      model,
      messages: await convertToModelMessages(history),
      tools,
      toolApproval: { pay: "user-approval" },
      stopWhen: isStepCount(5),
      abortSignal,
    });
    return toUIMessageStream({ stream, tools });
  }

  @method({ access: "Private" })
  pay(cents: number) {
    return this.paid.push(cents);
  }

  @method({ readonly: true })
  payments() {
    return this.paid;
  }

  @method({ http: ["POST"] })
  events() {
    return new Response("data: 1\n\n", { headers: { "content-type": "text/event-stream" } });
  }

  @method()
  forget() {
    this.erase();
  }
}

// examples/agent under `oaas dev`, with a history of 50,000 messages.
import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import type Agent from "../../../examples/agent/agent.ts";
import { MockModel, replyTo } from "../../../examples/agent/mock/model.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { connect, type Remote } from "#workloads/sdk/client/index.ts";

import { Example } from "./project.ts";

jest.setTimeout(240_000);

const NOTE = { role: "user", text: "one more" } as const;

const model = new MockModel();
let example: Example;
let dev: OaasDev;
let long: Remote<Agent>;
let objectOf: (id: string) => Remote<Agent>;

beforeAll(async () => {
  example = await Example.copy("agent");
  await example.writeEnv(await model.listen());
  const port = await freePort();
  dev = new OaasDev(example.folder, port);
  await dev.prints("agent.Agent is live");
  const url = `http://127.0.0.1:${port}`;
  objectOf = (id) => connect({ url }).object<Agent>("agent.Agent", id);
  long = objectOf("long");
  const options = { cwd: example.folder, env: SHELL_ENV };
  await promisify(execFile)(process.execPath, ["seed/main.ts", url, "long"], options);
});

afterAll(async () => {
  await dev.stop();
  model.close();
  await example.remove();
});

async function appendMs(agent: Remote<Agent>): Promise<number> {
  const startedMs = performance.now();
  await agent.append([NOTE]);
  return performance.now() - startedMs;
}

it("an append at 50,000 rows costs about as much as one at 10", async () => {
  expect(await long.size()).toBe(50_000);
  const [shortMs, longMs]: [number[], number[]] = [[], []];
  for (let round = 0; round < 30; round += 1) {
    const short = objectOf(`short-${round}`);
    await short.append(Array.from({ length: 10 }, () => NOTE));
    shortMs.push(await appendMs(short));
    longMs.push(await appendMs(long));
  }
  // Other load only adds time, so the fastest of the alternating calls are compared.
  const [at10, at50000] = [Math.min(...shortMs), Math.min(...longMs)];
  console.log(`append: ${at10.toFixed(1)} ms at 10 rows, ${at50000.toFixed(1)} ms at 50,000`);
  expect(at50000).toBeLessThan(3 * at10);
  expect((await long.page())[0]).toMatchObject({
    key: "000000050029",
    value: { parts: [{ text: NOTE.text }] },
  });
});

it("reads a page from the middle", async () => {
  const rows = await long.page({ before: "000000025000" });
  const want = Array.from({ length: 50 }, (_, at) => [
    { type: "text", text: `note ${24_999 - at}` },
  ]);
  expect(rows.map(({ value }) => value.parts)).toEqual(want);
});

it("recalls an old message, and repeats only the model call that has failed", async () => {
  model.reply = (last) => {
    if (model.requests.length === 2) throw new Error("overloaded");
    return replyTo(last);
  };
  const size = await long.size();
  const parts = [{ type: "text" as const, text: "Quote message 31415" }];
  await long.answerTurn(await long.beginTurn({ message: { id: "q", role: "user", parts } }));
  const { messages } = await long.conversation();
  expect(messages.at(-1)?.parts.at(-1)).toMatchObject({ text: "I found: note 31415" });
  expect(model.requests.map(({ length }) => length)).toEqual([50, 52, 52]);
  expect(await long.size()).toBe(size + 2);
});

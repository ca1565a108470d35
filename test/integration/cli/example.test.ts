// A class with an npm package, a durable method, a table and a watch, as its author runs it with
// `oaas dev`, `oaas invoke` and `oaas watch`.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { initClass } from "#cli/init.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev, SHELL_ENV } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";

import { link, makeFolder, ROOT, runProgram, writeFiles } from "./project-folder.ts";

jest.setTimeout(180_000);

const OAAS = join(ROOT, "bin/oaas.mjs");
const ACCOUNT = `import { method, OaaSObject, Table } from "oaas";
import { z } from "zod";
import { charge } from "./payments.ts";

const Order = z.object({ cents: z.int().positive() });

export default class Account extends OaaSObject {
  payments = new Table<{ receipt: string; at: Date }>();

  @method({ input: Order, durable: true })
  async pay({ cents }: z.infer<typeof Order>) {
    const receipt = await this.step("charge", (key) => charge(cents, key));
    this.payments.push({ receipt, at: new Date() });
  }

  @method({ readonly: true })
  recent() {
    return this.payments.list({ reverse: true, limit: 20 });
  }
}
`;
/** Fails once, so that the call succeeds only if it is retried. */
const PAYMENTS = `const keys: string[] = [];
export function charge(cents: number, key: string) {
  if (keys.push(key) === 1) throw new Error("the provider is busy");
  return \`\${cents} cents, \${keys.length} attempts, \${new Set(keys).size} key\`;
}
`;

let folder: string;
let dev: OaasDev;

beforeAll(async () => {
  folder = await makeFolder();
  await initClass(folder, "shop.Account");
  await link(folder, ".bin/oaas", OAAS);
  await link(folder, "zod", join(ROOT, "node_modules/zod"));
  await writeFiles(folder, { "account.ts": ACCOUNT, "payments.ts": PAYMENTS });
  dev = new OaasDev(folder, await freePort());
  await dev.prints("shop.Account is live");
});
afterAll(async () => {
  await dev.stop();
  await rm(folder, { recursive: true });
});

const pay = (payload: string) =>
  runProgram("bin/oaas.mjs", ["invoke", "Account/anna", "pay", payload], { cwd: folder });

it("refuses an argument with its path", async () => {
  expect((await pay('{"cents":-1}')).stderr).toMatch(/^error: argument\.cents: /);
});

it("retries a durable method, and a watch prints its row", async () => {
  const args = [OAAS, "watch", "Account/anna", "recent"];
  const child = spawn(process.execPath, args, { cwd: folder, env: SHELL_ENV });
  const ended = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  }
  const linesAfter = async (count: number): Promise<readonly string[]> => {
    const hasEnough = (): boolean => output.split("\n").length > count;
    await waitUntil(hasEnough, { what: `${count} lines of the watch`, deadlineMs: 60_000 });
    return output.trimEnd().split("\n");
  };
  try {
    expect(await linesAfter(1)).toEqual(["[]"]);
    expect(await pay('{"cents":500}')).toMatchObject({ code: 0 });
    expect((await linesAfter(2))[1]).toContain("500 cents, 2 attempts, 1 key");
  } finally {
    child.kill("SIGINT");
    await ended;
  }
});

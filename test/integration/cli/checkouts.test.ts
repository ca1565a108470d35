// Tests that the manifests of a project do not depend on how Git or an editor has saved its files.
import { rm } from "node:fs/promises";

import { afterAll, expect, it } from "@jest/globals";

import { makeFolder, orderText, runProgram, writeFiles } from "./project-folder.ts";

const IMPORTS = 'import { unit } from "./unit.ts"; import rates from "./rates.json";';
const FILES = {
  "package.json": '{ "name": "shop" }\n',
  "oaas.yaml": "metadata:\n  annotations:\n    note: |\n      a\n      b\n",
  "oaas-rules.yaml": 'classes:\n  - name: Cart\n    allow: { call: "true" }\n',
  "cart.ts": orderText("", "1").replace("Order", "Cart"),
  "order.ts": orderText(IMPORTS, "rates.tea + unit"),
  "unit.ts": "export const unit = `\ng`;\n",
  "rates.json": '{ "tea": 1 }\n',
};

const folder = await makeFolder();
afterAll(() => rm(folder, { recursive: true }));

async function printed(save: (text: string) => string) {
  for (const [path, text] of Object.entries(FILES))
    await writeFiles(folder, { [path]: save(text) });
  return await runProgram("bin/oaas.mjs", ["deploy", "--print"], { cwd: folder });
}

it("deploy --print gives the same with CRLF and byte order marks", async () => {
  const plain = await printed((text) => text);
  expect(plain).toMatchObject({ code: 0, stdout: expect.stringMatching(/source:.*bundle:/s) });
  expect(await printed((text) => `\uFEFF${text.replaceAll("\n", "\r\n")}`)).toEqual(plain);
}, 60_000);

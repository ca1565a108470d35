// Tests that the YAML which users copy into their manifests keeps its texts when kubectl reads it.
import { execFileSync } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";
import { build, stop } from "esbuild";

import { createKey } from "#cli/rules/key.ts";

import { makeFolder, ROOT } from "./project-folder.ts";

const PAGE = `
import { MantineProvider } from "@mantine/core";
import { renderToStaticMarkup } from "react-dom/server";
import { Yaml } from "./console/parts/change.tsx";
const page = <MantineProvider><Yaml value={{ name: "0o7" }} /></MantineProvider>;
console.log(renderToStaticMarkup(page));`;

const folder = await makeFolder();
afterAll(() => Promise.all([stop(), rm(folder, { recursive: true })]));

it("the console quotes a text that looks like a number", async () => {
  const stdin = { contents: PAGE, loader: "tsx", resolveDir: ROOT } as const;
  const outfile = join(folder, "page.cjs");
  await build({ stdin, outfile, bundle: true, platform: "node", jsx: "automatic" });
  expect(execFileSync(process.execPath, [outfile]).toString()).toContain("name: &quot;0o7&quot;");
}, 60_000);

it("key create quotes a name that looks like a boolean", async () => {
  expect((await createKey(folder, "no")).notes[0]).toContain('name: "no"');
});

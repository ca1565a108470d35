// The runner's check for isolation, on bundles as the CLI builds them.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { isIsolated } from "#workloads/runner/isolation.ts";

import { buildClass } from "./build.ts";
import { Inputs } from "./inputs.ts";

const SOURCE = `import { method, OaaSObject } from "oaas";
import { next } from "./next.ts";

export default class Counter extends OaaSObject {
  count = 0;
  @method() add() { return (this.count = next(this.count)); }
}`;

afterAll(() => stop());

it.each([
  ["export const next = (n) => n + 1;", true],
  ['import { OaaSError } from "oaas"; export const next = () => new OaaSError("");', true],
  ['import * as all from "oaas"; export const next = () => Object.keys(all);', true],
  ["export const next = (n) => fetch(n);", false],
  ['import { connect } from "node:net"; export const next = (n) => connect(n);', false],
  ['export const next = (n) => require("node:net").connect(n);', false],
  ['export const next = () => import("node:net");', false],
])("a bundle with %s: isolated is %s", async (imported, want) => {
  const folder = await mkdtemp(join(tmpdir(), "oaas-bundle-"));
  try {
    await writeFile(join(folder, "counter.ts"), SOURCE);
    await writeFile(join(folder, "next.ts"), imported);
    const built = await buildClass(folder, { file: "counter.ts", source: SOURCE }, new Inputs());
    expect(built.kind === "bundle" ? isIsolated(built.module) : built).toBe(want);
  } finally {
    await rm(folder, { recursive: true });
  }
});

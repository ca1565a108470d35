import { afterAll, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { compileClass } from "./compile.ts";
import { isIsolated } from "./isolation.ts";

afterAll(() => stop());

async function moduleOf(imports: string, body: string): Promise<string> {
  const source = `import { method, OaaSObject } from "oaas";
${imports}
export default class Order extends OaaSObject {
  count = 0;
  @method() async go() { ${body} }
}`;
  const compiled = await compileClass(source, "order.ts");
  if (compiled.kind === "invalid") throw new Error(compiled.problems.join());
  return compiled.code;
}

it.each([
  ["", "return ++this.count;", true],
  ["", 'await this.object("a.B/0/c").invoke("prefetch"); return this.process;', true],
  ["", 'await fetch("/");', false],
  ["", 'await globalThis["fe" + "tch"]("/");', false],
  ["", "return { ...process.env };", false],
  ["", 'await import("node:net");', false],
  ["", "setTimeout(() => this.count, 1);", false],
  ['import { connect } from "node:net";', "connect(1);", false],
  ['export { connect } from "node:net";', "", false],
])("%s %s: isolated is %s", async (imports, body, want) => {
  expect(isIsolated(await moduleOf(imports, body))).toBe(want);
});

// Tests `oaas invoke --zenoh` without a router. The cluster suite zenoh has calls that succeed.
import { expect, it } from "@jest/globals";

import { freePorts } from "#test/support/free-ports.ts";

import { ROOT, runProgram } from "./project-folder.ts";

it("prints only its own message, although the library loads WebAssembly", async () => {
  const [unused] = await freePorts(1);
  const args = ["invoke", "--zenoh", `ws://127.0.0.1:${unused}`, "shop.Cart/anna", "total"];
  const { stderr } = await runProgram("bin/oaas.mjs", args, {
    cwd: ROOT,
    env: { NODE_NO_WARNINGS: "" },
  });
  expect(stderr).toMatch(/^error: .*no Zenoh remote API.*\n.*\n$/);
}, 60_000);

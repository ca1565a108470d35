// A program started by an npm script that has done its work and does not end.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { runNode } from "#hack/scripts/process/run-node.ts";

it("is ended a while after it has written its last file, and that counts as a failure", async () => {
  const folder = await mkdtemp(join(tmpdir(), "lingering-"));
  const path = join(folder, "report");
  const program = `
    require("node:fs").writeFileSync(${JSON.stringify(path)}, "");
    setInterval(() => {}, 1000);
  `;
  expect(await runNode(["-e", program], { last: { path, lingerMs: 200 } })).toBe(143);
  await rm(folder, { recursive: true });
});

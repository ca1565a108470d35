import { readdirSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureCondaProgram } from "#test/support/conda.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const WORKFLOWS = join(ROOT, ".github/workflows");

it("actionlint accepts the GitHub workflows", async () => {
  const actionlint = await ensureCondaProgram("actionlint", "actionlint=1.7.12");
  const files = readdirSync(WORKFLOWS).map((name) => join(WORKFLOWS, name));
  expect(await hostRunner.run([actionlint, ...files])).toMatchObject({ code: 0, stdout: "" });
});

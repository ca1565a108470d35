// Tests which suspects a runner admits.
import { expect, it } from "@jest/globals";

import { CRASHED_ON_HEADER, SUSPECT_HEADER } from "#api/workload/oaas/calls/suspects.ts";

import { Trials } from "./trials.ts";

async function run(trials: Trials, headers: Record<string, string>): Promise<string> {
  let head = "";
  const context = { header: (name: string) => headers[name], sendHead: () => (head = "head, ") };
  return await trials.run(context, () => Promise.resolve(`${head}ran`));
}

const BUSY = { code: "FUNCTION_BUSY" };

it("a trial keeps out only other suspects, and only for its time", async () => {
  const trials = new Trials("");
  const suspect = { [SUSPECT_HEADER]: "60000" };
  await Promise.all([
    expect(run(trials, { [SUSPECT_HEADER]: "0" })).resolves.toBe("head, ran"),
    expect(run(trials, suspect)).resolves.toBe("head, ran"),
    expect(run(trials, suspect)).rejects.toMatchObject(BUSY),
    expect(run(trials, {})).resolves.toBe("ran"),
  ]);
  expect(await run(trials, suspect)).toBe("head, ran");
});

it("only new code runs a call that has crashed", async () => {
  const headers = { [CRASHED_ON_HEADER]: "v1,v2" };
  await expect(run(new Trials("v2"), headers)).rejects.toMatchObject(BUSY);
  expect(await run(new Trials("v3"), headers)).toBe("ran");
});

import { expect, it } from "@jest/globals";

import type { Task } from "../steps/task.ts";
import { Situation, type Asked } from "./situation.ts";

it("looks through the requests only once for the name of a task", () => {
  let reads = 0;
  const callOf = (): Asked =>
    ({
      site: new Error(),
      get callee(): Task["callee"] {
        reads += 1;
        return { target: "p.Bank/0/a", method: "pay" };
      },
    }) as Asked;
  const now = new Situation({ call: {}, options: {} } as never, {} as never, {} as never);
  const [first, second] = [callOf(), callOf()];
  for (const task of [first, second]) now.asked.set(task.site, task);
  expect(now.nameOf(second)).toBe("pay#2");
  reads = 0;
  expect([now.nameOf(second), reads]).toEqual(["pay#2", 0]);
});

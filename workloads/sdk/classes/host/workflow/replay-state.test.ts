import { expect, it } from "@jest/globals";

import type { Task } from "../steps/task.ts";
import { ReplayState, type Requested } from "./replay-state.ts";

it("looks through the requests only once for the name of a task", () => {
  let reads = 0;
  const callOf = (): Requested =>
    ({
      site: new Error(),
      get callee(): Task["callee"] {
        reads += 1;
        return { target: "p.Bank/0/a", method: "pay" };
      },
    }) as Requested;
  const now = new ReplayState({ call: {}, options: {} } as never, {} as never, {} as never);
  const [first, second] = [callOf(), callOf()];
  for (const task of [first, second]) now.requests.set(task.site, task);
  expect(now.nameOf(second)).toBe("pay#2");
  reads = 0;
  expect([now.nameOf(second), reads]).toEqual(["pay#2", 0]);
});

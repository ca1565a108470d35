// A function program with one function, which reports that it has started and then takes 11 s.
import { setTimeout as delay } from "node:timers/promises";

import { runFunctions } from "#workloads/sdk/index.ts";

const TAKES_MS = 11_000;

await runFunctions("slow", { env: process.env, args: process.argv }, () => ({
  slow: async () => {
    process.stderr.write("begun\n");
    await delay(TAKES_MS);
    return { payload: "done" };
  },
}));

// A function that reports what its pod and its call were given. The binding's name chooses what it
// does.
import { setTimeout as delay } from "node:timers/promises";

import { notNow } from "#workloads/sdk/errors.ts";
import { jsonAnswer, runFunctions, type Answer, type Invocation } from "#workloads/sdk/index.ts";

const { env } = process;
const refusedOnce = new Set<string>();
let running = 0;

function report(call: Invocation): Answer {
  return jsonAnswer({
    binding: call.function,
    partition: call.partition,
    remainingMs: call.remainingMs,
    port: env["HTTP_PORT"],
    edition: env["EDITION"],
    language: env["LANGUAGE"],
  });
}

/** Returns how many calls were running when this one began. */
async function overlap(): Promise<Answer> {
  running += 1;
  const atStart = running;
  await delay(100);
  running -= 1;
  return jsonAnswer(atStart);
}

/** The first call of each binding ends as UNAVAILABLE. */
function flaky(call: Invocation): Answer {
  if (refusedOnce.has(call.function)) return report(call);
  refusedOnce.add(call.function);
  throw notNow("the first call fails");
}

async function hang({ signal }: Invocation): Promise<Answer> {
  await delay(60_000, undefined, { signal });
  return {};
}

await runFunctions("model-probe", { env, args: [] }, () => ({
  lend: ({ payload }) => ({ payload }),
  overlap,
  hang,
  flakyWrite: flaky,
  flakyRead: flaky,
  flakyImmutable: flaky,
  "*": report,
}));

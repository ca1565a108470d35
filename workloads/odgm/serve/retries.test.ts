import { expect, it } from "@jest/globals";

import { decodeInvokeRequest } from "#workloads/core/grid/store/index.ts";

import { refuse } from "../base/errors.ts";
import { Invoker, type OwnOutcome } from "../events/invoker.ts";
import { withRetries } from "./retries.ts";
import { RetryWaits } from "./retry-waits.ts";

it("a call that waits for its target's slot is not retried once it is withdrawn", async () => {
  const waits = new RetryWaits();
  let tries = 0;
  const invoker = new Invoker((call, respond) =>
    withRetries(waits, call, respond, (_call, answer) => {
      tries += 1;
      if (tries <= 2) answer.fail(refuse("SLOT_MOVING", "a restore runs"));
      else answer.ok([]);
      return undefined;
    }),
  );
  const target = { cls: "shop.Mail", partition: 0, object: "a", fn: "send", options: {} };
  const call = { ...target, payload: new Uint8Array(0), id: "0-1-0", timeoutMs: 30_000 };
  const outcome = await new Promise<OwnOutcome>((resolve) => {
    invoker.invoke({ ...call, isWanted: () => tries < 2 }, resolve);
  });
  waits.close();
  expect(outcome).toMatchObject({ kind: "failed", isTransient: true });
  expect(tries).toBe(2);
});

it("a stored call reaches an object that has left the partition which it names", async () => {
  const waits = new RetryWaits();
  const invoker = new Invoker((call, respond) =>
    withRetries(waits, call, respond, ({ request }, answer) => {
      if (decodeInvokeRequest(request)?.partition !== 2)
        throw refuse("WRONG_PARTITION", "moved", { rightPartition: 2 });
      answer.ok([new Uint8Array(0)]);
      return undefined;
    }),
  );
  const target = { cls: "shop.Mail", partition: 1, object: "a", fn: "send", options: {} };
  const call = { ...target, payload: new Uint8Array(0), id: "0-1-0", timeoutMs: 30_000 };
  const outcome = await new Promise<OwnOutcome>((resolve) => invoker.invoke(call, resolve));
  waits.close();
  expect(outcome).toHaveProperty("response");
});

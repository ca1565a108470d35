// Calls that are under way in a Raft leader when it gets SIGTERM. The member must answer them
// itself, instead of holding them until it cuts its connections.
import { afterEach, beforeEach, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";

import { failureOf } from "../support/data-client.ts";
import { ASYNC, DurableBed } from "../support/durable-bed.ts";
import { eventually } from "../support/durable-function.ts";
import { clearAll, stopOdgm } from "../support/odgm-process.ts";

let shop: DurableBed;

beforeEach(async () => {
  shop = await DurableBed.start({ shardType: "Raft", members: 3, replicas: 3, partitions: 1 });
}, 90_000);

afterEach(async () => {
  shop.close();
  await clearAll();
});

it("a leader that stops sends away the calls that wait behind a durable call", async () => {
  await shop.call("a", { fn: "thrice", key: "first", headers: ASYNC });
  await (await shop.fn.attempt("a", 1)).count(shop.address(0));
  const second = { fn: "method", key: "second" };
  const waiting = failureOf(shop.call("a", second));
  await waitUntil(() => shop.status("a", "second").catch(() => undefined), eventually("the call"));
  const { log } = await stopOdgm(shop.bed.grid.pod(0).odgm);
  expect((await waiting).code).toMatch(/^(NO|NOT)_LEADER$/);
  expect(log).not.toContain("a durable call has failed");

  const repeated = shop.call("a", { ...second, at: 1 });
  for (const count of [2, 3]) {
    const attempt = await shop.fn.attempt("a", count);
    await attempt.count(shop.address(1));
    attempt.answer();
  }
  await repeated;
  expect(await shop.object("a", 1)).toEqual({ n: "2" });
});

// A member that stops takes no new queries while it finishes its running calls.
import { afterAll, expect, it } from "@jest/globals";

import { freePorts } from "#test/support/free-ports.ts";
import { waitUntil } from "#test/support/wait.ts";

import { DurableBed } from "../odgm/support/durable-bed.ts";
import { eventually, textOf } from "../odgm/support/durable-function.ts";
import { COLLECTION } from "../odgm/support/members.ts";
import { clearAll, stopOdgm } from "../odgm/support/odgm-process.ts";
import { endNodes, ZenohNode } from "./runtime.ts";

let shop: DurableBed | undefined;

afterAll(async () => {
  shop?.close();
  await endNodes();
  await clearAll();
});

it("withdraws its queryables before its running calls have ended", async () => {
  const [port = 0] = await freePorts(1);
  await ZenohNode.start("router", port);
  const node = await ZenohNode.start("client", port);
  const env = { OPRC_ZENOH_PEERS: `tcp/127.0.0.1:${port}` };
  shop = await DurableBed.start({ shardType: "Basic", members: 1, partitions: 1 }, { env });
  const untilReplies = (count: number) =>
    waitUntil(
      async () => (await node.get(`oprc/${COLLECTION}/0/objects/a`)).length === count,
      eventually(`${count} replies`),
    );
  await untilReplies(1);
  const called = shop.call("a", { fn: "shared" }).then(({ payload }) => textOf(payload), String);
  const attempt = await shop.fn.attempt("a", 1);
  const stopped = stopOdgm(shop.bed.grid.pod(0).odgm);
  await untilReplies(0);
  attempt.answer("done");
  expect(await called).toBe("done");
  await stopped;
}, 90_000);

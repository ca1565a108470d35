// The webhook on the real platform, which has the HTTP and the rules that TestWorld lacks.
import assert from "node:assert/strict";
import { test } from "node:test";

import { watch } from "oaas/client";
import { startPlatform } from "oaas/testing";

import type Cart from "./cart.ts";
import { MockProvider, WEBHOOK_PATH } from "./mock/provider.ts";
import type Order from "./order.ts";

test("only a signed confirmation pays an order", { timeout: 240_000 }, async (t) => {
  const provider = new MockProvider();
  t.after(() => provider.close());
  const charged = new Promise<string>((resolve) => (provider.afterCharge = resolve));
  const platform = await startPlatform({ env: await provider.listen() });
  t.after(() => platform.stop());
  const cart = platform.as("login:alice").object<Cart>("shop.Cart", "login:alice");
  await cart.add({ sku: "tea" });
  await cart.checkout();

  const { method, body, headers } = provider.confirmation(await charged);
  const authorization = `Bearer ${platform.tokenOf("anonymous")}`;
  const deliver = async (signature: Record<string, string>) => {
    const init = { method, body, headers: { ...signature, authorization } };
    return (await fetch(platform.url + WEBHOOK_PATH, init)).status;
  };
  const orders = platform.client.class<Order>("shop.Order");
  assert.equal(await deliver({}), 400);
  assert.equal((await orders.unpaid()).items.length, 1);
  assert.equal(await deliver(headers), 204);
  for await (const shown of watch(cart).show()) if (shown.orders[0].value.state === "paid") break;
  assert.deepEqual((await orders.unpaid()).items, []);
});

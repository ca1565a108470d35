import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { TestWorld } from "oaas";
import type { ObjectProxy } from "oaas";

import Account from "./account.ts";
import Cart from "./cart.ts";
import { MockProvider } from "./mock/provider.ts";

let provider: MockProvider;
let world: TestWorld;
let account: ObjectProxy;
let cart: ObjectProxy;

beforeEach(async () => {
  provider = new MockProvider();
  Object.assign(process.env, await provider.listen());
  world = new TestWorld({ "shop.Account": Account, "shop.Cart": Cart }, { durableCalls: "Hold" });
  account = world.object("shop.Account", "login:alice");
  cart = world.object("shop.Cart", "login:alice");
});

afterEach(() => provider.close());

async function receipts() {
  const rows = (await account.invoke("recent")) as Awaited<ReturnType<Account["recent"]>>;
  return rows.map(({ value }) => value.receipt);
}

async function orders() {
  const shown = (await cart.invoke("show")) as Awaited<ReturnType<Cart["show"]>>;
  return shown.orders.map(({ value }) => `${value.cents} ${value.state}`);
}

function loseAnswer(): never {
  throw new Error("the answer is lost");
}

test("each payment is charged once, and the newest is listed first", async () => {
  await account.invoke("pay", { cents: 500 });
  await account.invoke("pay", { cents: 500 });
  assert.equal(provider.requests.length, 2);
  assert.deepEqual(await receipts(), ["receipt-2", "receipt-1"]);
});

test("a charge whose answer is lost is repeated with the same key", async () => {
  provider.afterCharge = () => (provider.requests.length < 3 ? loseAnswer() : undefined);
  await account.invoke("pay", { cents: 500 });
  assert.equal(provider.requests.length, 3);
  assert.equal(provider.charges.size, 1);
  assert.deepEqual(await receipts(), ["receipt-1"]);
});

test("an invalid amount does not reach the provider", async () => {
  await assert.rejects(account.invoke("pay", { cents: -1 }), /argument\.cents/);
  assert.deepEqual(provider.requests, []);
});

test("an order stays open while the provider fails, and is then paid once", async () => {
  provider.afterCharge = loseAnswer;
  await cart.invoke("add", { sku: "tea", count: 2 });
  await cart.invoke("checkout");
  await assert.rejects(cart.invoke("checkout"), /the cart is empty/);
  await world.pass(60_000);
  assert.deepEqual(await orders(), ["900 open"]);

  provider.afterCharge = () => undefined;
  await world.pass(900_000);
  assert.deepEqual(await orders(), ["900 paid"]);
  assert.equal(provider.charges.size, 1);
  assert.deepEqual(await receipts(), ["receipt-1"]);
});

test("a declined card is not retried, and the order says so", async () => {
  await cart.invoke("add", { sku: "samovar" });
  await cart.invoke("checkout");
  await world.pass(900_000);
  assert.deepEqual(await orders(), ["150000 declined"]);
  assert.equal(provider.requests.length, 1);
  assert.deepEqual(await receipts(), []);
});

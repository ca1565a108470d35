import assert from "node:assert/strict";
import { afterEach, beforeEach, test } from "node:test";

import { TestWorld, type ObjectProxy } from "oaas";

import Account from "./account.ts";
import Cart from "./cart.ts";
import { MockProvider } from "./mock/provider.ts";
import Order from "./order.ts";

let provider: MockProvider;
let world: TestWorld;
let account: ObjectProxy;
let cart: ObjectProxy;

beforeEach(async () => {
  provider = new MockProvider();
  Object.assign(process.env, await provider.listen());
  const classes = { "shop.Account": Account, "shop.Cart": Cart, "shop.Order": Order };
  world = new TestWorld(classes);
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

async function unpaid() {
  const page = await world.object("shop.Order", "any").invoke("unpaid");
  const { items } = page as Awaited<ReturnType<Order["unpaid"]>>;
  return items.map(({ fields }) => `${fields.paidCents} of ${fields.cents}`);
}

/** Orders tea, and returns the key of its charge. */
async function buyTea(count: number) {
  await cart.invoke("add", { sku: "tea", count });
  await cart.invoke("checkout");
  await world.pass(1_000);
  return provider.requests[provider.requests.length - 1];
}

/** Calls the webhook, lets its sends run, and returns its status. */
async function deliver(init: RequestInit) {
  const request = new Request("https://shop.example/", init);
  const response = await world.object("shop.Order", "any").invoke("payments", request);
  await world.pass();
  return (response as Response).status;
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
  // The clock of the classes is ahead by the time that has passed.
  await deliver(provider.confirmation(provider.requests[0], Date.now() + 960_000));
  assert.deepEqual(await orders(), ["900 paid"]);
  assert.equal(provider.charges.size, 1);
  assert.deepEqual(await receipts(), ["receipt-1"]);
});

test("a declined card is not retried, and the order says so", async () => {
  await cart.invoke("add", { sku: "samovar" });
  await cart.invoke("checkout");
  await world.pass(900_000);
  assert.deepEqual(await orders(), ["150000 declined"]);
  assert.deepEqual(await unpaid(), []);
  assert.equal(provider.requests.length, 1);
  assert.deepEqual(await receipts(), []);
});

test("orders are listed as unpaid, the oldest first, until the provider confirms", async () => {
  const first = await buyTea(2);
  await buyTea(1);
  assert.deepEqual(await unpaid(), ["0 of 900", "0 of 450"]);
  assert.equal(await deliver(provider.confirmation(first)), 204);
  assert.deepEqual(await unpaid(), ["0 of 450"]);
  assert.deepEqual(await orders(), ["450 open", "900 paid"]);
});

test("a confirmation that is changed, unsigned or old is refused", async () => {
  const key = await buyTea(2);
  const signed = provider.confirmation(key);
  const old = provider.confirmation(key, Date.now() - 600_000);
  const refused = [
    { ...signed, body: `${signed.body} ` },
    { ...signed, headers: {} },
    old,
    { ...old, headers: { ...old.headers, "x-timestamp": signed.headers["x-timestamp"] } },
  ];
  for (const request of refused) assert.equal(await deliver(request), 400);
  assert.deepEqual(await unpaid(), ["0 of 900"]);
});

test("a repeated confirmation counts once, and a part does not pay the order", async () => {
  const order = provider.charges.get(await buyTea(2))?.order;
  await account.invoke("pay", { cents: 500, order });
  const part = provider.confirmation(provider.requests[1]);
  assert.deepEqual([await deliver(part), await deliver(part)], [204, 204]);
  assert.deepEqual(await unpaid(), ["500 of 900"]);
});

test("a confirmation may overtake the answer to its charge", async () => {
  provider.afterCharge = loseAnswer;
  await deliver(provider.confirmation(await buyTea(2)));
  provider.afterCharge = () => undefined;
  await world.pass(900_000);
  assert.deepEqual([await orders(), await receipts()], [["900 paid"], ["receipt-1"]]);
});

// examples/shop under `oaas dev`, called through oaas/client.
import { afterAll, beforeAll, beforeEach, expect, it, jest } from "@jest/globals";

import { devTokenOf } from "#cli/dev/dev-token.ts";
import type Account from "../../../examples/shop/account.ts";
import type Cart from "../../../examples/shop/cart.ts";
import { MockProvider, WEBHOOK_PATH } from "../../../examples/shop/mock/provider.ts";
import type Order from "../../../examples/shop/order.ts";
import { freePort } from "#test/support/free-ports.ts";
import { OaasDev } from "#test/support/oaas-dev.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, watch, type Client, type Remote } from "#workloads/sdk/client/index.ts";

import { Example } from "./project.ts";

jest.setTimeout(240_000);

const provider = new MockProvider();
let example: Example;
let port: number;
let dev: OaasDev;

async function startDev(): Promise<void> {
  dev = new OaasDev(example.folder, port);
  await dev.prints("call a method");
}

beforeAll(async () => {
  example = await Example.copy("shop");
  await example.writeEnv(await provider.listen());
  // The line names the process to kill.
  const last = "export default class";
  await example.edit("account.ts", last, `console.log("pid", process.pid);\n${last}`);
  port = await freePort();
  await startDev();
});

beforeEach(() => {
  provider.charges.clear();
  provider.requests.length = 0;
  provider.afterCharge = () => undefined;
  provider.webhookUrl = webhookUrl();
});

afterAll(async () => {
  await dev.stop();
  provider.close();
  await example.remove();
});

function webhookUrl(): string {
  return `http://127.0.0.1:${port}${WEBHOOK_PATH}`;
}

/** The fields of the unpaid orders, as the default caller of `oaas dev` gets them. */
async function unpaid(): Promise<readonly Partial<Order>[]> {
  const orders = connect({ url: `http://127.0.0.1:${port}` }).class<Order>("shop.Order");
  return (await orders.unpaid()).items.map(({ fields }) => fields);
}

function clientOf(user: string, send?: typeof fetch): Client {
  return connect({ url: `http://127.0.0.1:${port}`, token: devTokenOf(user, []), fetch: send });
}

function accountOf(user: string, send?: typeof fetch) {
  return clientOf(user, send).object<Account>("shop.Account", user);
}

function killAccountProcess(): void {
  const pid = [...dev.output.matchAll(/\] pid (\d+)/g)].at(-1)?.[1];
  if (pid === undefined) throw new Error(`no process id in\n${dev.output}`);
  process.kill(Number(pid), "SIGKILL");
}

function failCharge(): never {
  throw new Error("the provider is down");
}

it("pays, and a watch gets the row with its Date", async () => {
  const account = accountOf("login:anna@example.com");
  const results = watch(account).recent();
  expect((await results.next()).value).toEqual([]);
  await account.pay({ cents: 500 });
  expect((await results.next()).value).toEqual([
    { key: "000000000000", value: { receipt: "receipt-1", at: expect.any(Date) } },
  ]);
  await results.return();
});

it("refuses an invalid amount, a declined card, another user, and an inner method", async () => {
  const account = accountOf("login:ben");
  await expect(account.pay({ cents: 0.5 })).rejects.toMatchObject({
    status: 400,
    issues: [{ path: ["cents"] }],
  });
  await expect(account.pay({ cents: 200_000 })).rejects.toMatchObject({
    code: "APP_ERROR",
    message: "the card was declined",
  });
  const others = clientOf("login:cleo").object<Account>("shop.Account", "login:ben");
  await expect(others.pay({ cents: 1 })).rejects.toMatchObject({ status: 403 });
  await expect(watch(others).recent().next()).rejects.toMatchObject({ status: 403 });
  const cart = clientOf("login:ben").object<Cart>("shop.Cart", "login:ben");
  await expect(cart.settle("000000000000")).rejects.toMatchObject({ status: 403 });
  const forged = { key: "000000000000", state: "paid" } as const;
  await expect(cart.record(forged)).rejects.toMatchObject({ status: 403 });
  const orders = clientOf("login:ben").class<Order>("shop.Order");
  await expect(orders.unpaid()).rejects.toMatchObject({ status: 403 });
  expect(provider.requests).toHaveLength(1);
  expect(await account.recent()).toEqual([]);
});

it("each payment has one key and one row although the class process is killed", async () => {
  const [users, each, killAt] = [4, 10, [3, 17, 31]];
  // The process dies after the provider has charged and before the step is stored.
  const killed: string[] = [];
  provider.afterCharge = (key) => {
    if (provider.charges.size < (killAt[killed.length] ?? Infinity)) return;
    killed.push(key);
    killAccountProcess();
  };
  const accounts = Array.from({ length: users }, (_, at) => accountOf(`login:user-${at}`));
  const watchToEnd = async (account: Remote<Account>): Promise<void> => {
    for await (const rows of watch(account).recent()) if (rows.length === each) return;
  };
  await Promise.all(
    accounts.flatMap((account, user) => [
      watchToEnd(account),
      ...Array.from({ length: each }, (_, at) => account.pay({ cents: 1 + user * each + at })),
    ]),
  );

  expect(killed).toHaveLength(killAt.length);
  for (const key of killed) {
    expect(provider.requests.filter((one) => one === key).length).toBeGreaterThan(1);
  }
  expect(new Set(provider.requests).size).toBe(users * each);
  const charges = [...provider.charges.values()].toSorted((a, b) => a.cents - b.cents);
  for (const [user, account] of accounts.entries()) {
    const stored = (await account.recent()).map(({ value }) => value.receipt);
    const charged = charges.slice(user * each, (user + 1) * each).map(({ receipt }) => receipt);
    expect(stored.toSorted()).toEqual(charged.toSorted());
  }
});

it("the client follows a 202 to the result, and its key makes a repetition free", async () => {
  provider.afterCharge = failCharge;
  const statuses: number[] = [];
  const impatient: typeof fetch = async (url, init) => {
    const headers = new Headers(init?.headers);
    if (init?.method === "POST") headers.set("x-oprc-timeout-ms", "3000");
    const response = await fetch(url, { ...init, headers });
    statuses.push(response.status);
    if (init?.method === "GET") provider.afterCharge = () => undefined;
    return response;
  };
  const options = { idempotencyKey: "order-7" };
  await accountOf("login:dora", impatient).pay({ cents: 7 }, options);
  expect(statuses).toContain(202);
  await accountOf("login:dora").pay({ cents: 7 }, options);
  expect(provider.charges.size).toBe(1);
  expect(await accountOf("login:dora").recent()).toHaveLength(1);
});

it("concurrent and repeated confirmations add up to what was charged", async () => {
  provider.webhookUrl = undefined;
  const cart = clientOf("login:gus").object<Cart>("shop.Cart", "login:gus");
  await Promise.all([1, 2, 3, 4].map((count) => cart.add({ sku: "tea", count })));
  await cart.checkout();
  const whole = await waitUntil(() => provider.requests[0], {
    what: "the charge",
    deadlineMs: 60_000,
  });
  const order = provider.charges.get(whole)?.order ?? "";
  await Promise.all(
    [1, 2, 4, 8, 16, 32].map((cents) => accountOf(`login:friend-${cents}`).pay({ cents, order })),
  );
  const deliver = async (key: string): Promise<number> =>
    (await fetch(webhookUrl(), provider.confirmation(key))).status;
  const parts = [...provider.charges.keys()].filter((key) => key !== whole);
  const statuses = await Promise.all([...parts, ...parts, ...parts].map(deliver));
  expect(new Set(statuses)).toEqual(new Set([204]));
  const isCredited = async (): Promise<boolean> => ((await unpaid())[0]?.paidCents ?? 0) >= 63;
  await waitUntil(isCredited, { what: "the parts", deadlineMs: 60_000 });
  const unsigned = await fetch(webhookUrl(), { ...provider.confirmation(whole), headers: {} });
  expect(unsigned.status).toBe(400);
  expect(await unpaid()).toEqual([
    { user: "login:gus", cents: 4_500, paidCents: 63, placedAt: expect.any(Date) },
  ]);

  expect(await deliver(whole)).toBe(204);
  for await (const { orders } of watch(cart).show()) if (orders[0]?.value.state === "paid") break;
  expect(await unpaid()).toEqual([]);
});

it("an order and a waiting payment are paid once after a restart of oaas dev", async () => {
  provider.afterCharge = failCharge;
  const cart = clientOf("login:emil").object<Cart>("shop.Cart", "login:emil");
  expect(await cart.add({ sku: "tea", count: 2 })).toEqual(new Map([["tea", 2]]));
  await cart.checkout();
  const isPaid = async (): Promise<boolean> => {
    for await (const { orders } of watch(cart).show()) {
      if (orders[0]?.value.state !== "open") return orders[0]?.value.state === "paid";
    }
    return false;
  };
  const both = Promise.all([isPaid(), accountOf("login:finn").pay({ cents: 9 })]);
  await waitUntil(() => provider.charges.size === 2, { what: "two charges", deadlineMs: 60_000 });
  expect(await cart.add({ sku: "cup" })).toEqual(new Map([["cup", 1]]));
  const restart = async (): Promise<void> => {
    expect(await dev.stop()).toBe(0);
    provider.afterCharge = () => undefined;
    await startDev();
  };
  expect((await Promise.all([both, restart()]))[0]).toEqual([true, null]);
  expect(provider.charges.size).toBe(2);
  for (const user of ["login:emil", "login:finn"]) {
    expect(await accountOf(user).recent()).toHaveLength(1);
  }
});

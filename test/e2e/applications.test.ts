// The shop of examples/, deployed with `oaas deploy` and used through oaas/client while its pods
// are killed, and a bank in two packages whose sum must not change meanwhile.
//
// Other suites share the cluster. Every call names its namespace, because they have a package
// "shop" too. An Issuer has no namespace, so none of them may declare one named "login".
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Example } from "#test/guides/examples/project.ts";
import { start as startOidcProvider } from "#test/support/oidc-provider.ts";
import { waitUntil } from "#test/support/wait.ts";
import { connect, type Remote } from "#workloads/sdk/client/index.ts";

import type Account from "../../examples/shop/account.ts";
import type Cart from "../../examples/shop/cart.ts";
import { MockProvider, WEBHOOK_PATH } from "../../examples/shop/mock/provider.ts";
import type Order from "../../examples/shop/order.ts";

import type { BankAccount, BankPackage, Transfer } from "./support/bank.ts";
import { bankPackage, OPENING_CENTS } from "./support/bank.ts";
import { DATA_PODS, dataPod, declareLogin, deletePackages } from "./support/examples.ts";
import { deployExample, killAndReplicate, RECOVERY_MS } from "./support/examples.ts";
import { condition, eventually } from "./support/kube.ts";
import { hostAddress, openWorld, type World } from "./support/world.ts";

const NAMESPACE = "e2e-applications";
const READY = { type: "Ready", status: "True" };
const CLASS_PODS = "app.kubernetes.io/component=function";

let world: World;
/** The steps that undo the setup of one application. They run in reverse order. */
const cleanups: (() => unknown)[] = [];

beforeAll(async () => {
  world = await openWorld(NAMESPACE);
}, 300_000);

afterAll(() => world.dispose(), 300_000);

async function cleanUp(): Promise<void> {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
}

/** The nodes have few disks, and only two each of the default size. */
async function useSmallDisks(shop: Example): Promise<void> {
  const storage = "storage: { size: 128Mi }";
  await shop.edit("oaas.yaml", "replicas: 3", "replicas: 3, deletionPolicy: Delete");
  await shop.edit("oaas.yaml", "  code:", `  ${storage}\n      code:`);
  await shop.edit("oaas.yaml", "  classes:", `  classes:\n    - { name: Cart, ${storage} }`);
}

describe("the shop", () => {
  const provider = new MockProvider();
  const accounts: Remote<Account>[] = [];
  let cart: Remote<Cart>;

  beforeAll(async () => {
    const host = hostAddress(world);
    const stringData = await provider.listen(0, host);
    cleanups.push(() => provider.close());
    const metadata = { name: "payments" };
    await world.kube.apply(
      JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata, stringData }),
    );
    const login = await startOidcProvider({ host, audience: "shop" });
    cleanups.push(() => login.stop());
    cleanups.push(await declareLogin(world, login.url, "shop"));
    const example = await Example.copy("shop");
    cleanups.push(
      () => example.remove(),
      () => deletePackages(world),
    );
    await useSmallDisks(example);
    await deployExample(world, example);
    for (let user = 0; user < 20; user += 1) {
      const token = await login.tokenFor(`user-${user}`, { ttlSeconds: 3600 });
      const { url } = world.gateway;
      const client = connect({ url, namespace: NAMESPACE, token, retryMs: RECOVERY_MS });
      accounts.push(client.object<Account>("shop.Account", `login:user-${user}`));
      if (user === 0) cart = client.object<Cart>("shop.Cart", "login:user-0");
    }
    await waitUntil(() => accounts[0]?.recent(), { what: "the first call", deadlineMs: 60_000 });
  }, 900_000);

  afterAll(cleanUp, 600_000);

  it("200 payments have 200 keys and 200 rows although class and data pods are killed", async () => {
    const classPods = () => world.kube.list("pods", CLASS_PODS);
    const dataPods = [0, 1, 2].map((ordinal) => () => dataPod(world, ordinal));
    const victims = [classPods, ...dataPods, classPods];
    /** The user of each amount; no amount is paid twice. */
    const payers: number[] = [];
    for (const victim of victims) {
      // The provider holds its answers, so the kill falls between charges and their records.
      const held = Promise.withResolvers<void>();
      const charged = Promise.withResolvers<void>();
      provider.afterCharge = () => {
        charged.resolve();
        return held.promise;
      };
      const paid = Promise.all(
        accounts.flatMap((account, user) =>
          [1, 2].map(() => account.pay({ cents: payers.push(user) })),
        ),
      );
      const killed = Promise.race([charged.promise, paid])
        .then(async () => await killAndReplicate(world, await victim()))
        .finally(held.resolve);
      const [, untilBack] = await Promise.all([paid, killed]);
      await untilBack();
    }

    expect(new Set(provider.requests).size).toBe(200);
    expect(provider.requests.length).toBeGreaterThan(200);
    const charges = [...provider.charges.values()];
    for (const [user, account] of accounts.entries()) {
      const stored = (await account.recent()).map(({ value }) => value.receipt);
      const charged = charges.filter(({ cents }) => payers[cents - 1] === user);
      expect(stored).toHaveLength(10);
      expect(stored.toSorted()).toEqual(charged.map(({ receipt }) => receipt).toSorted());
    }
  }, 1_200_000);

  it("lists an order as unpaid until its signed confirmation arrives", async () => {
    const { url } = world.gateway;
    const token = (await world.kube.run("create", "token", "default", "--audience=oaas")).trim();
    const client = connect({ url, namespace: NAMESPACE, token, retryMs: RECOVERY_MS });
    const orders = client.class<Order>("shop.Order");
    const charged = Promise.withResolvers<string>();
    provider.afterCharge = charged.resolve;
    await cart.add({ sku: "tea", count: 2 });
    await cart.checkout();
    const key = await charged.promise;
    const webhook = url + WEBHOOK_PATH.replace("/api/", `/api/namespaces/${NAMESPACE}/`);
    const unsigned = await fetch(webhook, { ...provider.confirmation(key), headers: {} });
    expect(unsigned.status).toBe(400);
    expect((await orders.unpaid()).items).toMatchObject([
      { fields: { user: "login:user-0", cents: 900, paidCents: 0 } },
    ]);

    expect((await fetch(webhook, provider.confirmation(key))).status).toBe(204);
    await eventually("the order to be paid", RECOVERY_MS, async () => {
      expect((await cart.show()).orders).toMatchObject([{ value: { state: "paid" } }]);
      return true;
    });
    expect((await orders.unpaid()).items).toEqual([]);
  }, 600_000);
});

describe("the bank", () => {
  const CALLERS = 32;
  const WAYS = ["invoke", "refund", "send"] as const;
  const provider = new MockProvider();
  const packages: Omit<BankPackage, "partitions">[] = [];
  const accounts: { readonly ref: string; readonly remote: Remote<BankAccount>; cents: number }[] =
    [];
  /** The receipt of each transfer that has ended, by its id. */
  const receipts = new Map<number, string>();
  let begun = 0;

  async function applyWith(partitions: number): Promise<void> {
    for (const one of packages) await world.kube.apply(bankPackage({ ...one, partitions }));
  }

  async function untilSettled(partitions: number): Promise<void> {
    await eventually(`${partitions} partitions in each package`, RECOVERY_MS, async () => {
      const collections = await world.kube.list("odgmcollections");
      expect(collections.map(({ spec }) => spec?.["partitions"])).toEqual([partitions, partitions]);
      for (const one of [...collections, ...(await world.kube.list("opackages"))]) {
        expect(one.status?.["observedGeneration"]).toBe(one.metadata.generation);
        expect(condition(one, "Ready")).toMatchObject(READY);
        expect(condition(one, "Reconciling")).toBeUndefined();
      }
      return true;
    });
  }

  beforeAll(async () => {
    const env = await provider.listen(0, hostAddress(world));
    cleanups.push(
      () => provider.close(),
      () => deletePackages(world),
    );
    packages.push(
      { name: "north", shardType: "Raft", provider: env, durableCalls: "Hold" },
      { name: "south", shardType: "Basic", provider: env, durableCalls: "Hold" },
    );
    await applyWith(1);
    await untilSettled(1);
    const client = connect({ url: world.gateway.url, namespace: NAMESPACE, retryMs: RECOVERY_MS });
    for (let at = 0; at < 10; at += 1) {
      const [cls, id] = [`${packages[at % 2]?.name}.Account`, `a${at}`];
      const remote = client.object<BankAccount>(cls, id);
      accounts.push({ ref: `${cls}/0/${id}`, remote, cents: OPENING_CENTS });
      await eventually("the first call", 60_000, () => remote.show());
    }
  }, 900_000);

  afterAll(cleanUp, 600_000);

  /** Goes through every pair of accounts in every way, so transfers also wait for each other. */
  async function transfer(): Promise<void> {
    const id = (begun += 1);
    const [from, to] = [accounts[id % 10], accounts[(id + 1 + (id % 9)) % 10]];
    const by = WAYS[(id % 7) % WAYS.length];
    if (!from || !to || !by) throw new Error("the bank is not open");
    const order: Transfer = { id, to: to.ref, cents: 1 + (id % 97), by };
    const { receipt, isMade } = await from.remote.transfer(order);
    receipts.set(id, receipt);
    if (!isMade) return;
    from.cents -= order.cents;
    to.cents += order.cents;
  }

  /** Makes transfers before, during and after the fault. Then every balance must be exact. */
  async function transferDuring(fault: () => Promise<void>): Promise<void> {
    let isOver = false;
    const callers = Array.from({ length: CALLERS }, async () => {
      while (!isOver) await transfer();
    });
    const progress = async (): Promise<void> => {
      const wanted = receipts.size + CALLERS;
      await waitUntil(() => receipts.size >= wanted, {
        what: "transfers",
        deadlineMs: RECOVERY_MS,
      });
    };
    const faulted = progress()
      .then(fault)
      .then(progress)
      .finally(() => (isOver = true));
    await Promise.all([faulted, ...callers]);
    await eventually("the sends to arrive", RECOVERY_MS, async () => {
      const balances = await Promise.all(accounts.map(({ remote }) => remote.show()));
      expect(balances).toEqual(accounts.map(({ cents }) => cents));
      return true;
    });
  }

  it("keeps its sum and charges each transfer once while pods are killed and partitions are added", async () => {
    const killAll = async (selector: string, suffix = ""): Promise<void> => {
      const pods = await world.kube.list("pods", selector);
      const victims = pods.filter(({ metadata }) => metadata.name.endsWith(suffix));
      const untilBack = await killAndReplicate(world, victims);
      await untilBack();
    };
    await transferDuring(() => killAll(CLASS_PODS));
    await transferDuring(() => killAll(DATA_PODS, "-0"));
    await transferDuring(async () => {
      await applyWith(3);
      await killAll(DATA_PODS, "-1");
      await untilSettled(3);
      await killAll(DATA_PODS, "-2");
    });

    expect(new Set(provider.requests).size).toBe(begun);
    const charged = [...provider.charges.values()].map(
      ({ cents, receipt }) => [cents, receipt] as const,
    );
    expect(new Map(charged)).toEqual(receipts);
    process.stderr.write(`bank: ${begun} transfers, ${provider.requests.length} requests\n`);
  }, 1_200_000);
});

// Concurrent callers of classes in real programs: calls that share a target wait and run once, and
// cycles end, across partitions, members, packages and namespaces.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import { afterAll, beforeAll, describe, expect, it, jest } from "@jest/globals";
import { stop } from "esbuild";

import { Leaders } from "#api/gen/oaas-leaders_pb.ts";
import { EFFECT_TOO_LARGE } from "#api/workload/oaas/calls/write-limits.ts";
import { sourcesAt } from "#test/support/release-at.ts";
import { waitUntil } from "#test/support/wait.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { startTwoClasses, type TwoClasses } from "./two-classes.ts";

jest.setTimeout(120_000);

const sourceOf = (port: number) => `import { method, OaaSError, OaaSObject } from "oaas";

const meet = async (gate?: string) => gate && (await fetch("http://127.0.0.1:${port}/" + gate)).text();
const ref = (name: string) => name.replace("/", ".Account/0/");

export default class Account extends OaaSObject {
  balance = 0;
  text = "";

  @method()
  async add({ by, gate }: any) {
    await meet(gate);
    return (this.balance += by);
  }

  @method()
  quick() {
    return "done";
  }

  @method()
  async transfer({ to, gate, via = "add" }: any) {
    await meet(gate);
    this.balance -= 1;
    await this.object(ref(to)).invoke(via, { by: 1 });
  }

  @method({ durable: true })
  async pay(order: any) {
    await this.step("charge", () => meet(order.charge));
    await this.transfer(order);
  }

  @method({ durable: true })
  async thank({ via, ...tip }: any) {
    await this.object(ref(via)).invoke("tip", tip);
  }

  @method({ durable: true })
  credit({ by }: any) {
    this.balance += by;
  }

  @method()
  async buy({ from, to, gate, via = "add" }: any) {
    await this.object(ref(from)).invoke("add", { by: -1, at: Math.random() });
    await meet(gate);
    try {
      await this.object(ref(to)).invoke(via, { by: 1 });
      return "paid";
    } catch {
      await this.object(ref(from)).invoke("add", { by: 1 });
      return "refunded";
    }
  }

  @method()
  all({ calls }: any) {
    return Promise.all(calls.map(([to, name, given]: any) => this.object(ref(to)).invoke(name, given)));
  }

  @method()
  tip({ to, gate }: any) {
    this.object(ref(to)).invoke("add", { by: 1, gate }).catch(() => meet(gate));
  }

  @method()
  codeOf({ to }: any) {
    return this.object(ref(to)).invoke("quick").catch((error) => error.code);
  }

  @method()
  fill({ bytes }: any) {
    if (bytes < 0) throw Object.assign(new OaaSError("negative"), { code: "SIZE", data: { bytes } });
    this.text = "x".repeat(bytes);
  }
}
`;
const QUICK_MS = 2_000;
const methods = [
  ...["add", "transfer", "buy", "all", "tip", "codeOf", "fill"].map((name) => ({
    name,
    timeoutMs: 60_000,
  })),
  ...["pay", "thank", "credit"].map((name) => ({
    name,
    timeoutMs: 60_000,
    durable: true,
    hold: true,
  })),
  { name: "quick", timeoutMs: QUICK_MS },
];

/** The requests of methods by gate. The gate "NAME/N" opens for good with its Nth request. */
const arrivals = new Map<string, ServerResponse[]>();
const gates = createServer(({ url = "" }, response) => {
  const arrived = [...(arrivals.get(url) ?? []), response];
  arrivals.set(url, arrived);
  if (arrived.length >= Number(url.split("/")[2])) for (const one of arrived) one.end();
});
const runsAt = (gate: string): number => arrivals.get(`/${gate}`)?.length ?? 0;
const gatePort = (): number => (gates.address() as AddressInfo).port;

let bed: TwoClasses;

function post(object: string, name: string, given: object = {}, more: Record<string, string> = {}) {
  const path = `${object.replace("/", ".Account/objects/")}/invokes/${name}`;
  const headers = { "content-type": "application/json", ...more };
  return fetch(`${bed.gateway.url}/api/class/${path}`, {
    method: "POST",
    headers,
    body: JSON.stringify(given),
  });
}

async function call(...request: Parameters<typeof post>): Promise<unknown> {
  const response = await post(...request);
  const text = await response.text();
  if (response.status !== 200) throw new Error(`${response.status}: ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

const keyed = () => ({ "idempotency-key": randomUUID() });
const balances = (...objects: string[]) =>
  Promise.all(objects.map((one) => call(one, "add", { by: 0 })));
const times = <T>(count: number, run: (at: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, at) => run(at)));

/** Starts a method that keeps the object's turn until the returned function is called. */
async function occupy(object: string): Promise<() => Promise<unknown>> {
  const gate = `${randomUUID()}/2`;
  const running = call(object, "add", { by: 0, gate });
  await waitUntil(() => runsAt(gate) === 1, { what: "the method", deadlineMs: 60_000 });
  return () => Promise.all([running, fetch(`http://127.0.0.1:${gatePort()}/${gate}`)]);
}

/** Each object transfers to the next, ten times at once. The first calls form a cycle. */
async function ring(objects: readonly string[], name: string, more: object = {}): Promise<void> {
  const gate = `${randomUUID()}/${objects.length}`;
  const at = (index: number): string => objects[index % objects.length] ?? "";
  await times(10 * objects.length, (index) =>
    call(at(index), name, { to: at(index + 1), gate, ...more }, index % 4 < 2 ? keyed() : {}),
  );
  expect(await balances(...objects)).toEqual(objects.map(() => 0));
}

beforeAll(() => once(gates.listen(0, "127.0.0.1"), "listening"));
afterAll(async () => {
  gates.close();
  await stop();
});

describe("in packages with rules", () => {
  beforeAll(async () => {
    bed = await startTwoClasses({ source: sourceOf(gatePort()), methods, hasRules: true });
  });
  afterAll(() => bed.stop());

  it.each(["shop", "bank"])(
    "30 buyers wait for one object of the %s, and run once",
    async (side) => {
      const [from, to, gate] = [`shop/payer-${side}`, `${side}/till`, `buyers-${side}/30`];
      const free = await occupy(to);
      const bought = times(30, (at) => call(`shop/buyer-${at}`, "buy", { from, to, gate }));
      await waitUntil(() => runsAt(gate) >= 30, { what: "the buyers", deadlineMs: 60_000 });
      await free();
      expect(new Set(await bought)).toEqual(new Set(["paid"]));
      expect([runsAt(gate), await balances(from, to)]).toEqual([30, [-30, 30]]);
    },
  );

  it("two branches of one call that call each other end with one restart", async () => {
    const [x, y, gate] = ["shop/x", "bank/y", "branches/2"];
    const calls = [
      [x, "transfer", { to: y, gate }],
      [y, "transfer", { to: x, gate }],
      ["shop/z", "add", { by: 1 }],
    ];
    await call("shop/root", "all", { calls });
    expect([runsAt(gate), await balances(x, y, "shop/z")]).toEqual([3, [0, 0, 1]]);
    const cycle = /gives way.*(shop|bank)\.Account -> \w+\.Account -> \1\.Account/;
    await waitUntil(() => cycle.test(bed.log()), { what: "the log line", deadlineMs: 10_000 });
  });

  it("transfers in a ring end and keep every balance", () =>
    ring(["shop/r1", "shop/r2", "bank/r3", "shop/r4", "bank/r5"], "transfer"));

  it.each(["add", "credit"])(
    "durable transfers through %s give way and charge once",
    async (via) => {
      const charge = `charge-${via}/1`;
      await ring([`shop/d-${via}`, `bank/d-${via}`], "pay", { via, charge });
      expect(runsAt(charge)).toBe(20);
    },
  );

  it.each(["add", "credit"])("the refund after a refused %s stands", async (via) => {
    const [a, b, from, gate] = [
      `shop/a-${via}`,
      `bank/b-${via}`,
      `bank/p-${via}`,
      `refund-${via}/2`,
    ];
    const results = await Promise.all([
      call(a, "buy", { from, to: b, gate, via }, keyed()),
      call(b, "buy", { from, to: a, gate, via }, keyed()),
    ]);
    expect([results.toSorted(), runsAt(gate)]).toEqual([["paid", "refunded"], 2]);
    const credited = results.map((result) => (result === "paid" ? 1 : 0));
    expect(await balances(from, b, a)).toEqual([-1, ...credited]);
  });

  it.each(["shop", "bank"])("a call back through the %s fails with CALL_CYCLE", async (side) => {
    const calls = [[`${side}/middle`, "codeOf", { to: "shop/origin" }]];
    expect(await call("shop/origin", "all", { calls })).toEqual(["CALL_CYCLE"]);
  });

  it("the open call of an ordinary method outlasts the durable call above it", async () => {
    const [to, gate] = ["bank/waiter", "tip/1"];
    const free = await occupy(to);
    await call("shop/guest", "thank", { via: "shop/table", to, gate });
    await free();
    await waitUntil(() => runsAt(gate) === 1, { what: "the end of the tip", deadlineMs: 60_000 });
    expect(await balances(to)).toEqual([1]);
  });

  it("waiting ends at the caller's deadline, and not at the method's timeout", async () => {
    const free = await occupy("shop/busy");
    const patient = times(2, (at) => call("shop/busy", "quick", {}, at === 0 ? {} : keyed()));
    const late = await post("shop/busy", "quick", {}, { "x-oprc-timeout-ms": `${2 * QUICK_MS}` });
    await free();
    expect([late.status, await patient]).toEqual([504, ["done", "done"]]);
  });

  it("a client is told of the write limit, and of the code and data of an error", async () => {
    const large = await post("shop/large", "fill", { bytes: 500_000 }, keyed());
    expect(await large.text()).toContain(EFFECT_TOO_LARGE);
    const refused = await post("shop/large", "fill", { bytes: -1 }, keyed());
    expect(JSON.parse(refused.headers.get("x-oprc-h-oaas-error") ?? "{}")).toMatchObject({
      fields: { code: "SIZE", data: { bytes: -1 } },
    });
  });

  it("a client can neither seal a key nor ask a leader", async () => {
    const seal = { ...keyed(), "x-oprc-seal": "CALL_CYCLE refused" };
    expect(await call("shop/sealed", "add", { by: 1 }, seal)).toBe(1);
    const leaders = createGrpcClient(Leaders, { address: bed.gateway.address });
    const asked = leaders.ask({ clsId: "shop.Account", topic: "waiters" }, { timeoutMs: 30_000 });
    await expect(asked.finally(() => leaders.close())).rejects.toMatchObject({
      code: "ACCESS_DENIED",
    });
  });
});

describe("beside a class of release 28b0dd5a", () => {
  beforeAll(async () => {
    const bankRoot = await sourcesAt("28b0dd5a");
    bed = await startTwoClasses({
      source: sourceOf(gatePort()),
      methods,
      hasRules: false,
      bankRoot,
    });
  });
  afterAll(() => bed.stop());

  it.each(["transfer", "pay"])("calls of %s in a ring end and keep every balance", (name) =>
    ring([`shop/${name}-1`, `shop/${name}-2`, `bank/${name}-3`], name),
  );
});

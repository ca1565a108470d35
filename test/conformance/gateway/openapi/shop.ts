// The project that Schemathesis runs against, with its prepared objects, files and calls.
import type { CallPage } from "#api/workload/oaas/calls/call-inspection.ts";

/** The class. Its inputs are recursive at the root and in a definition. */
export const CART = `import { index, method, OaaSObject } from "oaas";
import { z } from "zod";

const Tree = z.object({ name: z.string(), get parts() { return z.array(Tree).max(2).optional(); } });
const Item = z.object({ sku: z.enum(["tea", "milk"]), count: z.int().min(1).max(99).default(1) });

export default class Cart extends OaaSObject {
  static indexes = { byCount: index("count") };
  count = 0;
  picture = null;

  @method({ input: Item }) add(item) { return (this.count += item.count); }
  @method({ input: Tree, durable: true }) plant(tree) { return tree.name; }
  @method({ input: z.object({ tree: Tree }), stateless: true }) price() { return 1; }
  @method({ readonly: true }) total() { return this.count; }
  @method({ stateless: true }) ping() { return "pong"; }
}
`;

/** The files of the project. The calls of Courier stay stored, because they never succeed. */
export const SHOP_FILES = {
  "package.json": '{ "name": "shop", "type": "module" }',
  "cart.ts": CART,
  "courier.ts": `import { method, OaaSObject, presence, sleep, Table } from "oaas";
export default class Courier extends OaaSObject {
  stops = new Table();
  @method({ readonly: true }) route() { return this.stops.feed(); }
  @method({ readonly: true }) enter() { return presence({ user: "guest" }); }
  @method({ readonly: true, stateless: true }) vans() { return 0; }
  @method({ durable: true }) async ship() {
    await this.step("pack", () => "box");
    throw new Error("no van");
  }
  @method({ workflow: true, interruptible: true }) rest() {
    return sleep("rest", { after: 864e5 }).catch(() => sleep("again", { after: 864e5 }));
  }
  @method({ stateless: true, timeout: 900_000 }) wait() { return new Promise(() => {}); }
}
`,
  "oaas.yaml": `spec:
  classes:
    - name: Cart
      keys: [{ name: picture, type: File }]
      files: { bucket: pictures, endpoint: "http://127.0.0.1:1", secretRef: { name: unused } }
`,
};

/** Values for the variables of paths, by a pattern of operation ids. Later entries win. */
export type Targets = readonly (readonly [string, Readonly<Record<string, string | number>>])[];

async function send(method: string, url: string, init: RequestInit = {}): Promise<string> {
  const response = await fetch(url, { ...init, method });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url}: ${response.status} ${text}`);
  return text;
}

async function storePicture(object: string): Promise<void> {
  const answer = await send("POST", `${object}/files/picture`, { body: '{"size":1}' });
  const { name, url, headers } = JSON.parse(answer) as {
    name: string;
    url: string;
    headers: Record<string, string>;
  };
  await send("PUT", url, { headers, body: Buffer.from("x") });
  await send("PUT", `${object}/entries/picture`, { body: JSON.stringify(name) });
}

/** Queues a call at a class or object that has no other call of `fn`, and returns its id. */
async function storeCall(owner: string, fn: string): Promise<string> {
  await send("POST", `${owner}/invokes/${fn}`, { headers: { prefer: "respond-async" } });
  const { calls } = JSON.parse(await send("GET", `${owner}/calls?function=${fn}`)) as CallPage;
  if (calls[0] === undefined) throw new Error(`${owner} lists no call of ${fn}`);
  return calls[0].id;
}

/** Stores the data that the operations read. Each destructive operation gets its own target. */
export async function seedShop(url: string): Promise<Targets> {
  const cart = `${url}/api/class/shop.Cart`;
  const courier = `${url}/api/class/shop.Courier`;
  await send("PUT", `${cart}/objects/ben/entries/count`, { body: "1" });
  await storePicture(`${cart}/objects/ben`);
  await send("PUT", `${cart}/objects/ben/invokes/total/async/first`);
  await send("PUT", `${cart}/invokes/ping/async/second`);
  await send("PUT", `${courier}/objects/ben/invokes/rest/async/first`);
  return [
    ["", { ns: "default", package: "shop", cls: "shop.Cart", pid: 0 }],
    ["", { oid: "ben", key: "count", fn: "total", id: "first" }],
    ["Class", { fn: "ping", id: "second" }],
    ["^(put|set|delete)", { oid: "scratch" }],
    ["^queueObject", { id: "third" }],
    ["^queueClass", { id: "fourth" }],
    ["File|Upload", { key: "picture" }],
    ["^(list|get|cancel|retry|interrupt).*Call", { cls: "shop.Courier" }],
    ["^(get|cancel|retry)ClassCall", { id: await storeCall(courier, "wait") }],
    ["^(get|retry)ObjectCall", { id: await storeCall(`${courier}/objects/ben`, "ship") }],
    ["^cancelObjectCall", { oid: "eve", id: await storeCall(`${courier}/objects/eve`, "ship") }],
    ["^interruptObjectCall", { oid: "ida", id: await storeCall(`${courier}/objects/ida`, "rest") }],
    ["^interruptOwnCall", { fn: "rest" }],
    ["^followFeed", { cls: "shop.Courier", fn: "route" }],
    ["^joinPresence", { cls: "shop.Courier", fn: "enter" }],
    ["^watchStateless", { cls: "shop.Courier", fn: "vans" }],
  ];
}

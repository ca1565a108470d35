// The suite's second class, with a schema, tables, migrations and durable methods. It imports only
// "oaas", so its schema is written by hand.

/** The source of the class Ledger. */
export const LEDGER_SOURCE = `import { method, OaaSError, OaaSObject, Table } from "oaas";
import type { ListOptions, Migration } from "oaas";

type Order = { cents: number; failAt?: string[] };
const Order = {
  "~standard": {
    version: 1 as const,
    vendor: "suite",
    validate: async (value: unknown) => {
      const order = { failAt: [], ...(value as Order) };
      const issues = [{ path: [{ key: "cents" }], message: "must be positive" }];
      return order.cents > 0 ? { value: order } : { issues };
    },
  },
};

/** The provider: the keys that it has seen for each object, and the failures that were used up. */
const charges = new Map<string, string[]>();
const failed = new Set<string>();

export default class Ledger extends OaaSObject {
  static migrations: Migration[] = [
    ({ title, ...rest }) => ({ ...rest, name: title }),
    (old) => old,
  ];

  name = "unnamed";
  rows = new Table<unknown>();

  private other(id: string) {
    return this.object(this.ref.cls + "/0/" + id);
  }
  private failOnce(order: Order, place: string) {
    const name = this.callId + place;
    if (!order.failAt?.includes(place) || failed.has(name)) return;
    failed.add(name);
    throw new Error("failure at " + place);
  }

  @method({ input: Order }) check(order: Order) { return order; }
  @method({ readonly: true }) async show(options?: ListOptions) {
    return { name: this.name, size: await this.rows.size(), rows: await this.rows.list(options) };
  }
  @method() append(values: unknown[]) { return values.map((value) => this.rows.push(value)); }
  @method() fill(count: number) { for (let at = 0; at < count; at += 1) this.rows.push(at); }
  @method() async edit(edit: { set?: [string, unknown][]; remove?: string[]; fail?: boolean }) {
    for (const [key, value] of edit.set ?? []) this.rows.set(key, value);
    for (const key of edit.remove ?? []) this.rows.delete(key);
    if (edit.fail) throw new OaaSError("not now");
    return [await this.rows.size(), (await this.rows.list({ limit: 2 })).map(({ key }) => key)];
  }
  @method() async tag(key: string) { ((await this.rows.get(key)) as Set<string>).add("tag"); }
  @method() async close(tell?: string) {
    if (tell !== undefined) await this.other(tell).send("append", ["closed"]);
    this.destroy();
  }

  @method({ input: Order, durable: true }) async pay(order: Order) {
    const { id } = this.ref;
    const receipt = await this.step("charge", (key) => {
      charges.set(id, [...(charges.get(id) ?? []), key]);
      this.failOnce(order, "provider");
      if (order.cents > 100) throw new OaaSError("declined");
      return { key, at: new Date(0) };
    });
    await this.other(id + "-bank").invoke("append", [order.cents]);
    this.rows.push(receipt);
    this.failOnce(order, "end");
    return receipt;
  }
  @method() async payLater(order: Order) { await this.object(this.ref).send("pay", order); }
  @method() payOther({ to, ...order }: Order & { to: string }) {
    return this.other(to).invoke("pay", order);
  }
  @method({ readonly: true }) charges() { return charges.get(this.ref.id) ?? []; }
  @method() stepWrongly() { return this.step("a", () => 1); }
}
`;

import { isOaaSError, method, OaaSError, OaaSObject, ObjectRef, Table } from "oaas";
import { z } from "zod";

const Sku = z.enum(["tea", "cup", "samovar"]);
const Item = z.object({ sku: Sku, count: z.int().min(1).max(99).optional() });
type Sku = z.infer<typeof Sku>;

const CENTS: Record<Sku, number> = { tea: 450, cup: 1_200, samovar: 150_000 };

interface Order {
  items: Map<Sku, number>;
  cents: number;
  state: "open" | "paid" | "declined";
}

/** The cart and the orders of one user, who pays from the Account with the same id. */
export default class Cart extends OaaSObject {
  items = new Map<Sku, number>();
  orders = new Table<Order>();

  @method({ input: Item })
  add({ sku, count = 1 }: z.infer<typeof Item>) {
    return this.items.set(sku, (this.items.get(sku) ?? 0) + count);
  }

  /**
   * Turns the cart into an order and returns its key. The order, the empty cart and the call of
   * `settle` are stored in one record, so a second click cannot buy the same items again.
   */
  @method()
  async checkout() {
    const { items } = this;
    if (items.size === 0) throw new OaaSError("the cart is empty");
    const cents = [...items].reduce((sum, [sku, count]) => sum + CENTS[sku] * count, 0);
    const key = this.orders.push({ items, cents, state: "open" });
    this.items = new Map();
    await this.object(this.ref).send("settle", key);
    return key;
  }

  /**
   * Pays for an order. While the provider is down, the call is retried and the order stays open.
   * Attempts are short and the cart is free between them, so the user can go on shopping.
   */
  @method({ durable: { hold: false }, timeout: 3_000 })
  async settle(key: string) {
    const order = await this.orders.get(key);
    if (order?.state !== "open") return;
    const account = this.object(ObjectRef.from("shop.Account", 0, this.ref.id));
    try {
      await account.invoke("pay", { cents: order.cents });
      order.state = "paid";
    } catch (error) {
      if (!isOaaSError(error)) throw error;
      order.state = "declined";
    }
  }

  @method({ readonly: true })
  async show() {
    return { items: this.items, orders: await this.orders.list({ reverse: true, limit: 20 }) };
  }
}

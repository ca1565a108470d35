import { randomUUID } from "node:crypto";

import { isOaaSError, method, OaaSError, OaaSObject, remote, send, Table } from "oaas";
import { z } from "zod";

import type Account from "./account.ts";
import type Order from "./order.ts";

const Sku = z.enum(["tea", "cup", "samovar"]);
const Item = z.object({ sku: Sku, count: z.int().min(1).max(99).optional() });
type Sku = z.infer<typeof Sku>;

const CENTS: Record<Sku, number> = { tea: 450, cup: 1_200, samovar: 150_000 };

interface Purchase {
  /** The id of the Order that follows the payment. */
  id: string;
  items: Map<Sku, number>;
  cents: number;
  state: "open" | "paid" | "declined";
}

/** The cart and the orders of one user, who pays from the Account with the same id. */
export default class Cart extends OaaSObject {
  items = new Map<Sku, number>();
  orders = new Table<Purchase>();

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
    const key = this.orders.push({ id: randomUUID(), items, cents, state: "open" });
    this.items = new Map();
    await send(remote<Cart>(this.ref)).settle(key);
    return key;
  }

  /**
   * Pays for an order, which stays open until the provider confirms. A failed call is retried.
   * Attempts are short and the cart is free between them, so the user can go on shopping.
   */
  @method({ durable: { hold: false, finalErrors: true }, timeout: 3_000 })
  async settle(key: string) {
    const purchase = await this.orders.get(key);
    if (purchase === undefined) throw new OaaSError(`there is no order ${key}`);
    const { id, cents } = purchase;
    const order = remote<Order>("shop.Order", id);
    await order.place({ user: this.ref.id, key, cents });
    try {
      await remote<Account>("shop.Account", this.ref.id).pay({ cents, order: id });
    } catch (error) {
      if (!isOaaSError(error)) throw error;
      await order.decline();
    }
  }

  /** Takes the outcome from the Order, so that a watch of `show` sees it. */
  @method({ access: "Internal" })
  async record({ key, state }: { key: string; state: Purchase["state"] }) {
    const purchase = await this.orders.get(key);
    if (purchase === undefined) throw new OaaSError(`there is no order ${key}`);
    purchase.state = state;
  }

  @method({ readonly: true })
  async show() {
    return { items: this.items, orders: await this.orders.list({ reverse: true, limit: 20 }) };
  }
}

import { index, method, OaaSObject, query, remote, send } from "oaas";
import { z } from "zod";

import type Cart from "./cart.ts";
import { confirmationOf } from "./payments.ts";

const Page = z.object({ cursor: z.string().optional() }).optional();

/** The payment of one order. Its id is the reference under which the provider confirms it. */
export default class Order extends OaaSObject {
  static indexes = { byState: index("state", "placedAt") };

  state: "new" | "open" | "paid" | "declined" = "new";
  user = "";
  /** The key of the order's row in the user's cart. */
  key = "";
  cents = 0;
  paidCents = 0;
  placedAt: Date | null = null;

  @method({ access: "Internal" })
  place({ user, key, cents }: { user: string; key: string; cents: number }) {
    if (this.state !== "new") return;
    Object.assign(this, { user, key, cents, state: "open", placedAt: new Date() });
  }

  /** The provider's webhook. A repeated delivery has the same id, so its send has no effect. */
  @method({ http: ["POST"], stateless: true })
  async payments(request: Request) {
    const confirmation = await confirmationOf(request);
    if (confirmation === undefined) return new Response("wrong signature", { status: 400 });
    const { id, order, cents } = confirmation;
    await send(remote<Order>("shop.Order", order)).credit(cents, { idempotencyKey: id });
    return new Response(null, { status: 204 });
  }

  /** The calls of one object take turns, so concurrent confirmations add up. */
  @method({ access: "Private" })
  async credit(cents: number) {
    this.paidCents += cents;
    if (this.state !== "new" && this.paidCents >= this.cents) await this.close("paid");
  }

  @method({ access: "Internal" })
  async decline() {
    if (this.state === "open") await this.close("declined");
  }

  /** The open orders of all users, the oldest first. Repeat it with `cursor` until none is left. */
  @method({ input: Page, stateless: true })
  unpaid({ cursor }: z.infer<typeof Page> = {}) {
    const select = ["user", "cents", "paidCents", "placedAt"] as const;
    return query<Order>("shop.Order", "byState", { where: { state: "open" }, select, cursor });
  }

  /** The send is stored together with the state, so the cart always learns the outcome. */
  private async close(state: "paid" | "declined") {
    this.state = state;
    await send(remote<Cart>("shop.Cart", this.user)).record({ key: this.key, state });
  }
}

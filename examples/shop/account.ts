import { method, OaaSObject, Table } from "oaas";
import { z } from "zod";
import { charge } from "./payments.ts";

const Order = z.object({ cents: z.int().positive() });

export default class Account extends OaaSObject {
  payments = new Table<{ receipt: string; at: Date }>();

  @method({ input: Order, durable: true })
  async pay({ cents }: z.infer<typeof Order>) {
    const receipt = await this.step("charge", (key) => charge(cents, key));
    this.payments.push({ receipt, at: new Date() });
  }

  @method({ readonly: true })
  recent() {
    return this.payments.list({ reverse: true, limit: 20 });
  }
}

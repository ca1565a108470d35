import { method, OaaSObject, Table } from "oaas";
import { z } from "zod";
import { charge } from "./payments.ts";

const Payment = z.object({ cents: z.int().positive(), order: z.uuid().optional() });

export default class Account extends OaaSObject {
  payments = new Table<{ receipt: string; at: Date }>();

  @method({ input: Payment, durable: true })
  async pay({ cents, order }: z.infer<typeof Payment>) {
    const receipt = await this.step("charge", (key) => charge(cents, key, order));
    this.payments.push({ receipt, at: new Date() });
  }

  @method({ readonly: true })
  recent() {
    return this.payments.list({ reverse: true, limit: 20 });
  }
}

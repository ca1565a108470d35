// Cases that TestWorld cannot produce, because they need a real caller or data pod.
import { expect, it } from "@jest/globals";

import { TYPE_NOTE } from "#api/workload/oaas/classes/code.ts";

import { ObjectError } from "../../errors.ts";
import type { Batch } from "../../object-client.ts";
import { classHandlers } from "./host.ts";
import { method, OaaSObject, TestWorld, type ObjectRef } from "../index.ts";

class Order extends OaaSObject {
  cents = 0;

  pay({ cents }: { cents: number }) {
    if (!(cents > 100)) this.cents += 1;
  }

  async close() {
    await this.object("shop.Order/0/next").send("pay", { cents: 1 });
    this.destroy();
  }
}

for (const name of ["pay", "close"]) {
  method()(Order.prototype, name, Object.getOwnPropertyDescriptor(Order.prototype, name));
}

it("refuses an argument whose type note makes a NaN", async () => {
  const world = new TestWorld({ "shop.Order": Order });
  const answer = classHandlers(Order, world)["pay"]?.({
    class: "shop.Order",
    function: "pay",
    partition: 0,
    object: "a",
    options: { [TYPE_NOTE]: '{"cents":"NaN"}' },
    payload: Buffer.from('{"cents":null}'),
    signal: new AbortController().signal,
    remainingMs: 30_000,
  });
  await expect(answer).rejects.toMatchObject({
    code: "INVALID_REQUEST",
    message: expect.stringContaining("argument.cents is NaN"),
  });
  expect(await world.object("shop.Order", "a").getAll()).toEqual({});
});

it("destroys an object with a required entry, and makes its send", async () => {
  class RequiringWorld extends TestWorld {
    override async write(ref: ObjectRef, batch: Batch): Promise<void> {
      if (batch.delete?.includes("cents") === true) {
        throw new ObjectError("INVALID_ARGUMENT", 'entry "cents": it is required', {});
      }
      await super.write(ref, batch);
    }
  }
  const world = new RequiringWorld({ "shop.Order": Order });
  const order = world.object("shop.Order", "a");
  await order.invoke("pay", { cents: 1 });
  await order.invoke("close");
  await world.pass();
  expect(await order.getAll()).toEqual({});
  expect(await world.object("shop.Order", "next").getAll()).toEqual({ cents: 1 });
});

// A real member gets SIGTERM during durable calls. It records their failed attempts just as it
// closes its store.
import { afterAll, expect, it } from "@jest/globals";
import { stop } from "esbuild";

import { waitUntil } from "#test/support/wait.ts";

import { clearAll, stopOdgm } from "../odgm/support/odgm-process.ts";
import { CounterBed } from "./counter-bed.ts";

const SOURCE = `import { method, OaaSObject } from "oaas";

export default class Counter extends OaaSObject {
  count = 0;
  @method() add() { return ++this.count; }
  @method() peek() { return this.count; }
  @method({ durable: true }) async pay() {
    await this.object("other.Class/0/o").invoke("hear", this.ref.id);
  }
}`;

afterAll(clearAll);
afterAll(() => stop());

it("a member ends without a fault of its store, and the next process serves", async () => {
  const bed = await CounterBed.start({}, {}, ["pay"]);
  const held = Promise.withResolvers<void>();
  bed.onHear = () => held.promise;
  try {
    await bed.serve(SOURCE);
    await bed.ready();
    expect(await bed.call("kept", "add")).toBe("1");
    const carts = Array.from({ length: 30 }, (_, n) => `cart-${n}`);
    const calls = carts.map((id) => bed.call(id, "pay"));
    const what = "the attempts";
    await waitUntil(() => bed.heard.length === carts.length, { what, deadlineMs: 20_000 });
    const { grid } = bed.members;
    const { odgm } = grid.pod(0);
    const { code, log } = await stopOdgm(odgm);
    await Promise.all(calls);
    expect(log).not.toContain("commit failed");
    expect(code).toBe(0);

    held.resolve();
    await grid.start(0, ["--listen", odgm.at("grpc")]);
    await bed.ready();
    expect(await bed.call("kept", "add")).toBe("2");
  } finally {
    held.resolve();
    await bed.close();
  }
});

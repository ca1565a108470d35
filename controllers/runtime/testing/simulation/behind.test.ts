import { afterEach, describe, expect, it } from "@jest/globals";

import { inShop, WIDGET, widget, widgetController } from "../widgets.ts";
import { behindOf } from "./behind.ts";
import { SimWorld } from "./world.ts";

let world: SimWorld | undefined;

afterEach(() => {
  world?.end();
  world = undefined;
});

describe("a cache", () => {
  it("is behind where its version was given out again for another state", async () => {
    const sim = new SimWorld({ seed: 1, kinds: [WIDGET] });
    world = sim;
    sim.runs(() => [widgetController({ calls: [], fail: false })]);
    // Each edit creates two versions, because the operator refuses it and writes that to status.
    const edit = (text: string): void =>
      sim.server.userApply(WIDGET, widget("a", { text, invalid: true }));
    edit("x");
    sim.startProcess();
    await sim.clock.advance(30_000);
    sim.server.holdWatches();
    sim.backUp();
    edit("y");
    sim.server.releaseWatches();
    await sim.clock.advance(1);
    const seen = sim.server.read(WIDGET, inShop("a"))?.metadata.resourceVersion;
    sim.server.holdWatches();
    sim.restore(0, { rewinds: true });
    edit("z");
    edit("other than y");
    expect(sim.server.read(WIDGET, inShop("a"))?.metadata.resourceVersion).toBe(seen);
    expect(behindOf(sim)).toContainEqual(expect.stringContaining("has not seen Widget a"));
  });
});

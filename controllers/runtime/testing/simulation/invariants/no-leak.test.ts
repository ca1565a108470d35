import { describe, expect, it } from "@jest/globals";

import { stampNames } from "../../../apply/stamp.ts";
import { KINDS } from "../../../kinds/builtin.ts";
import { inShop, WIDGET, widget, widgetController } from "../../widgets.ts";
import { SimWorld } from "../world.ts";
import { noLeak } from "./no-leak.ts";

const FINALIZERS = { metadata: { finalizers: ["example.io/held"] } };

/** Sets up a widget that got its finalizer and a child after a backup, which was then restored. */
function restored() {
  const world = new SimWorld({ seed: 1, kinds: [WIDGET] });
  world.controllers = [widgetController({ calls: [], fail: false })];
  const { server } = world;
  const found: string[] = [];
  const look = noLeak.begin(world, (what) => found.push(what));
  server.userApply(WIDGET, widget("a", { text: "x" }));
  world.backUp();
  server.userPatch(WIDGET, inShop("a"), FINALIZERS);
  world.restore(0, { rewinds: true });
  const uid = server.read(WIDGET, inShop("a"))?.metadata.uid ?? "";
  const labels = { [stampNames(WIDGET.group).ownerUid]: uid };
  const metadata = { ...inShop("child"), labels };
  server.userApply(KINDS.ConfigMap, { apiVersion: "v1", kind: "ConfigMap", metadata });
  const leaks = (): readonly string[] => {
    look?.();
    return found;
  };
  return { world, server, leaks };
}

describe("no-leak", () => {
  it("blames nobody for what an owner leaves that a backup let go of", () => {
    const { server, leaks } = restored();
    server.userDelete(WIDGET, inShop("a"));
    expect(leaks()).toEqual([]);
  });

  it("takes what the garbage collector waits for, for nobody's hold", async () => {
    const { world, server, leaks } = restored();
    server.userDelete(WIDGET, inShop("a"), "Foreground");
    await world.clock.advance(1_000);
    expect(server.read(WIDGET, inShop("a"))).toBeUndefined();
    expect(leaks()).toEqual([]);
  });

  it("blames nobody for what came back with a backup while its owner was let go", () => {
    const { server, leaks } = restored();
    server.userPatch(WIDGET, inShop("a"), FINALIZERS);
    server.userPatch(WIDGET, inShop("a"), { metadata: { finalizers: [] } });
    server.userDelete(WIDGET, inShop("a"));
    expect(leaks()).toEqual([]);
  });

  it("sees what such an owner leaves once it is held again", async () => {
    const { world, server, leaks } = restored();
    await world.clock.advance(60_000);
    server.userPatch(WIDGET, inShop("a"), FINALIZERS);
    server.userPatch(WIDGET, inShop("a"), { metadata: { finalizers: [] } });
    server.userDelete(WIDGET, inShop("a"));
    expect(leaks()).toEqual([expect.stringContaining("child outlived its owner")]);
  });
});

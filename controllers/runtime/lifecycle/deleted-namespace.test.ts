import { describe, expect, it } from "@jest/globals";

import { KINDS } from "../kinds/builtin.ts";
import { inShop, WIDGET, widget, widgetWorld, type WidgetWorld } from "../testing/widgets.ts";

const WATCHED = { watchNamespaces: ["shop", "old"] };
const OLD = { namespace: "", name: "old" };

/** Answers the requests in the namespace `old` with 403, and those for it with `status`, if any. */
function refuse(world: WidgetWorld, status?: number): void {
  world.server.intercept = ({ path }) => {
    if (path.includes("/namespaces/old/")) return { kind: "answer", status: 403 };
    const isAnswered = status !== undefined && path.endsWith("/namespaces/old");
    return isAnswered ? { kind: "answer", status } : undefined;
  };
}

function create(world: WidgetWorld): void {
  const metadata = { name: OLD.name, finalizers: ["example.io/hold"] };
  world.server.userApply(KINDS.Namespace, { apiVersion: "v1", kind: "Namespace", metadata });
}

describe("a watched namespace whose requests are refused", () => {
  it.each([
    { state: "missing", status: undefined, starts: true },
    { state: "terminating", status: undefined, starts: true },
    { state: "active", status: undefined, starts: false },
    { state: "missing", status: 403, starts: false },
    { state: "missing", status: 500, starts: false },
  ])("$state, read with status $status: starts is $starts", async ({ state, status, starts }) => {
    const world = widgetWorld();
    if (state !== "missing") create(world);
    if (state === "terminating") world.server.userDelete(KINDS.Namespace, OLD);
    refuse(world, status);
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    const { stop } = world.start(WATCHED);
    await world.clock.advance(60_000);
    expect(world.server.read(WIDGET, inShop("w"))?.status?.text).toBe(starts ? "a" : undefined);
    await stop();
  });

  it("loses its cached objects once it is deleted, and is served when it returns", async () => {
    const world = widgetWorld();
    const key = { namespace: "old", name: "w" };
    world.server.userApply(WIDGET, widget("w", { text: "a" }, "old"));
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    const { manager, stop } = world.start(WATCHED);
    const { reader } = manager.view([{ kind: WIDGET }]);
    const cached = () => reader.list(WIDGET).map(({ metadata }) => metadata.namespace);
    await world.clock.advance(5_000);
    refuse(world, 403);
    // Open watches are renewed within ten minutes.
    await world.clock.advance(700_000);
    expect(cached().sort()).toEqual(["old", "shop"]);
    refuse(world);
    await world.clock.advance(60_000);
    expect(cached()).toEqual(["shop"]);
    world.server.intercept = () => undefined;
    world.server.userApply(WIDGET, widget("w", { text: "b" }, "old"));
    await world.clock.advance(60_000);
    expect(world.server.read(WIDGET, key)?.status?.text).toBe("b");
    await stop();
  });
});

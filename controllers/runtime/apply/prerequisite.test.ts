// Tests that children are created only after an earlier child with `prerequisite` is in place.

import { afterEach, describe, expect, it } from "@jest/globals";

import type { Rendered } from "../controller/types.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { KubeObject } from "../kinds/kind.ts";
import type { RunningManager, WidgetWorld } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";

let running: RunningManager | undefined;

afterEach(async () => {
  await running?.stop();
  running = undefined;
});

function map(name: string, text: string): KubeObject {
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: inShop(name), data: { text } };
  return object;
}

/** Starts a controller whose widget has the children "earlier", "record" and "later", in order. */
async function start(world: WidgetWorld, prerequisite = true): Promise<void> {
  const render = (observed: { readonly widget: ReturnType<typeof widget> }): Rendered => {
    const { text } = observed.widget.spec;
    const record = { object: map("record", text), prerequisite };
    return [map("earlier", text), record, map("later", text)];
  };
  world.server.userApply(WIDGET, widget("w", { text: "a" }));
  running = world.start({}, { children: [{ kind: KINDS.ConfigMap }], render });
  await world.clock.advance(5_000);
}

function failRecord({ server }: WidgetWorld, status: number): void {
  server.intercept = ({ method, path }) =>
    method === "PATCH" && path.includes("/configmaps/record")
      ? { kind: "answer", status }
      : undefined;
}

function names({ server }: WidgetWorld): readonly (string | undefined)[] {
  return server.readAll(KINDS.ConfigMap).map(({ metadata }) => metadata.name);
}

describe("a prerequisite", () => {
  it.each([500, 403])("delays later children while its write gets status %d", async (status) => {
    const world = widgetWorld();
    failRecord(world, status);
    await start(world);
    expect(names(world)).toEqual(["earlier"]);
    world.server.intercept = () => undefined;
    world.server.userApply(WIDGET, widget("w", { text: "b" }));
    await world.clock.advance(60_000);
    expect(names(world)).toEqual(["earlier", "later", "record"]);
  });

  it("is not created again from a version that has gone, and delays later children", async () => {
    const world = widgetWorld();
    const record = { object: map("record", "a"), prerequisite: true, basedOn: "7" };
    const render = (): Rendered => [map("earlier", "a"), record, map("later", "a")];
    world.server.userApply(WIDGET, widget("w", { text: "a" }));
    running = world.start({}, { children: [{ kind: KINDS.ConfigMap }], render });
    await world.clock.advance(5_000);
    expect(names(world)).toEqual(["earlier"]);
  });

  it("delays later children while it is being deleted", async () => {
    const world = widgetWorld();
    await start(world);
    const key = inShop("record");
    world.server.userPatch(KINDS.ConfigMap, key, { metadata: { finalizers: ["other.io/x"] } });
    world.server.userDelete(KINDS.ConfigMap, key);
    await world.clock.advance(1_000);
    world.server.userDelete(KINDS.ConfigMap, inShop("later"));
    await world.clock.advance(30_000);
    expect(names(world)).toEqual(["earlier", "record"]);
    world.server.userPatch(KINDS.ConfigMap, key, { metadata: { finalizers: null } });
    await world.clock.advance(30_000);
    expect(names(world)).toEqual(["earlier", "later", "record"]);
  });

  it("does not delay the update of a later child that exists", async () => {
    const world = widgetWorld();
    await start(world);
    failRecord(world, 500);
    world.server.userApply(WIDGET, widget("w", { text: "b" }));
    await world.clock.advance(5_000);
    expect(world.server.read(KINDS.ConfigMap, inShop("record"))?.data).toEqual({ text: "a" });
    expect(world.server.read(KINDS.ConfigMap, inShop("later"))?.data).toEqual({ text: "b" });
  });
});

it("creates later children although the write of an ordinary child fails", async () => {
  const world = widgetWorld();
  failRecord(world, 500);
  await start(world, false);
  expect(names(world)).toEqual(["earlier", "later"]);
});

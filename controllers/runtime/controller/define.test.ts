// Tests short declarations, and controllers for kinds that belong to someone else.

import { afterEach, describe, expect, it, jest } from "@jest/globals";

import { KINDS } from "../kinds/builtin.ts";
import type { Kind, KubeObject } from "../kinds/kind.ts";
import { simulate } from "../testing/simulation/simulate.ts";
import type { RunningManager } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetController, widgetWorld } from "../testing/widgets.ts";
import { assertIndependent, defineController, type ControllerDeclaration } from "./define.ts";
import { requiredPermissions } from "./permissions.ts";
import type { AnyController } from "./types.ts";

const NAMESPACE = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
const DEPLOYMENT = { apiVersion: "apps/v1", kind: "Deployment", metadata: inShop("d") };
const PARENTS: readonly (readonly [string, Kind, KubeObject])[] = [
  ["Namespace", KINDS.Namespace, NAMESPACE],
  ["Deployment", KINDS.Deployment, DEPLOYMENT],
  ["third party's kind", WIDGET, widget("w", { text: "a" })],
];

function configMap(name: string, labels = {}): KubeObject {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "shop", name, labels } };
}

/** Makes the ConfigMap that the annotation or label with the controller's name asks for. */
function noter(
  name: string,
  kind: Kind,
  changes: Partial<ControllerDeclaration<object>> = {},
): AnyController {
  return defineController({
    name,
    kind,
    labelPrefix: `${name}.example.com`,
    children: [{ kind: KINDS.ConfigMap }],
    matters: () => false,
    render({ metadata }) {
      const wanted = metadata.annotations?.[name] ?? metadata.labels?.[name];
      return wanted === undefined ? [] : [configMap(wanted)];
    },
    ...changes,
  });
}

let running: RunningManager | undefined;

afterEach(async () => {
  await running?.stop();
  running = undefined;
});

describe.each(PARENTS)("two controllers without a status for a %s", (_name, kind, object) => {
  function setUp() {
    const world = widgetWorld();
    const { server, clock } = world;
    running = world.run([noter("a", kind), noter("b", kind)]);
    const edit = async (metadata: object): Promise<readonly string[]> => {
      server.userApply(kind, { ...object, metadata: { ...object.metadata, ...metadata } });
      await clock.advance(100);
      return server
        .readAll(KINDS.ConfigMap)
        .map((one) => one.metadata.name)
        .toSorted();
    };
    return { server, edit };
  }

  it("follow annotations and labels, and write only their own children", async () => {
    const { server, edit } = setUp();
    expect(await edit({ annotations: { a: "x", b: "y" } })).toEqual(["x", "y"]);
    expect(await edit({ annotations: { b: "y" } })).toEqual(["y"]);
    expect(await edit({ annotations: { b: "y" }, labels: { a: "z" } })).toEqual(["y", "z"]);
    const writes = server.log.filter((one) => one.method !== "GET" && !/events/.test(one.path));
    expect(writes.map(({ path }) => path.split("/").at(-1)).toSorted()).toEqual([
      "x",
      "x",
      "y",
      "z",
    ]);
  });

  it("report a fight for one child in an Event", async () => {
    const { server, edit } = setUp();
    await edit({ annotations: { a: "x" } });
    await edit({ annotations: { a: "x", b: "x" } });
    const note = "ConfigMap shop/x exists and belongs to the controller of a.example.com";
    expect(server.readAll(KINDS.Event)).toMatchObject([{ type: "Warning", note }]);
  });
});

describe("a controller without a status", () => {
  it("sees edits of a kind without a generation", async () => {
    const world = widgetWorld();
    const seen: unknown[] = [];
    running = world.run([
      defineController({
        name: "a",
        kind: KINDS.ConfigMap,
        matters: () => false,
        plan: ({ data }) => seen.push(data),
      }),
    ]);
    world.server.userApply(KINDS.ConfigMap, configMap("x"));
    await world.clock.advance(100);
    world.server.userPatch(KINDS.ConfigMap, inShop("x"), { data: { a: "1" } });
    await world.clock.advance(100);
    expect(seen).toEqual([undefined, { a: "1" }]);
  });

  it("needs only to read its kind", () => {
    expect(requiredPermissions(defineController({ name: "a", kind: KINDS.Node }))).toEqual([
      { apiGroups: [""], resources: ["nodes"], verbs: ["list", "watch"], scope: "Cluster" },
    ]);
  });

  const ready = { type: "Ready", status: "True", reason: "Done", message: "" } as const;
  it.each([
    ["passes a correct one", { render: () => [configMap("x")] }, /^$/],
    ["finds a bad label", { render: () => [configMap("x", { "/a": "" })] }, /metadata.labels/],
    [
      "finds a status",
      { computeStatus: () => ({ fields: {}, conditions: [ready] }) },
      /leave computeStatus out/,
    ],
  ])("the simulator %s", async (_name, changes, expected) => {
    const { violations } = await simulate({
      seed: 1,
      kinds: [KINDS.Deployment],
      controllers: () => [noter("a", KINDS.Deployment, changes)],
      actions: [
        { name: "apply", run: ({ server }) => void server.userApply(KINDS.Deployment, DEPLOYMENT) },
      ],
    });
    expect(violations.join("\n")).toMatch(expected);
  });
});

describe("a declaration is refused", () => {
  const children = [{ kind: KINDS.ConfigMap }];
  it.each([
    [{ children, render: () => [] }, /needs a labelPrefix/],
    [{ children, labelPrefix: "a.io" }, /needs render/],
    [{ labelPrefix: "a.io/" }, /not a DNS subdomain/],
    [{ labelPrefix: "" }, /not a DNS subdomain/],
  ])("%#: for its members", (members, message) => {
    expect(() => defineController({ name: "a", kind: KINDS.Node, ...members })).toThrow(message);
  });

  it.each([{ labelPrefix: "a.example.com" }, { fieldManager: "a" }])(
    "if it shares %j",
    (shared) => {
      const both = [noter("a", WIDGET), noter("b", WIDGET, shared)];
      expect(() => widgetWorld().run(both)).toThrow(/a and b of Widget share the/);
    },
  );

  it("if it shares a prefix and a status, unless observe may divide the objects", () => {
    const shared = { labelPrefix: "a.io", computeStatus: () => ({ fields: {}, conditions: [] }) };
    const check = (changes: Partial<ControllerDeclaration<object>>) =>
      assertIndependent(noter("a", WIDGET, changes), noter("b", WIDGET, changes));
    expect(() => check(shared)).toThrow(/share the labelPrefix/);
    const warn = jest.spyOn(process, "emitWarning").mockReturnValue();
    check({ ...shared, observe: () => undefined });
    expect(warn.mock.calls.join()).toMatch(/share the labelPrefix/);
    warn.mockRestore();
  });

  it("by the compiler if a function needs a member that was left out", () => {
    const plan = (observed: { readonly size: number }): number => observed.size;
    // @ts-expect-error The default of `observe` returns a Widget.
    expect(defineController({ name: "a", kind: WIDGET, plan }).writesStatus).toBe(false);
  });
});

it("a controller that is built by hand writes a status, and labels with its group", async () => {
  const world = widgetWorld();
  const { server, clock, port } = world;
  const { name, kind, fieldManager, children, permissions, spec } = widgetController(port);
  running = world.run([{ name, kind, fieldManager, children, permissions, spec }]);
  server.userApply(WIDGET, widget("w", { text: "a" }));
  await clock.advance(100);
  expect(server.read(WIDGET, inShop("w"))?.status?.text).toBe("a");
  expect(server.readAll(KINDS.ConfigMap)[0]?.metadata.labels).toHaveProperty([
    "example.io/owner-uid",
  ]);
});

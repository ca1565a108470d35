// Tests that a status which the schema refuses still tells the user the reason.

import { afterEach, expect, it } from "@jest/globals";

import { defineController } from "../controller/define.ts";
import { KINDS } from "../kinds/builtin.ts";
import type { RunningManager } from "../testing/widgets.ts";
import { inShop, WIDGET, widget, widgetWorld } from "../testing/widgets.ts";

const ANY = { "x-kubernetes-preserve-unknown-fields": true };
const TEXT = { maxLength: 8 };
const ENTRY = {
  name: { ...TEXT, pattern: "^[a-z]+$" },
  why: { items: TEXT, maxItems: 2, "x-kubernetes-list-type": "set" },
};
const LIST = { items: { properties: ENTRY }, maxItems: 2, "x-kubernetes-list-map-keys": ["name"] };
const STATUS = {
  observedGeneration: {},
  conditions: { items: ANY, maxItems: 3 },
  text: TEXT,
  shown: LIST,
  memory: LIST,
};
const openAPIV3Schema = { properties: { spec: ANY, status: { properties: STATUS } } };
const versions = [{ name: "v1", subresources: { status: {} }, schema: { openAPIV3Schema } }];
const CRD = { spec: { group: "example.io", names: { plural: "widgets" }, versions } };
const READY = { type: "Ready", status: "True", reason: "Done", message: "" } as const;
const [A, B, C] = [{ name: "a" }, { name: "b" }, { name: "c" }];

let running: RunningManager | undefined;

afterEach(() => running?.stop());

/** Starts a controller whose status has the fields that the widget's text holds as JSON. */
function setUp(types: readonly string[] = []) {
  const world = widgetWorld({ crds: [CRD] });
  const { server, clock } = world;
  const controller = defineController({
    name: "a",
    kind: WIDGET,
    statusRecords: ["memory"],
    render: ({ spec }) => (spec.invalid ? { refused: { reason: "Invalid", message: "no" } } : []),
    computeStatus: ({ spec }) => ({
      fields: JSON.parse(spec.text) as object,
      conditions: [READY, ...types.map((type) => ({ ...READY, type }))],
    }),
    requeueAfterMs: () => 1_000,
  });
  running = world.run([controller]);
  const status = () => server.read(WIDGET, inShop("w"))?.status;
  return {
    server,
    clock,
    status,
    edit(fields: object, invalid = false) {
      server.userApply(WIDGET, widget("w", { text: JSON.stringify(fields), invalid }));
      return clock.advance(5_000);
    },
    told: () => status()?.conditions?.map(({ type, reason }) => `${type} ${reason}`),
    warnings: () =>
      server
        .readAll(KINDS.Event)
        .flatMap(({ reason, note }) => (reason === "StatusIncomplete" ? [note] : [])),
  };
}

it.each([
  { path: "text", given: { text: "0123456789" }, stored: { text: "01234..." } },
  { path: "shown", given: { shown: [A, B, C] }, stored: { shown: [A, B] } },
  { path: "shown", given: { shown: [A, { ...A, why: ["x"] }, B, C] }, stored: { shown: [A, B] } },
  {
    path: "shown.why",
    given: { shown: [{ ...A, why: ['x]"', 'x]"', "0123456789", "z"] }] },
    stored: { shown: [{ ...A, why: ['x]"', "01234..."] }] },
  },
])("$given is cut once, with a warning", async ({ path, given, stored }) => {
  const { server, clock, edit, status, told, warnings } = setUp();
  await edit(given);
  expect(status()).toEqual({ ...stored, observedGeneration: 1, conditions: expect.anything() });
  expect(told()).toEqual(["Ready Done"]);
  expect(warnings()).toEqual([`status.${path}: cut to fit the schema`]);
  server.log.length = 0;
  await clock.advance(10_000);
  expect(server.log.filter(({ path }) => path.endsWith("/status"))).toEqual([]);
});

it("Stalled survives too many conditions", async () => {
  const { edit, told } = setUp(["A", "B", "C"]);
  await edit({}, true);
  expect(told()).toEqual(["Ready Invalid", "Stalled Invalid", "A Done"]);
});

it.each([
  { name: "too many records", memory: [B, C, A] },
  { name: "a name that is too long", memory: [{ name: "abcdefghij" }] },
  { name: "a malformed name", memory: [{ name: "A" }] },
])("with $name, the stored fields stay and the conditions change", async ({ memory }) => {
  const { edit, status, told, warnings } = setUp();
  await edit({ memory: [A] });
  await edit({ memory });
  expect(status()).toMatchObject({ memory: [A], observedGeneration: 1 });
  expect(told()).toEqual(["Ready Done", "Reconciling ReconcileFailed"]);
  expect(warnings().join()).toContain("status.memory");
  await edit({ memory }, true);
  expect(status()).toMatchObject({ memory: [A], observedGeneration: 3 });
  expect(told()).toEqual(["Ready Invalid", "Stalled Invalid"]);
  await edit({ memory: [B] });
  expect(status()).toMatchObject({ memory: [B], observedGeneration: 4 });
  expect(told()).toEqual(["Ready Done"]);
});

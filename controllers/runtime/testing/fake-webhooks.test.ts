// Tests webhooks in the simulator. test/integration/runtime compares the fake with a real server.
import { expect, it } from "@jest/globals";

import { defineKind } from "../kinds/kind.ts";
import {
  defineAdmission,
  defineConversion,
  spoke,
  type SpokeFunctions,
} from "../webhooks/define.ts";
import { FakeApiServer } from "./fake-api-server.ts";
import { FakeClock } from "./fake-clock.ts";
import { simulate } from "./simulation/simulate.ts";
import type { SimulationReport } from "./simulation/types.ts";
import { inShop, WIDGET, widget, widgetController, type Widget } from "./widgets.ts";

const OTHER = defineKind<Widget>({ ...WIDGET, version: "v9" });

function run(
  functions: Partial<SpokeFunctions<Widget, Widget>>,
  hub = WIDGET,
  other = OTHER,
): Promise<SimulationReport> {
  let count = 0;
  return simulate({
    seed: 1,
    steps: 12,
    kinds: [WIDGET],
    controllers: () => [widgetController({ calls: [], fail: false })],
    webhooks: [
      defineConversion({
        hub,
        spokes: [spoke(hub, other, { toHub: (one) => one, fromHub: (one) => one, ...functions })],
      }),
      defineAdmission({
        kind: OTHER,
        validate: ({ spec }) =>
          spec.text === "2" ? [{ path: "spec.text", message: "is taken" }] : [],
      }),
    ],
    actions: [
      {
        name: "apply",
        run({ server }) {
          count += 1;
          server.userApply(WIDGET, widget("a", { text: String(count) }));
          return undefined;
        },
      },
    ],
  });
}

it.each([
  ["the hub", WIDGET, OTHER],
  ["a spoke", OTHER, WIDGET],
])("a controller of %s settles, and a refusal is no violation", async (_what, hub, other) => {
  const { violations, trace, writes } = await run({}, hub, other);
  expect(violations).toEqual([]);
  expect(writes).toBeGreaterThan(0);
  expect(trace.join("\n")).toContain("denied the request: spec.text: is taken");
});

it.each<[string, Partial<SpokeFunctions<Widget, Widget>>]>([
  ["changes /spec/text", { fromHub: ({ status }) => ({ spec: {}, status }) }],
  ["changes /status", { toHub: ({ spec }) => ({ spec }) }],
  ["without spec", { toHub: (one) => ({ spec: { text: (one as Widget).spec.text } }) }],
  [
    "lose /metadata/annotations/",
    { toHub: (one) => ({ ...one, metadata: { annotations: { own: "x" } } }) },
  ],
  ["lose /metadata/labels/", { fromHub: (one) => ({ ...one, metadata: { labels: {} } }) }],
  [
    "lose /metadata/labels/.*without spec",
    { toHub: (one) => (one.spec === undefined ? { metadata: { labels: {} } } : one) },
  ],
])("a faulty conversion is reported: %s", async (message, functions) => {
  expect((await run(functions)).violations[0]).toMatch(new RegExp(`^webhooks: .*${message}`));
});

it("a field may survive in an annotation", async () => {
  const { violations } = await run({
    fromHub: ({ metadata, spec, status }) => ({
      metadata: { annotations: { ...metadata?.annotations, text: spec?.text } },
      spec: {},
      status,
    }),
    toHub({ metadata, status }) {
      const { text, ...annotations } = metadata?.annotations ?? {};
      return { metadata: { annotations }, spec: { text }, status };
    },
  });
  expect(violations).toEqual([]);
});

it("versions without a conversion share their objects", () => {
  const server = new FakeApiServer({ clock: new FakeClock(), kinds: [OTHER, WIDGET] });
  server.userApply(WIDGET, widget("a", { text: "x" }));
  expect(server.read(OTHER, inShop("a"))).toMatchObject({
    apiVersion: `${WIDGET.group}/v9`,
    spec: { text: "x" },
  });
});

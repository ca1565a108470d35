// Runs the shared suite of classes in a cluster. test/conformance/runner runs it in TestWorld and
// `oaas dev`.
import { afterAll, beforeAll, describe } from "@jest/globals";

import { PROBE } from "#test/support/class-suite/everywhere.ts";
import { LEDGER_SOURCE } from "#test/support/class-suite/ledger-source.ts";
import { LEDGER } from "#test/support/class-suite/ledger.ts";
import { describeServedClasses } from "#test/support/class-suite/served.ts";
import { PROBE_SOURCE } from "#test/support/class-suite/source.ts";

import { eventually, waitCondition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const PACKAGE = {
  apiVersion: "oaas.io/v1alpha1",
  kind: "OPackage",
  metadata: { name: "suite" },
  spec: {
    classes: [
      { name: "Probe", code: { source: PROBE_SOURCE }, storage: { size: "128Mi" } },
      // One pod, because the class keeps its mock provider in the memory of its module.
      {
        name: "Ledger",
        code: { source: LEDGER_SOURCE, scale: { min: 1, max: 1 } },
        storage: { size: "128Mi" },
      },
    ],
  },
};

let world: World;
beforeAll(async () => {
  world = await openWorld("e2e-class-suite");
  await world.kube.apply(JSON.stringify(PACKAGE));
  const ready = { type: "Ready", status: "True" };
  await waitCondition(world.kube, { kind: "opackage", name: "suite" }, ready, 180_000);
  await eventually("the first call", 120_000, async () => {
    const answer = await world.gateway.invokeOn(PROBE, "first", "calls", "");
    const shown = await world.gateway.invokeOn(LEDGER, "first", "show", "");
    return answer.status === 200 && shown.status === 200 ? true : undefined;
  });
}, 600_000);
afterAll(async () => await world.dispose(), 300_000);

describe("the suite", () => {
  describeServedClasses({
    gateway: () => new URL(world.gateway.url).host,
    log: () => world.kube.run("logs", "--selector=oaas.io/function=Probe.code", "--tail=-1"),
  });
});

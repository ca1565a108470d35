import { describe, expect, it } from "@jest/globals";
import type { Node } from "kubernetes-types/core/v1.js";

import type { Environment, EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";

import { plan } from "../plan.ts";
import { computeStatus } from "../status.ts";

const START_MS = Date.parse("2026-01-01T00:00:00Z");
const up: Node = { status: { conditions: [{ type: "Ready", status: "True" }] } };
const down: Node = { status: { conditions: [{ type: "Ready", status: "Unknown" }] } };

/** Reconciles an Environment every five minutes, as the reports of its nodes do. */
class World {
  nowMs = START_MS;
  writes = 0;
  environment: Environment;

  constructor(spec: EnvironmentSpec = {}) {
    this.environment = { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: {}, spec };
  }

  run(hours: number, nodes: readonly Node[]): Environment["status"] {
    for (let minute = 0; minute < hours * 60; minute += 5) {
      const { environment } = this;
      const observed = { environment, nodes, runtimes: 0, platform: [] };
      const now = new Date(this.nowMs);
      const decided = plan(observed, now, { operatorVersion: "1" });
      const { fields } = computeStatus(observed, decided, { kind: "applied" }, now);
      if (JSON.stringify(fields) !== JSON.stringify(environment.status)) this.writes += 1;
      this.environment = { ...environment, status: fields };
      this.nowMs += 300_000;
    }
    return this.environment.status;
  }
}

describe("the availability of an Environment", () => {
  it("is assumed for a day, and then the share of time in which its nodes were ready", () => {
    const world = new World();
    world.run(5, [up, down]);
    expect(world.run(19, [up, up])).toMatchObject({ availabilitySource: "Assumed" });
    const status = world.run(26.5, [up, up]);
    expect(status).toMatchObject({ availability: "0.9491", availabilitySource: "Observed" });
    expect(world.writes).toBe(51);
  });

  it("is never certain, and does not count nodes that join or are drained", () => {
    const world = new World();
    world.run(30, [up, { ...down, spec: { unschedulable: true } }]);
    const creationTimestamp = new Date(world.nowMs).toISOString();
    world.run(0.1, [up, { ...down, metadata: { creationTimestamp } }]);
    const status = world.run(1, [up, up]);
    expect(status?.uptime?.downSeconds).toBe(0);
    expect(Number(status?.availability)).toBeLessThan(1);
  });

  it("forgets an old outage, and does not extend one over a time without an operator", () => {
    const world = new World();
    world.run(1, [up, down]);
    world.nowMs += 100 * 3_600_000;
    expect(world.run(1, [up, up])?.uptime?.downSeconds).toBe(7_200);
    expect(world.run(24 * 90, [up, up])?.uptime?.downSeconds).toBeLessThan(1_200);
  });

  it("is the declared one if there is one", () => {
    const status = new World({ availability: "0.9" }).run(30, [up]);
    expect(status).toMatchObject({ availability: "0.9", availabilitySource: "Declared" });
  });
});

// The scenario of several sites on three clusters without kubelets (process-bed.ts). Where real
// clusters can run, the e2e suite `sites` has the faults, and this file only adds the sites.
import { afterAll, beforeAll, describe, it, jest } from "@jest/globals";

import { missingPrivilege } from "#hack/cluster/engines/local/privileges.ts";
import { DEADLINE_MS, NAMES } from "#test/e2e/support/sites/package.ts";
import { Scenario } from "#test/e2e/support/sites/scenario.ts";

import { ProcessBed } from "./process-bed.ts";

jest.setTimeout(3 * DEADLINE_MS);

const scenario = new Scenario(new ProcessBed("sites"));

beforeAll(async () => {
  await scenario.open();
  await scenario.deploy();
});

afterAll(() => scenario.close());

describe("a package at the hub", () => {
  it("gains two sites under writes, and keeps its data", () => scenario.addSites());

  if (missingPrivilege() !== undefined) {
    it.each(NAMES)("serves while %s is cut off, and Mst converges afterwards", (name) =>
      scenario.cutOff(name),
    );

    it.each(NAMES)("serves while %s has no power, and takes it back", (name) =>
      scenario.stop(name),
    );

    it("replaces the data pods of every site after an edit", () => scenario.rollDataPods());

    it("gets a new hub when the first is lost, and gives up its site", () => scenario.replaceHub());

    it("drains a site that is no longer listed", () => scenario.drain());
  }

  it("has one history, and every acknowledged send has arrived once", () =>
    scenario.checkHistory());
});

import { describe, expect, it } from "@jest/globals";

import type { Environment, EnvironmentSpec } from "#api/oaas/v1alpha1/index.ts";

import { rivalOf, type ObservedSite } from "../plan/site.ts";
import { render } from "../render.ts";
import { remoteStatus } from "./remote.ts";

const REMOTE = { kubeconfigSecretRef: { name: "k" } };
const REPORT = {
  name: "edge",
  isReady: true,
  message: "2 of 3 nodes are ready",
  nodes: 3,
  readyNodes: 2,
  observedAvailability: "0.995",
};
const WELL: ObservedSite = {
  uid: "u",
  problem: undefined,
  hasAnswered: true,
  operator: { version: "1.2.3", isSilent: false },
  report: REPORT,
  trustedBy: undefined,
};

function environment(name: string, spec: EnvironmentSpec, status = {}): Environment {
  return { apiVersion: "oaas.io/v1alpha1", kind: "Environment", metadata: { name }, spec, status };
}

function failed(reason: string, hasAnswered: boolean): ObservedSite {
  const problem = { reason, message: "why" };
  return { ...WELL, problem, hasAnswered, operator: undefined, report: undefined };
}

describe("an Environment of another cluster", () => {
  it.each<[string, ObservedSite]>([
    ["True Available, True Available, True Available", WELL],
    ["False Unreachable, False Unreachable, Unknown NoData", failed("Unreachable", false)],
    ["False ConfigError, Unknown ConfigError, Unknown NoData", failed("ConfigError", false)],
    ["False Forbidden, True Available, Unknown NoData", failed("Forbidden", true)],
    ["False NotFound, True Available, True Available", { ...WELL, report: undefined }],
    [
      "False Degraded, True Available, True Available",
      { ...WELL, report: { ...REPORT, isReady: false } },
    ],
    [
      "False OperatorMissing, True Available, False OperatorMissing",
      { ...WELL, operator: { version: "1", isSilent: true } },
    ],
    [
      "False Revoked, Unknown Revoked, Unknown NoData, False Pending",
      { ...failed("Revoked", false), trustedBy: ["other"] },
    ],
    [
      "False Revoked, Unknown Revoked, Unknown NoData, True Revoked",
      { ...failed("Revoked", false), trustedBy: [] },
    ],
  ])("has Ready, Reachable, OperatorReady and Revoked: %s", (want, site) => {
    const { conditions } = remoteStatus(environment("edge", REMOTE), site);
    expect(conditions.map(({ status, reason }) => `${status} ${reason}`).join(", ")).toBe(want);
  });

  it("keeps its cluster and availability through an outage, but not its nodes", () => {
    const before = remoteStatus(environment("edge", REMOTE), WELL).fields;
    const kept = { site: { uid: "u" }, availability: "0.995", availabilitySource: "Observed" };
    expect(before).toMatchObject({ ...kept, nodes: 3, readyNodes: 2 });
    const { fields } = remoteStatus(
      environment("edge", REMOTE, before),
      failed("Unreachable", false),
    );
    expect(fields).toEqual({ ...kept, defaultTemplate: "Cloud" });
  });
});

describe("a peerAddress", () => {
  const first = environment("a", { peerAddress: "one:8444" });
  const verdictOf = (own: Environment): unknown => {
    const rival = rivalOf(own, [own, first]);
    return render({ environment: own, rival, nodes: [], runtimes: 0, platform: [] });
  };

  it("may be repeated in one cluster, and differ between clusters", () => {
    expect(verdictOf(environment("b", first.spec))).toEqual([]);
    const far = environment("b", { ...REMOTE, peerAddress: "two:8444" }, { site: { uid: "u" } });
    expect(verdictOf(far)).toEqual([]);
  });

  it.each([
    ["two:8444", "Environment a names one:8444"],
    ["one:70000", "at most 65535"],
  ])("%s is refused", (peerAddress, message) => {
    expect(verdictOf(environment("b", { peerAddress }))).toMatchObject({
      refused: { path: "spec.peerAddress", message: expect.stringContaining(message) },
    });
  });
});

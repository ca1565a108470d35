import { expect, it } from "@jest/globals";

import type { ConditionDraft } from "#api/meta/index.ts";
import { PROBE_OUTCOMES, type ProbeOutcome } from "#api/workload/oaas/programs/relay-probe.ts";

import type { ObservedRelay } from "../plan/site.ts";
import { withRelay } from "./relay.ts";

const READY: ConditionDraft = { type: "Ready", status: "True", reason: "Available", message: "up" };

function probed(...outcomes: readonly ProbeOutcome[]): ObservedRelay {
  const probes = outcomes.map((outcome, at) => ({ from: `site-${at}`, outcome }));
  return { address: "relay.test:8444", probes, answersProbes: true };
}

it.each<[string, ObservedRelay, RegExp]>([
  ["True Available, True Available", probed("reached", "reached"), /from site-0, site-1$/],
  ["False Unreachable, False Unreachable", probed("reached", "silent"), /from site-1: .*internal/],
  ["False ConfigError, False ConfigError", probed("silent", "other-cluster"), /another cluster/],
  ["False Pending, Unknown Pending", probed(), /awaits a probe/],
  ["True Available, False ConfigError", { ...probed(), address: "" }, /peerAddress is missing/],
  ["True Available, Unknown NoData", { ...probed("closed"), answersProbes: false }, /release/],
])("has Ready and RelayReachable %s", (want, relay, message) => {
  const found = withRelay([READY], relay, { isRemote: true });
  expect(found.map(({ status, reason }) => `${status} ${reason}`).join(", ")).toBe(want);
  expect(found[1]?.message).toMatch(message);
});

it.each(PROBE_OUTCOMES.filter((one) => one !== "reached"))(
  "names the field after %s",
  (outcome) => {
    expect(withRelay([READY], probed(outcome), { isRemote: false })[0]).toMatchObject({
      status: "False",
      message: expect.stringContaining("spec.peerAddress relay.test:8444 fails from site-0"),
    });
  },
);

it("keeps the hub Ready while no site reports, and keeps an earlier cause", () => {
  expect(withRelay([READY], probed(), { isRemote: false })[0]).toEqual(READY);
  const forbidden: ConditionDraft = { ...READY, status: "False", reason: "Forbidden" };
  expect(withRelay([forbidden], probed("silent"), { isRemote: true })[0]).toEqual(forbidden);
});

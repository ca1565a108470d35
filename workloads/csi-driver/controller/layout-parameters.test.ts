import { expect, it } from "@jest/globals";

import type { OstTarget, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";

import { missingGrowth, missingRoom, roomFor } from "./capacity.ts";
import { layoutPolicyOf } from "./layout-parameters.ts";
import { parsePolicy } from "./parameters.ts";

const GIB = 2 ** 30;
const ready = {
  type: "Ready",
  status: "True",
  reason: "",
  message: "",
  lastTransitionTime: "",
} as const;

/** Four hosts with 10Gi each. */
const targets = ["a", "b", "c", "d"].map((name): OstTarget => ({
  apiVersion: "rawstor.io/v1alpha1",
  kind: "OstTarget",
  metadata: { name },
  spec: { nodeName: name },
  status: {
    capacity: { totalBytes: 10 * GIB, usedBytes: 0, availableBytes: 10 * GIB },
    conditions: [ready],
  },
}));

it("the parameters become the policy of the volume", () => {
  const policy = layoutPolicyOf(parsePolicy({ chunkSize: "4Mi", targets: "6" }));
  expect(policy).toEqual({ chunkSize: "4Mi", distribution: { targets: 6 } });
});

it.each([
  [{ chunkSize: "3Mi" }, /parameters.chunkSize: "3Mi" .* power of two/],
  [{ chunkSize: "4Mi", targets: "33" }, /parameters.targets: "33" .* 0 to 32/],
  [{ chunkSize: "4Mi", targets: "-1" }, /parameters.targets/],
  [{ targets: "2" }, /parameters.targets: .* set chunkSize/],
])("%j is refused", (parameters, message) => {
  expect(() => parsePolicy(parameters)).toThrow(message);
});

it("a class with chunks has room for a volume that is larger than any disk", () => {
  expect(roomFor({}, targets).largestBytes).toBe(10 * GIB);
  expect(roomFor({ chunkSize: "4Mi" }, targets).largestBytes).toBe(20 * GIB);
  expect(missingRoom({ chunkSize: "4Mi" }, 20 * GIB, targets)).toBeUndefined();
  expect(missingRoom({ chunkSize: "4Mi", targets: 4 }, 24 * GIB, targets)).toMatch(
    /^4 stripes of 6Gi wanted, each on 2 hosts, .* 4 of these 8 copies; .* fits has 20Gi$/,
  );
});

it("growth counts every stripe that a target holds", () => {
  const maps = ["b", "c"].map((other, index): RawstorMapSpec => ({
    sizeBytes: GIB,
    stripe: { volumeId: "v", index, count: 2, chunkBytes: 2 ** 20 },
    epoch: 1,
    policy: { copies: 2, minCopies: 1, failureDomain: "Host" },
    copies: ["a", other].map((target) => ({ target, address: "t:1", state: "Current" })),
  }));
  expect(missingGrowth(maps, 12 * GIB, targets)).toBeUndefined();
  expect(missingGrowth(maps, 14 * GIB, targets)).toBe("a needs 12Gi more and has 10Gi");
});

import { expect, it } from "@jest/globals";

import { mergeResources, resourceProblems } from "./resources.ts";

const DEFAULTS = { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } };

it.each([
  { name: "keeps the defaults if nothing is given", given: [], want: DEFAULTS },
  {
    name: "adds a CPU limit to the defaults, as a canonical quantity",
    given: [{ limits: { cpu: "0.5" } }],
    want: { ...DEFAULTS, limits: { cpu: "500m", memory: "512Mi" } },
  },
  {
    name: "lowers a default request to the given limit",
    given: [{ limits: { memory: "100Mi" } }],
    want: { requests: { cpu: "50m", memory: "100Mi" }, limits: { memory: "100Mi" } },
  },
  {
    name: "raises a default limit to the given request",
    given: [{ requests: { memory: "1Gi" } }],
    want: { requests: { cpu: "50m", memory: "1Gi" }, limits: { memory: "1Gi" } },
  },
  {
    name: "takes the largest of several values, and no limit below a request",
    given: [
      { limits: { cpu: "900m", memory: "1Gi" } },
      { requests: { cpu: 2 }, limits: { memory: "600Mi" } },
    ],
    want: { requests: { cpu: "2", memory: "128Mi" }, limits: { cpu: "2", memory: "1Gi" } },
  },
])("mergeResources $name", ({ given, want }) => {
  expect(mergeResources(given, DEFAULTS)).toEqual(want);
});

it("names a request that exceeds its limit", () => {
  const resources = { requests: { cpu: 1, memory: "1Gi" }, limits: { cpu: "1000m", memory: "1G" } };
  expect(resourceProblems(resources, "spec.x")).toEqual([
    {
      reason: "Invalid",
      path: "spec.x.requests.memory",
      message: "1Gi is more than the limit of 1G; lower it, or raise the limit",
    },
  ]);
});

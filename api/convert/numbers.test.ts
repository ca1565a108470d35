import { describe, expect, it } from "@jest/globals";

import { convert } from "./index.ts";
import { withoutExponent } from "./numbers.ts";

it.each([
  ["9.9E-01", "0.99"],
  ["9.990000E-1", "0.999"],
  ["1.0E-4", "0.0001"],
  ["1.0E3", "1000"],
  ["1.25e+1", "12.5"],
  ["-1E0", "-1"],
  ["0.0E0", "0"],
  ["9.007199254740993E15", "9007199254740993"],
  ["1E999999999", "1E999999999"],
  ["1.50", "1.50"],
  ["1E", "1E"],
])("%s is %s without exponent", (text, want) => {
  expect(withoutExponent(text)).toBe(want);
});

describe("a deployment as Java writes it", () => {
  const converted = (fields: string) =>
    convert(`{"name": "p", "classes": [{"name": "A"}], "deployments": [{"_key": "A", ${fields}}]}`);
  const members = '"members": [{"id": 1.0, "env": "e", "maxShards": -1.0}]';

  it("has doubles where whole numbers and ratios are meant", () => {
    const goals = '"requirements": {"availability": 9.9E-01, "throughput": 1.0E3}';
    expect(converted(`${members}, ${goals}`).objects[0]?.spec).toMatchObject({
      deployments: [
        {
          members: [{ id: 1, maxShards: -1 }],
          requirements: { availability: "0.99", throughputRps: 1000 },
        },
      ],
    });
  });

  it.each(["1.5", "1.25E1", "1.0E-1", "1.0000000000000001"])("is not rounded from %s", (count) => {
    expect(converted(`"partitionCount": ${count}`).refusals).toMatchObject([
      { message: expect.stringContaining("not a whole number") },
    ]);
  });

  it.each([
    [1, false],
    [2, true],
  ])("with the owner %i and one member keeps its assignments: %s", (owner, isKept) => {
    const { objects, warnings } = converted(`${members}, "assignments": [{"owners": [${owner}]}]`);
    expect(JSON.stringify(objects).includes("assignments")).toBe(isKept);
    expect(warnings.some(({ path }) => path.endsWith("assignments"))).toBe(!isKept);
  });
});

import { describe, expect, it } from "@jest/globals";

import { explainField } from "./explain.ts";

const served = ["classes[].functions[].name", "classes[].name", "labels.*", "replicas", "state"];
const unserved = ["classes[].references", "weight"];

describe("why a field is refused", () => {
  it.each([
    ["spec.weight", "not supported yet"],
    ["spec.classes[3].references[0].name", "not supported yet"],
    ["spec.replcias", "unknown field; did you mean replicas?"],
    ["spec.Replicas", "unknown field; did you mean replicas?"],
    ["spec.classes[1].functons", "unknown field; did you mean functions?"],
    ["spec.classes[1].reference", "unknown field; did you mean references?"],
    ["spec.colour", "unknown field"],
  ])("%s: %s", (path, want) => {
    expect(explainField(path, { served, unserved })).toBe(want);
  });

  it("says less for a kind whose other fields are not told", () => {
    expect(explainField("spec.colour", { served })).toBe("not supported yet");
    expect(explainField("spec.replica", { served })).toMatch(/did you mean replicas/);
  });
});

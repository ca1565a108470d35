import { describe, expect, it } from "@jest/globals";

import { LOCK_NAMES_MAX, lockNames, withLockName } from "./lock-names.ts";

describe("names of locks", () => {
  it("go along in the trace context, beside what others keep there", () => {
    const first = withLockName({ traceparent: "t", tracestate: "oaas=d3,other=x" }, "one");
    expect(first).toEqual({ traceparent: "t", tracestate: "oaas-turns=one,oaas=d3,other=x" });
    const second = withLockName(first, "two");
    expect(second["tracestate"]).toBe("oaas-turns=two.one,oaas=d3,other=x");
    expect(lockNames(second)).toEqual(["two", "one"]);
    const moved = { tracestate: "other=y, oaas-turns=one ,oaas=d3" };
    expect(withLockName(moved, "two")["tracestate"]).toBe("oaas-turns=two.one,other=y,oaas=d3");
  });

  it("are the newest ones if there are too many for a value", () => {
    let headers: Readonly<Record<string, string>> = {};
    const made = Array.from({ length: LOCK_NAMES_MAX + 3 }, (_, at) => `${at}`.padStart(16, "n"));
    for (const name of made) headers = withLockName(headers, name);
    expect(lockNames(headers)).toEqual(made.slice(3).toReversed());
    expect(headers["tracestate"]?.length).toBeLessThanOrEqual("oaas-turns=".length + 256);
  });

  it.each([{}, { tracestate: "" }, { tracestate: "oaas=d3" }, { tracestate: "x-oaas-turns=a" }])(
    "are none in %j",
    (headers) => expect(lockNames(headers)).toEqual([]),
  );
});

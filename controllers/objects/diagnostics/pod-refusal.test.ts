import { describe, expect, it } from "@jest/globals";
import type { Event } from "kubernetes-types/events/v1.js";

import { lastRefusal } from "./pod-refusal.ts";

const SET = "StatefulSet grid failed error: ";
const LIMIT = 'pods "grid-1" is forbidden: maximum memory usage per Container is 64Mi';

function event(reason: string, first: string, last: string, note = ""): Event {
  const at = (time: string): string => `2030-01-01T00:${time}Z`;
  return {
    reason,
    note,
    eventTime: null as never,
    deprecatedFirstTimestamp: at(first),
    deprecatedLastTimestamp: at(last),
  };
}

describe("why a StatefulSet lacks pods", () => {
  it("is what the API server said last, without who asked it", () => {
    const told = [
      event(
        "FailedCreate",
        "01:00",
        "02:00",
        "create Pod grid-0 in StatefulSet grid failed error: a",
      ),
      event("FailedCreate", "03:00", "04:00", `create Pod grid-1 in ${SET}${LIMIT}`),
    ];
    const sinceMs = Date.parse("2030-01-01T00:03:00Z");
    expect(lastRefusal(told)).toEqual({ message: LIMIT, sinceMs });
  });

  it("is not known from Events that are older than the last pod that was made", () => {
    const failed = event("FailedCreate", "01:00", "04:00", "a");
    expect(lastRefusal([failed, event("SuccessfulCreate", "05:00", "05:00")])).toBeUndefined();
    const since = lastRefusal([failed, event("SuccessfulCreate", "03:00", "03:00")])?.sinceMs;
    expect(since).toBe(Date.parse("2030-01-01T00:03:00Z"));
    expect(lastRefusal([])).toBeUndefined();
  });
});

import { expect, it } from "@jest/globals";

import { GrpcCode } from "#workloads/core/net/rest/index.ts";

import { unknownOutcome } from "./write-outcome.ts";

it.each([
  ["LINK_LOST", "the link broke"],
  ["OUTCOME_UNKNOWN", "the link broke: it may have been carried out"],
] as const)(
  "says once that a write which ended as %s may have been carried out",
  (reason, text) => {
    expect(unknownOutcome({ code: GrpcCode.unknown, reason, message: text }).message).toBe(
      "the link broke: it may have been carried out; " +
        "with Idempotency-Key it can be sent again safely",
    );
  },
);

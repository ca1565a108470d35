import { expect, it } from "@jest/globals";

import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";

import { resultTtlMsOf } from "./result-ttl.ts";

const HOUR = 3_600;
const DAY = 24 * HOUR;

it.each([
  { durable: false, given: 0, by: "", want: HOUR },
  { durable: false, given: 1, by: "", want: 1 },
  { durable: true, given: 1, by: "", want: HOUR },
  { durable: true, given: DAY, by: "nobody", want: DAY },
  { durable: false, given: 1, by: "durable", want: 3 * DAY },
  { durable: true, given: 0, by: "durable", want: 3 * DAY },
  { durable: true, given: 30 * DAY, by: "durable", want: 30 * DAY },
  { durable: true, given: 0, by: "send", want: 8 * DAY },
  { durable: false, given: 0, by: "send", want: HOUR },
  { durable: false, given: 0, by: "outside", want: 8 * DAY },
])("durable: $durable, configured for $given s, retried by $by: kept for $want s", (row) => {
  const fn = { durable: row.durable, resultTtlSeconds: row.given, workflow: false };
  expect(resultTtlMsOf(fn, { [RETRIED_BY_HEADER]: row.by })).toBe(row.want * 1000);
});

it("the result of a workflow is kept for eight days", () => {
  const fn = { durable: true, resultTtlSeconds: 0, workflow: true };
  expect(resultTtlMsOf(fn, {})).toBe(8 * DAY * 1000);
});

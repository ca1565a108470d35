import { expect, it } from "@jest/globals";

import { parseRunsReport } from "#api/workload/oaas/programs/gateway-runs.ts";

import { reportRuns } from "./runs-report.ts";

const COUNTS = { namespace: "shop", cls: "shop.Cart", fn: "tax", revision: "", runs: 2, failed: 1 };

it("reports no object, line or error code", () => {
  const crash = { object: "anna", cause: "blocked", line: "cart.ts:7" };
  const report = reportRuns({ recent: () => [{ ...COUNTS, code: "CALL_CRASHED", crash }] });
  expect(parseRunsReport(report)?.versions).toEqual([{ ...COUNTS, crashCause: "blocked" }]);
});

it.each([null, {}, { startedAtMs: 1, versions: [COUNTS] }])("%j is no report", (value) => {
  expect(parseRunsReport(value)).toBeUndefined();
});

import { expect, it } from "@jest/globals";

import { parseSelector, selectorAdviceOf, selects } from "./target-selector.ts";

const LABELS = { disk: "ssd", "example.com/tier": "a", blank: "" };

it.each([
  ["disk=ssd", true],
  [" disk == ssd , example.com/tier in ( a, b )", true],
  ["disk=ssd,example.com/tier notin (a,b)", false],
  ["disk!=ssd", false],
  ["use!=s3", true],
  ["blank=", true],
  ["disk=", false],
  ["disk", true],
  ["!disk", false],
  ["constructor", false],
])("%p selects: %p", (text, want) => {
  const parsed = parseSelector(text);
  expect(parsed.kind === "ok" ? selects(parsed.selector, LABELS) : parsed).toBe(want);
});

it.each([
  ["disk: ssd", '"disk: ssd" is not a term'],
  ["disk=ssd,", '"" is not a term'],
  ["disk=ssd tier=a", "join terms with commas"],
  ["disk in ()", "is not a term"],
  ["disk in (a", "is not a term"],
  [`disk=${"a".repeat(64)}`, "is not a term"],
  [Array.from({ length: 17 }, (_, at) => `k${at}`).join(), "at most 16 terms"],
  [`k in (${Array.from({ length: 33 }, (_, at) => at).join()})`, "at most 32 values"],
])("%p is refused", (text, message) => {
  expect(parseSelector(text)).toEqual({
    kind: "invalid",
    message: expect.stringContaining(message),
  });
});

it("the advice shows the selector, and is given only if it leaves a target out", () => {
  const matchExpressions = [
    { key: "use", operator: "NotIn", values: ["s3", "logs"] },
    { key: "old", operator: "DoesNotExist" },
  ] as const;
  const selector = { matchLabels: { disk: "ssd" }, matchExpressions };
  expect(selectorAdviceOf(selector, [{ labels: LABELS }])).toEqual([]);
  expect(selectorAdviceOf(selector, [{ labels: LABELS }, {}])).toEqual([
    expect.stringContaining('"disk=ssd,use notin (s3,logs),!old" matches 1 of 2 OstTargets'),
  ]);
});

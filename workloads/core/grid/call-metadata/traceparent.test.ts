import { expect, it } from "@jest/globals";

import { eventTrace } from "../events/trace.ts";
import { parseTraceParent, renderTraceParent } from "./traceparent.ts";

const [TRACE, SPAN] = ["0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"];

it.each(["00", "01"])("reads and writes a traceparent with flags %s", (flags) => {
  const header = `00-${TRACE}-${SPAN}-${flags}`;
  const parsed = parseTraceParent(header);
  expect(parsed && renderTraceParent(parsed)).toBe(header);
});

it("reads the known fields of a later version", () => {
  expect(parseTraceParent(`01-${TRACE}-${SPAN}-01-more`)).toMatchObject({ spanId: SPAN });
});

it.each([
  undefined,
  "t",
  `ff-${TRACE}-${SPAN}-01`,
  `00-${"0".repeat(32)}-${SPAN}-01`,
  `00-${TRACE}-${"0".repeat(16)}-01`,
  `00-${TRACE}-${SPAN}-012`,
  `00-${TRACE}-${SPAN}-01-more`,
  eventTrace("an event without a known cause", 1, () => 7n).traceparent,
])("finds no span in %s", (header) => {
  expect(parseTraceParent(header)).toBeUndefined();
});

import { expect, it } from "@jest/globals";

import { parseCallQuery } from "./call-query.ts";

it.each([
  ["", { states: [], kinds: [], fnId: "", limit: 100, cursor: "" }],
  ["state=&kind=&limit=0", { states: [], kinds: [], limit: 100 }],
  ["state=dead%2Cfailing,dead&kind=send", { states: ["dead", "failing"], kinds: ["send"] }],
  ["function=pay&limit=5000&cursor=abc", { fnId: "pay", limit: 1000, cursor: "abc" }],
])("parses ?%s", (query, value) => {
  expect(parseCallQuery(query)).toMatchObject({ kind: "ok", value });
});

it.each([
  ["state=failed", "INVALID_REQUEST", '"state" has "failed": choose from running, waiting,'],
  ["kind=send,", "INVALID_REQUEST", '"kind" has ""'],
  ["limit=-1", "INVALID_LIMIT", "-1"],
  ["function=%zz", "INVALID_URL", "percent-encoding"],
])("refuses ?%s", (query, code, text) => {
  const fault = { status: 400, code, message: expect.stringContaining(text) };
  expect(parseCallQuery(query)).toEqual({ kind: "fault", fault });
});

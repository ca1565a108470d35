import { expect, it } from "@jest/globals";

import { encodeCodeReport, parseCodeReport } from "./code.ts";

it("a report carries the options of durable methods and the runner's call format", () => {
  const durable = { stateless: false, readonly: false, durable: true };
  const methods = [
    { ...durable, name: "pay", hold: true, attempts: 5, timeoutMs: 60 },
    { ...durable, name: "poll", hold: false },
    { ...durable, name: "ship" },
  ];
  const report = { methods, hasTables: true, migrations: 3, callFormat: 2 };
  const text = "methods pay:dha5:60:tm3f2 poll:di ship:d";
  expect(encodeCodeReport(report)).toBe(text);
  expect(parseCodeReport(text)).toEqual(report);
});

it("a report carries workflows, HTTP methods and access", () => {
  const plain = { stateless: false, readonly: false };
  const methods = [
    { ...plain, name: "book", durable: true, workflow: true, access: "Internal" },
    { ...plain, name: "hook", http: ["POST", "DELETE"] },
    { ...plain, name: "paid", access: "Private" },
  ] as const;
  const text = "methods book:dwn hook:v36 paid:p";
  expect(encodeCodeReport({ methods })).toBe(text);
  expect(parseCodeReport(text)).toMatchObject({ methods });
});

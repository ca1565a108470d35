import { expect, it } from "@jest/globals";

import { shownLine } from "./output.ts";

it.each([
  ["plain text", "plain text"],
  ['{"a":1}', '{"a":1}'],
  ["{no json", "{no json"],
  ['{"level":"info","time":"t","service":"class","message":"hi","object":"a"}', "hi object=a"],
  ['{"level":"warn","message":"hi"}', "warn: hi"],
])("%s is shown as %s", (line, want) => {
  expect(shownLine(line, "/shop")).toBe(want);
});

it("shows an error with the frames of the project, and no others", () => {
  const stack = [
    "Error: broken",
    "    at Cart.add (/shop/cart.ts:6:28)",
    "    at run (file:///shop/node_modules/oaas/dist/main.js:7:1)",
    "    at node:internal/process:1:1",
  ].join("\n");
  const line = JSON.stringify({ level: "error", message: "function failed", error: { stack } });
  expect(shownLine(line, "/shop")).toBe(
    "error: function failed\n  Error: broken\n  at Cart.add (cart.ts:6:28)",
  );
});

it("shows the causes of an error", () => {
  const cause = { stack: "Error: refused\n    at post (/shop/mail.ts:2:3)", cause: "port 25" };
  const error = { stack: "Error: no mail", cause };
  const line = JSON.stringify({ level: "error", message: "failed", error });
  expect(shownLine(line, "/shop").split("\n  ").slice(1)).toEqual([
    "Error: no mail",
    "caused by Error: refused",
    "at post (mail.ts:2:3)",
    "caused by port 25",
  ]);
});

it.each([
  ["plain text", "a\u001b[2J\u202e", "a\\u001b[2J\\u202e"],
  ["a message", { message: "a\u001b[2J\nb" }, "a\\u001b[2J\n  b"],
  ["a field", { message: "a", "b\nc": "\u202e" }, "a b\\nc=\\u202e"],
  ["a stack", { message: "a", error: { stack: "red \u001b[31m" } }, "a\n  red \\u001b[31m"],
  ["a thrown text", { message: "a", error: "b\nc\u009b" }, "a\n  b\n  c\\u009b"],
])("%s neither controls the terminal nor begins a line", (_what, given, want) => {
  const line =
    typeof given === "string" ? given : JSON.stringify(Object.assign({ level: "info" }, given));
  expect(shownLine(line, "/shop")).toBe(want);
});

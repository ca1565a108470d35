import { expect, it } from "@jest/globals";

import type { CallDetail } from "#api/workload/oaas/calls/call-inspection.ts";

import { renderCall, renderCalls } from "./call-text.ts";

const at = (seconds: number): string => new Date(seconds * 1000).toISOString();
const CALL: CallDetail = {
  id: "one",
  kind: "durable",
  state: "failing",
  partition: 0,
  object: "anna",
  function: "pay",
  attempts: 3,
  due_at: at(300),
  last_error: { code: "SYSTEM_ERROR", message: "down\n  at pay" },
  argument: { text: '{"cents', bytes: 9000, truncated: true },
  steps: [{ name: "charge", result: { text: "7", bytes: 1, truncated: false } }, { name: "mail" }],
};

it("lists a call per line, with the code of an error whose message is hidden", () => {
  const hidden = { ...CALL, id: "second", due_at: at(-90), last_error: { code: "TIMEOUT" } };
  expect(renderCalls([CALL, hidden], 0).split("\n")).toEqual([
    "OBJECT  KIND     FUNCTION  STATE    ATTEMPTS  NEXT     LAST ERROR  ID",
    "anna    durable  pay       failing  3         in 5m    down        one",
    "anna    durable  pay       failing  3         90s ago  TIMEOUT     second",
  ]);
});

it("marks a parked call", () => {
  const parked = { ...CALL, last_error: { code: "CODE_CHANGED", message: "pay has returned" } };
  expect(renderCalls([parked], 0)).toContain("failing (parked)");
});

it("shows the fields that a call has", () => {
  expect(renderCall(CALL, 0).split("\n")).toEqual([
    "Id:         one",
    "Kind:       durable",
    "Object:     anna",
    "Partition:  0",
    "Function:   pay",
    'Argument:   {"cents… (9000 bytes in all)',
    "State:      failing",
    "Attempts:   3",
    `Next:       ${at(300)} (in 5m)`,
    "Steps:      charge  7",
    "            mail    (not shown)",
    "Error:      SYSTEM_ERROR: down",
    "              at pay",
  ]);
});

it.each([
  ["durable", "failing", "hidden"],
  ["durable", "dead", "not recorded, or hidden"],
  ["trigger", "failing", "not recorded, or hidden"],
] as const)("explains the absent argument of a %s call that is %s", (kind, state, want) => {
  const { argument: _, ...call } = CALL;
  expect(renderCall({ ...call, kind, state }, 0)).toContain(
    `Argument:   (${want} from this caller`,
  );
});

it("lets no stored text control the terminal or begin a line", () => {
  const text = "\u001b[2J\u009b\rx\nforged";
  const value = { text, bytes: 1, truncated: false };
  const call: CallDetail = {
    ...CALL,
    object: text,
    function: text,
    name: text,
    target: { class: text, object: text },
    last_error: { code: text, message: text },
    argument: value,
    steps: [{ name: text, result: value }],
  };
  const lines = `${renderCalls([call], 0)}\n${renderCall(call, 0)}`.split("\n");
  expect(lines.filter((line) => /\p{Cc}|^forged/u.test(line))).toEqual([]);
});

it("keeps ids and names on the line of their label", () => {
  const text = "a\nb";
  const target = { class: "shop.Cart", object: text };
  const shown = renderCall({ ...CALL, id: text, object: text, name: text, target }, 0);
  expect(shown.split("a\\nb\n")).toHaveLength(5);
});

import { expect, test } from "@jest/globals";

import { batchedWrite, createLogger } from "./index.ts";

function written(format: "json" | "plain") {
  const lines: string[] = [];
  const write = (line: string): void => void lines.push(line);
  return { lines, log: createLogger({ service: "ost", level: "info", format, write }) };
}

test("no key stands in a line twice, and the event keeps its name", () => {
  const { lines, log } = written("json");
  const own = log.child({ object: "a", member: "m" });
  own.error("damaged block", { message: "block 7 of object a", member: "n" });
  const line = lines[0] ?? "";
  for (const key of ["message", "member", "object"]) {
    expect(line.split(`"${key}":`)).toHaveLength(2);
  }
  expect(JSON.parse(line)).toMatchObject({
    message: "damaged block",
    "field.message": "block 7 of object a",
    member: "n",
    object: "a",
  });
});

test("plain lines tell the same", () => {
  const { lines, log } = written("plain");
  log.warn("damaged block", { message: "block 7" });
  expect(lines[0]).toContain("WARN ost damaged block field.message=block 7\n");
});

test("a line break in a field does not begin another plain line", () => {
  const { lines, log } = written("plain");
  log.warn("refused", { object: "a\nERROR b" });
  expect(lines[0]).toContain('refused object="a\\nERROR b"\n');
});

test("a plain line has no character that a terminal obeys", () => {
  const { lines, log } = written("plain");
  log.warn("a\nb", { object: "\u202e", error: "\u009b2J" });
  expect(lines[0]).toContain('a\\nb object=\\u202e error="\\u009b2J"\n');
});

test("batchedWrite joins the lines of one turn, in order", async () => {
  const writes: string[] = [];
  const write = batchedWrite((text) => void writes.push(text));
  for (const turn of [["a\n", "b\n"], ["c\n"]]) {
    for (const line of turn) write(line);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(writes).toEqual(["a\nb\n", "c\n"]);
});

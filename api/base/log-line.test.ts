import { expect, test } from "@jest/globals";

import { errorReasons, lineFields } from "./log-line.ts";

test("every key is there once, and nothing is lost to what a line has of its own", () => {
  const fields = lineFields({ member: "a", id: 1 }, { id: 2, message: "damaged", time: 3 });
  expect(fields).toEqual({ member: "a", id: 2, "field.message": "damaged", "field.time": 3 });
});

test("an error tells its causes, none of them twice", () => {
  const root = new Error("EIO");
  const read = new Error("read failed: EIO", { cause: root });
  expect(errorReasons(new Error("object a1", { cause: read }))).toBe("object a1: read failed: EIO");
  expect(errorReasons("text")).toBe("text");
  const loop = new Error("loop");
  loop.cause = loop;
  expect(errorReasons(loop)).toBe("loop");
});

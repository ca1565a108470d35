import { expect, test } from "@jest/globals";

import { parseLdd } from "../base-layer.ts";
import { insideOf } from "./foreign-system.ts";

const ROOT = "/cache/root-1";

test("libraries get the paths that programs of the system see", () => {
  const output = [
    "\t (0x0000000000400000)",
    `\tlibc.so.6 => ${ROOT}/lib/aarch64-linux-gnu/libc.so.6 (0x0000005502bd0000)`,
    `\t/lib/ld-linux-aarch64.so.1 => ${ROOT}/lib/aarch64-linux-gnu/ld-linux-aarch64.so.1 (0x01)`,
  ].join("\n");
  expect(parseLdd(insideOf(ROOT, output))).toEqual([
    "/lib/aarch64-linux-gnu/libc.so.6",
    "/lib/ld-linux-aarch64.so.1",
  ]);
});

test("a library that only this machine has is missing", () => {
  const output = "\tlibstdc++.so.6 => /lib/x86_64-linux-gnu/libstdc++.so.6 (0x00007f0000000000)";
  expect(() => parseLdd(insideOf(ROOT, output))).toThrow("missing: libstdc++.so.6 => not found");
});

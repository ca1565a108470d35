import { expect, it } from "@jest/globals";
import { parse } from "yaml";

import { kubectlYaml } from "./kubectl-yaml.ts";

it.each(["no", "1:30", "0o7", "-0O7", "0X1F", "0_x1", "0B1", "1e3", "1e_3"])(
  "quotes %p",
  (text) => {
    expect(kubectlYaml({ [text]: text })).toBe(`"${text}": "${text}"\n`);
  },
);

it.each(["007f", "0085", "2028", "feff", "ffff"])("escapes U+%s", (hex) => {
  const value = `a line\\${String.fromCharCode(parseInt(hex, 16))}\n`.repeat(10);
  const text = kubectlYaml({ value });
  expect(text).toMatch(/^[\n -~]+$/);
  expect(parse(text)).toEqual({ value });
});

it("leaves numbers and ordinary texts plain", () => {
  expect(kubectlYaml({ a: 7, b: "512Mi", c: "1.2.3" })).toBe("a: 7\nb: 512Mi\nc: 1.2.3\n");
});

it("writes no block that begins with a tab", () => {
  expect(kubectlYaml({ a: "\tb\nc" })).toBe('a: "\\tb\\nc"\n');
});

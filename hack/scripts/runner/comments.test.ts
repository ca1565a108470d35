import { expect, it } from "@jest/globals";

import { withoutComments } from "./comments.ts";

const bare = (file: string, text: string): string =>
  withoutComments(file, Buffer.from(text)).toString();

it.each([
  ["a.ts", "// Header.\n\nf(); // Why.\n  /**\n   * It's `so`.\n   */\n  g();\n", "f();\n  g();\n"],
  ["a.ts", "const x = (a + b) / 2; // c / d\n", "const x = (a + b) / 2;\n"],
  ["a.ts", "f(/[\"'`/]/); // Why.\n", "f(/[\"'`/]/);\n"],
  ["a.ts", "`${f({\n  // Why.\n  a: `${b}`,\n})}`; // c\n", "`${f({\n  a: `${b}`,\n})}`;\n"],
  ["a.yaml", "# Header.\na:\n  # Why.\n  b: 1 # c\nd: |\n  e\n# f\n", "a:\n  b: 1\nd: |\n  e\n"],
  ["a/Dockerfile", "# Header.\nFROM base\n", "FROM base\n"],
])("%s: %j differs from %j only in comments", (file, one, other) => {
  expect(bare(file, one)).toBe(bare(file, other));
});

// Each text is compared with a copy that has 2 in place of 1.
it.each([
  ["a.ts", 'f("http://a/1");'],
  ["a.ts", "f('\\' /* 1 */');"],
  ["a.ts", "const source = `\n  // 1\n`;"],
  ["a.ts", "`${f(`}`)} // 1`;"],
  ["a.ts", "f(/[//]1/);"],
  ["a.ts", "return / [/*]1*/;"],
  ["a.ts", 'a / b + "/" + "//1";'],
  ["a.ts", "// @ts-expect-error 1\nf();"],
  ["a.ts", "const unclosed = `a; // 1"],
  ["a.tsx", "<p>// 1</p>;"],
  ["a.yaml", "a: |\n  # 1\n"],
  ["a.yaml", 'a: "b # 1"\n'],
  ["a.yaml", "a: b#1\n"],
  ["a.md", "# 1\n"],
])("%s: all of %j counts", (file, text) => {
  expect(bare(file, text)).not.toBe(bare(file, text.replace("1", "2")));
});

it("keeps the line breaks of code and the indentation of YAML", () => {
  expect(bare("a.ts", "return /*\n*/ a;")).not.toBe(bare("a.ts", "return /* */ a;"));
  expect(bare("a.yaml", "a:\n  b: 1\n")).not.toBe(bare("a.yaml", "a:\nb: 1\n"));
});

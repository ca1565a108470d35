import { describe, expect, it } from "@jest/globals";

import { conditionProblem, readCondition } from "./condition.ts";

const call = {
  request: { function: "price", options: { unit: "piece" } },
  object: { id: "cart-1" },
};

describe("a condition", () => {
  it.each([
    ["request.options.unit == 'piece'", undefined],
    ["request.options['unit'] in ['piece', 'box'] && object.id != ''", undefined],
    ["object.id.startsWith('cart-')", undefined],
    ["has(request.options.currency)", "it is false"],
    ["request.function != 'price'", "it is false"],
    ["request.options.currency == 'EUR'", expect.stringContaining("currency")],
  ])("%s", (text, want) => {
    expect(conditionProblem(text)).toBeUndefined();
    expect(readCondition(text)(call)).toEqual(want);
  });

  it.each([
    ["object.id", "it is string, not true or false"],
    ["object.size > 3", expect.stringContaining("size")],
    ["caller == 'x'", expect.stringContaining("caller")],
    ["object.id ==", expect.stringContaining("EOF")],
    ["size(object.id) == 'x'", expect.stringContaining("int")],
  ])("is refused: %s", (text, want) => {
    expect(conditionProblem(text)).toEqual(want);
    expect(readCondition(text)(call)).toEqual(want);
  });
});

const TOO_COSTLY = expect.stringContaining("takes more than 1000000 steps");

function verdict(text: string, value: string, other = ""): string | undefined {
  expect(conditionProblem(text)).toBeUndefined();
  const request = { function: "price", options: { value, other } };
  return readCondition(text)({ request, object: { id: value } });
}

describe("matches()", () => {
  it.each([
    ["^([a-z0-9]+-?)+$", `${"a".repeat(1000)}_`, "it is false"],
    ["^([a-z0-9]+-?)+$", "a-b".repeat(300), undefined],
    ["^.{1,1000}$", "a".repeat(1000), undefined],
    ["^.{1,1000}$", "a".repeat(1001), "it is false"],
    ["^.*.{1,1000}!", "a".repeat(1000), TOO_COSTLY],
    ["(?m)^\\s{1,1000}!", "\n".repeat(1000), TOO_COSTLY],
    ["art", "cart-1", undefined],
    ["(?i)^CART-[[:digit:]]\\z", "cart-1", undefined],
    ["^\\pL{1,64}$", "Größe", undefined],
    ["^.$", "🚀", undefined],
    ["^([\\u4e00-\\u9fa5]+ ?)+$", `${"中".repeat(100)}_`, "it is false"],
    ["(", "", expect.stringContaining("Invalid regular expression")],
  ])("follows RE2: %s", (pattern, id, want) => {
    expect(verdict(`object.id.matches(r'${pattern}')`, id)).toEqual(want);
  });

  it.each([
    ["^(?!tmp-)[a-z-]+$", "cart-".repeat(50), undefined],
    ["^(?!tmp-)[a-z-]+$", "tmp-a", "it is false"],
    ["^(?=.*\\d)(?=.*[a-z]).{8,}$", "a1".repeat(100), undefined],
    ["(?<!x)(a|b)\\1", "cbb", undefined],
    ["^(?!-)([a-z0-9]+-?)+$", `${"a".repeat(100)}_`, TOO_COSTLY],
    ["^(?!-)(a|a)*$", `${"a".repeat(100)}_`, TOO_COSTLY],
    ["^a*(?<=(?=a*b)a*a*)", "a".repeat(60), TOO_COSTLY],
    ["(?=a*a*a*a*a*a*b)", "a".repeat(200), TOO_COSTLY],
  ])("runs a pattern of JavaScript if its worst case fits: %s", (pattern, id, want) => {
    expect(verdict(`object.id.matches(r'${pattern}')`, id)).toEqual(want);
  });

  it.each([
    `(${"ab".repeat(400)}){1000}`,
    `(${"ab".repeat(400)}\\Q(\\E){1000}`,
    `(${"ab".repeat(400)}[](]){1000}`,
    `(${"ab".repeat(400)})(?i){1000}`,
    `(?i)${"[b-\\x{1e900}]".repeat(50)}`,
    "\\pL{1000}",
    "a".repeat(20_000),
  ])("does not compile a huge pattern: %#", (pattern) => {
    expect(verdict("object.id.matches(request.options.other)", "", pattern)).toEqual(TOO_COSTLY);
  });
});

describe("the cost of a condition", () => {
  it.each([
    "object.id.split('-').map(p, p.upperAscii()).filter(p, p != 'B').join('+') == 'A+C'",
    "object.id.split('-').all(p, ['a', 'b', 'c'].exists_one(q, p.matches(q)))",
    "cel.bind(id, object.id, id + id == 'a-b-ca-b-c')",
    "duration('1h30m') > duration('90s') && timestamp(0).getHours('Europe/Berlin') == 1",
    "bytes('{\"a\": [1]}').json().a[0] == 1.0 && type(object.id) == string",
  ])("leaves the whole language available: %s", (text) => {
    expect(verdict(text, "a-b-c")).toBeUndefined();
  });

  const letters = "object.id.split('')";
  const doubled = Array.from({ length: 12 }).reduce<string>(
    (inner) => `cel.bind(a, [a, a, a, a, a, a, a, a], ${inner})`,
    "dyn(a) == dyn(a)",
  );
  it.each([
    [`${letters}.all(a, ${letters}.all(b, ${letters}.all(c, a == c)))`, 200],
    [`${letters}.all(a, ${letters}.all(b, a == b)) || true`, 1_000],
    [`${letters}.all(a, 1 / 0 == 1)`, 5_000],
    [`${letters}.join(object.id) != ''`, 5_000],
    [`${letters}.all(a, timestamp(0).getHours('Europe/Berlin') == 1)`, 200],
    ["duration(object.id) > duration('1s')", 500],
    ["object.id.lastIndexOf(object.id.substring(10000) + 'x') < 0", 20_000],
    ["object.id.matches('(1?){500}[bc]')", 5_000],
    [`cel.bind(a, object.id, ${doubled})`, 1],
  ])("is bounded: %s", (text, length) => {
    expect(verdict(text, "1".repeat(length))).toEqual(TOO_COSTLY);
  });

  it("is counted for each call, and not for options that it does not read", () => {
    const condition = readCondition("size(request.options.value) > 0");
    const calls = [2_000_000, 600_000, 600_000].map((length) => {
      const options = { value: "a".repeat(length), other: "b".repeat(2_000_000) };
      return condition({ ...call, request: { function: "price", options } });
    });
    expect(calls).toEqual([TOO_COSTLY, undefined, undefined]);
  });

  it("includes its type check", () => {
    const text = `size([1]${".map(a, {a: a})".repeat(20)}) > 0`;
    expect(conditionProblem(text)).toBe("its lists and maps are nested too deeply");
  });
});

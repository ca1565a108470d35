// Upper bounds on what a regular expression costs, from its text alone. Neither compiling nor
// matching can be interrupted, so both are charged to the budget in advance.

/** The structure of a pattern. An `atom` matches in at most one way. */
type Term =
  | { readonly kind: "atom"; readonly text: string }
  | { readonly kind: "repeat"; readonly body: Term; readonly min: number; readonly max: number }
  | { readonly kind: "group"; readonly opening: string; readonly branches: Term[][] };

type Group = Extract<Term, { kind: "group" }>;

/** Quantifiers, the openings of groups, and any other character. */
const COMMON_TOKENS = String.raw`(?:[*+?]|\{\d+(?:,\d*)?\})\??|\(\?<?[=!]|\(\??|.`;
/** RE2 has quoted text and named classes, and takes a leading "]" as a member of a class. */
const RE2_TOKENS = new RegExp(
  String.raw`\\Q.*?(?:\\E|$)|\\[pPx]\{\^?\w*\}|\\[pP]?.|\(\?[-imsU]*\)|` +
    String.raw`\[\^?\]?(?:\[:\^?[a-z]+:\]|\\.|[^\]\\])*(?:\]|\\?$)|${COMMON_TOKENS}`,
  "gs",
);
const JAVASCRIPT_TOKENS = new RegExp(
  String.raw`\\.|\[(?:\\.|[^\]\\])*(?:\]|\\?$)|${COMMON_TOKENS}`,
  "gs",
);

/** An empty quotation, or flags. A quantifier after one applies to the term before it. */
const NO_TERM = /^(?:\\Q\\E|\(\?[-imsU]*\))$/;

const QUANTIFIERS: Readonly<Record<string, readonly [number, number]>> = {
  "*": [0, Infinity],
  "+": [1, Infinity],
  "?": [0, 1],
};

/** Each copy of a class such as `\pL` holds a table of several hundred ranges. */
const UNICODE_CLASS_SIZE = 50;
/** Ignoring case visits every character of a range, which may end far beyond ASCII. */
const FOLDED_RANGE_SIZE = 4_000;
/** The largest count of a repetition that RE2 accepts. */
const RE2_COUNT_MAX = 1_000;
/** Instructions of RE2 for one step of a backtracking search, at most. */
const STATE_STEPS = 4;
const IGNORES_CASE = /\(\?[a-zA-Z]*i/;
const WIDE_RANGE = /-(?:\\x\{|\\u|[\u0800-\uffff])/g;

/** An upper bound on the work of compiling the pattern with RE2, in instructions. */
export function programSizeBound(source: string): number {
  const foldedRanges = IGNORES_CASE.test(source) ? (source.match(WIDE_RANGE)?.length ?? 0) : 0;
  return programSize(parse(source, RE2_TOKENS)) + foldedRanges * FOLDED_RANGE_SIZE;
}

/** Returns an upper bound on the steps of a backtracking search, by the length of the text. */
export function backtrackingSteps(source: string): (textLength: number) => number {
  return searchSteps(parse(source, JAVASCRIPT_TOKENS));
}

/**
 * Returns an upper bound on the steps of a search with RE2, by the length of the text. RE2 visits
 * no state that backtracking would not, which gives a far lower bound for `^.{1,1000}$`.
 */
export function linearSteps(source: string, size: number): (textLength: number) => number {
  const allStates = (length: number): number => size * (length + 1);
  // The bound for backtracking does not know flags and quoted text.
  if (/\(|\\Q/.test(source)) return allStates;
  const steps = searchSteps(parse(source, RE2_TOKENS));
  // RE2 also repeats a term that matches no character, so a short text saves no repetition.
  return (length) =>
    Math.min(allStates(length), size + STATE_STEPS * steps(Math.max(length, RE2_COUNT_MAX)));
}

function searchSteps(pattern: Group): (textLength: number) => number {
  const isAnchored = pattern.branches.every(([term]) => term?.kind === "atom" && term.text === "^");
  return (length) => search(pattern, length, false).steps * (isAnchored ? 1 : length + 1);
}

/** Accepts any text. The engines reject the invalid ones. */
function parse(source: string, tokens: RegExp): Group {
  const root: Group = { kind: "group", opening: "(", branches: [[]] };
  const open: Group[] = [];
  for (const [text] of source.matchAll(tokens)) {
    if (NO_TERM.test(text)) continue;
    const { branches } = open.at(-1) ?? root;
    const terms = branches.at(-1) ?? [];
    const [min, max] = repetitionsOf(text) ?? [];
    if (min !== undefined && max !== undefined) {
      const body = terms.pop();
      if (body !== undefined) terms.push({ kind: "repeat", body, min, max });
    } else if (text.startsWith("(")) {
      const group: Group = { kind: "group", opening: text, branches: [[]] };
      terms.push(group);
      open.push(group);
    } else if (text === ")") open.pop();
    else if (text === "|") branches.push([]);
    else terms.push({ kind: "atom", text });
  }
  return root;
}

function repetitionsOf(token: string): readonly [number, number] | undefined {
  const [, min, comma, max] = /^\{(\d+)(,?)(\d*)\}/.exec(token) ?? [];
  if (min === undefined) return QUANTIFIERS[token.charAt(0)];
  // Keeps the arithmetic finite. No text that fits into the budget is this long.
  const count = (digits: string): number => Math.min(Number(digits), 2 ** 31);
  if (comma === "") return [count(min), count(min)];
  return [count(min), max === undefined || max === "" ? Infinity : count(max)];
}

function programSize(term: Term): number {
  switch (term.kind) {
    case "atom":
      if (term.text.startsWith("\\Q")) return term.text.length;
      return 1 + (term.text.match(/\\[pP]/g)?.length ?? 0) * UNICODE_CLASS_SIZE;
    case "repeat": {
      const copies = term.max === Infinity ? term.min : term.max;
      return Math.max(1, copies) * (programSize(term.body) + 1);
    }
    case "group":
      return term.branches
        .flat()
        .reduce((sum, one) => sum + programSize(one), term.branches.length + 1);
  }
}

/** The cost of trying a term at one position. */
interface Search {
  /** The number of matches, after each of which the rest of the pattern is tried. */
  readonly ways: number;
  /** The steps for finding all of them. */
  readonly steps: number;
}

/** Inside a lookbehind the engine works from right to left. */
function search(term: Term, length: number, isBackward: boolean): Search {
  switch (term.kind) {
    case "atom":
      // A backreference compares up to the whole text.
      return { ways: 1, steps: /^\\[1-9k]/.test(term.text) ? length + 1 : 1 };
    case "repeat": {
      const { ways, steps } = search(term.body, length, isBackward);
      // Beyond the minimum, each repetition consumes a character.
      const optional = Math.max(0, Math.min(term.max - term.min, length));
      const count = term.min + optional;
      if (ways === 1) return { ways: optional + 1, steps: (count + 1) * steps };
      const paths = 2 * ways ** count;
      return { ways: paths, steps: paths * steps };
    }
    case "group": {
      const isLookaround = /[=!]$/.test(term.opening);
      const goesBack = isLookaround ? term.opening.includes("<") : isBackward;
      const branches = term.branches.map((terms) =>
        inSequence(
          (goesBack ? terms.toReversed() : terms).map((one) => search(one, length, goesBack)),
        ),
      );
      // The engine never backtracks into a lookaround.
      const ways = isLookaround ? 1 : branches.reduce((sum, one) => sum + one.ways, 0);
      return { ways, steps: branches.reduce((sum, one) => sum + one.steps, 0) };
    }
  }
}

function inSequence(searches: readonly Search[]): Search {
  return searches.reduce(
    (before, next) => ({
      ways: before.ways * next.ways,
      steps: before.steps + before.ways * next.steps,
    }),
    { ways: 1, steps: 1 },
  );
}

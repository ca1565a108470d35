// The checks that read the sources and run none of them.

interface StaticCheck {
  readonly step: string;
  /** How long it is expected to take on two cores. */
  readonly seconds: number;
  /** The arguments of Node. */
  readonly args: readonly string[];
}

const PRETTIER = [
  ...["node_modules/prettier/bin/prettier.cjs", "--check", "--log-level", "warn", "."],
  ...["--cache", "--cache-strategy", "content", "--cache-location", ".build/cache/prettier"],
];

export const STATIC_CHECKS: readonly StaticCheck[] = [
  { step: "format", seconds: 60, args: PRETTIER },
  {
    step: "lint",
    seconds: 240,
    args: ["node_modules/eslint/bin/eslint.js", "--max-warnings", "0", "."],
  },
  { step: "types", seconds: 80, args: ["node_modules/typescript/bin/tsc", "-b"] },
  { step: "tidy", seconds: 20, args: ["hack/tidy/main.ts"] },
  { step: "gen", seconds: 10, args: ["hack/gen/main.ts", "--check"] },
];

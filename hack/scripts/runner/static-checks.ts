// The checks that read the sources and run none of them.

interface StaticCheck {
  readonly step: string;
  /** How long it is expected to take on two cores. */
  readonly seconds: number;
  /** The arguments of Node. */
  readonly args: readonly string[];
}

/** Each check is a step of its own. */
export const STATIC_CHECKS: readonly StaticCheck[] = [
  { step: "format", seconds: 5, args: ["node_modules/oxfmt/bin/oxfmt", "--check"] },
  { step: "lint", seconds: 40, args: ["hack/scripts/lint.ts"] },
  { step: "types", seconds: 30, args: ["node_modules/typescript-native/bin/tsc", "-b"] },
  { step: "tidy", seconds: 20, args: ["hack/tidy/main.ts"] },
  { step: "gen", seconds: 10, args: ["hack/gen/main.ts", "--check"] },
];

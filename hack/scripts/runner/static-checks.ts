// The checks that read the sources and run none of them.

interface StaticCheck {
  readonly step: string;
  /** The arguments of Node. */
  readonly args: readonly string[];
}

/** Each check is a step of its own. */
export const STATIC_CHECKS: readonly StaticCheck[] = [
  { step: "format", args: ["node_modules/oxfmt/bin/oxfmt", "--check"] },
  { step: "lint", args: ["hack/scripts/lint.ts"] },
  { step: "types", args: ["node_modules/typescript-native/bin/tsc", "-b"] },
  { step: "tidy", args: ["hack/tidy/main.ts"] },
  { step: "gen", args: ["hack/gen/main.ts", "--check"] },
];

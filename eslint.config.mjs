// What the compiler cannot see and a person should not have to look for. Layers, sizes and banned
// calls are checked by hack/tidy.
import tseslint from "typescript-eslint";

export default tseslint.config(
  { ignores: [".build/**", "node_modules/**", "api/gen/**", "**/testdata/**", "**/*.mjs"] },
  {
    files: ["**/*.ts", "**/*.tsx"],
    extends: [tseslint.configs.base],
    languageOptions: {
      // One program for all layers. The project service needs time quadratic in the number of files.
      parserOptions: { project: "tsconfig.lint.json", tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
      "@typescript-eslint/await-thenable": "error",
      "@typescript-eslint/no-explicit-any": "error",
      "@typescript-eslint/consistent-type-imports": "error",
      "no-restricted-syntax": [
        "error",
        {
          selector: "ObjectExpression > SpreadElement > ObjectExpression",
          message: "Write these properties in the outer literal.",
        },
      ],
      "@typescript-eslint/no-unnecessary-type-assertion": "error",
      "@typescript-eslint/only-throw-error": "error",
      "@typescript-eslint/switch-exhaustiveness-check": [
        "error",
        { considerDefaultExhaustiveForUnions: true },
      ],
      "no-console": "error",
      "no-empty": ["error", { allowEmptyCatch: false }],
      eqeqeq: "error",
      "max-depth": ["error", 3],
    },
  },
  { files: ["hack/**", "test/**", "**/*.test.ts"], rules: { "no-console": "off" } },
  {
    files: ["console/**/*.{ts,tsx}"],
    languageOptions: {
      parserOptions: { project: ["console/tsconfig.json", "tsconfig.lint.json"] },
    },
  },
  {
    files: ["examples/**/*.ts"],
    // The tsconfig.json of a single example expects an installed package "oaas".
    languageOptions: {
      parserOptions: { project: "examples/tsconfig.json" },
    },
    rules: {
      "no-console": "off",
      "@typescript-eslint/no-floating-promises": [
        "error",
        { allowForKnownSafeCalls: [{ from: "package", package: "node:test", name: "test" }] },
      ],
    },
  },
);

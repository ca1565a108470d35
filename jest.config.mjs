// Projects: `unit` needs no network, disk, cluster or sleep; the others are named by their folder.
const base = {
  extensionsToTreatAsEsm: [".ts"],
  transform: { "\\.ts$": "<rootDir>/hack/jest-strip-types.mjs" },
  testEnvironment: "<rootDir>/hack/jest-environment.mjs",
  rootDir: import.meta.dirname,
  modulePathIgnorePatterns: ["<rootDir>/.build/"],
};

export default {
  projects: [
    {
      ...base,
      displayName: "unit",
      setupFiles: ["<rootDir>/hack/jest-seed.mjs"],
      testRunner: "<rootDir>/hack/jest-shared-modules.mjs",
      testMatch: [
        "<rootDir>/{api,controllers,operators,workloads,cli,console,hack,config,test/support,test/bench}/**/*.test.ts",
      ],
    },
    { ...base, displayName: "conformance", testMatch: ["<rootDir>/test/conformance/**/*.test.ts"] },
    { ...base, displayName: "simulation", testMatch: ["<rootDir>/test/simulation/**/*.test.ts"] },
    {
      ...base,
      displayName: "integration",
      testMatch: ["<rootDir>/test/{integration,guides}/**/*.test.ts"],
    },
    {
      ...base,
      displayName: "e2e",
      testMatch: ["<rootDir>/test/e2e/**/*.test.ts"],
      setupFilesAfterEnv: ["<rootDir>/test/e2e/support/image-check.ts"],
    },
  ],
};

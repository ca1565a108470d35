// Checks file names, and finds machine-specific text in committed files: local folders, and the
// hosts that packages were fetched from.
import type { FileFacts, Finding } from "../model.ts";

const SOURCE_FOLDERS = [
  "api",
  "controllers",
  "operators",
  "workloads",
  "cli",
  "console",
  "examples",
  "hack",
  "test",
];
const EMPTY_NAMES = /^(utils?|helpers?|common|misc|manager|impl|shared|lib)(\.|$)/;
const KEBAB_CASE = /^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z0-9]+)*$/;
/** The folders of `test/` that a project of jest.config.mjs runs. */
const SUITES = ["bench", "conformance", "e2e", "guides", "integration", "simulation", "support"];
const TESTED_FOLDERS = [
  ...["api", "cli", "config", "console", "controllers", "hack", "operators", "workloads"],
  // Run by test/guides/examples/projects.test.ts and test/guides/first-operator.test.ts.
  "examples",
  ...SUITES.map((name) => `test/${name}`),
];

/** Patterns for local paths and package index hosts. They are written not to match themselves. */
const TRACES: readonly { readonly pattern: RegExp; readonly message: string }[] = [
  { pattern: /(^|[\s"'`(=:])\/(work|root|home\/\w+)\/\w/, message: "a path of one machine" },
  { pattern: /\/tmp\/brief\b/, message: "a path of one machine" },
  {
    pattern: /\b(registry\.npmjs|registry\.yarnpkg|proxy\.golang|index\.crates|static\.crates)\./,
    message: "the host of a package index",
  },
  {
    pattern: /\b(deb\.debian|archive\.ubuntu|files\.pythonhosted)\./,
    message: "the host of a package index",
  },
];

/** Finds meaningless file names, misplaced tests, and traces of one machine. */
export function checkPlaces(files: readonly FileFacts[]): readonly Finding[] {
  return files.flatMap((file) => [...badNames(file), ...strayTests(file), ...traces(file)]);
}

/** Finds test files outside the tested folders, which Jest would silently ignore. */
function strayTests({ path }: FileFacts): readonly Finding[] {
  const isTest = /\.(test|spec)\.m?tsx?$/.test(path) && !path.includes("/testdata/");
  const isInPlace = TESTED_FOLDERS.some((folder) => path.startsWith(`${folder}/`));
  if (!isTest || (isInPlace && path.endsWith(".test.ts"))) return [];
  const places = `beside its source, or in test/{${SUITES.join(",")}}`;
  const message = `no suite runs this file: name it *.test.ts and put it ${places}`;
  return [{ rule: "places", path, line: 1, message }];
}

function badNames(file: FileFacts): readonly Finding[] {
  const segments = file.path.split("/");
  if (!SOURCE_FOLDERS.includes(segments[0] ?? "") || file.path.includes("/testdata/")) return [];
  const found = (message: string): Finding => ({
    rule: "names",
    path: file.path,
    line: 1,
    message,
  });
  const findings = segments
    .filter((segment) => EMPTY_NAMES.test(segment))
    .map((segment) => found(`"${segment}" says nothing about what is in it`));
  const name = segments.at(-1) ?? "";
  if (/\.tsx?$/.test(name) && !KEBAB_CASE.test(name.replace("_pb.ts", ".ts"))) {
    findings.push(found("file names are kebab-case"));
  }
  return findings;
}

function traces(file: FileFacts): readonly Finding[] {
  return file.lines.flatMap((text, index) =>
    TRACES.filter(({ pattern }) => pattern.test(text)).map(({ message }) => {
      return { rule: "places" as const, path: file.path, line: index + 1, message };
    }),
  );
}

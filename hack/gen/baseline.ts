// The CRDs of the last release, and the breaking changes that were accepted since. A test compares
// `crds/` with them, so that every breaking change is a recorded decision.

import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { parse, parseAllDocuments } from "yaml";

import { compareAll, crdsOf, type CrdFinding } from "./crd-main.ts";
import type { ChangeKind } from "./crd/finding.ts";
import type { Schema } from "./crd/schema.ts";
import { repositoryRoot } from "./generator.ts";
import { yamlText } from "./yaml-text.ts";

/** An intended breaking change since the last release. */
export interface AcceptedChange {
  readonly crd: string;
  readonly path: string;
  readonly change: ChangeKind;
  /** The reason for the change, for readers of the release notes. */
  readonly reason: string;
}

const BASELINE = join(import.meta.dirname, "testdata", "baseline", "crds.yaml");
const ACCEPTED = join(import.meta.dirname, "testdata", "baseline", "accepted.yaml");

/** The result of comparing the changes since the last release with the accepted ones. */
export interface Verdict {
  /** Names of the CRDs of the last release. */
  readonly released: readonly string[];
  /** Breaking changes that are not in the list of accepted ones. */
  readonly unaccepted: readonly CrdFinding[];
  /** Accepted changes that match no finding. */
  readonly stale: readonly AcceptedChange[];
}

/** Compares `crds/` with the last release. */
export async function compareWithRelease(): Promise<Verdict> {
  const old = crdsOf(await readFile(BASELINE, "utf8"));
  const accepted = (parse(await readFile(ACCEPTED, "utf8")) ?? []) as readonly AcceptedChange[];
  const findings = compareAll(old, crdsOf(await presentCrds()));
  return { released: [...old.keys()], ...judge(findings, accepted) };
}

/** Matches the findings with the accepted changes. */
export function judge(
  findings: readonly CrdFinding[],
  accepted: readonly AcceptedChange[],
): Omit<Verdict, "released"> {
  const keyOf = ({ crd, path, change }: CrdFinding | AcceptedChange): string =>
    `${change} ${crd} ${path}`;
  const entries = new Set(accepted.map(keyOf));
  const found = new Set(findings.map(keyOf));
  return {
    unaccepted: findings.filter((finding) => !entries.has(keyOf(finding))),
    stale: accepted.filter((entry) => !found.has(keyOf(entry))),
  };
}

/** Makes the current CRDs the baseline, and clears the list of accepted changes. */
export async function recordRelease(): Promise<void> {
  const documents = parseAllDocuments(await presentCrds()).map((one) => one.toJS() as Schema);
  const bare = documents
    .filter((document) => document["kind"] === "CustomResourceDefinition")
    .map((document) => yamlText(withoutDescriptions(document)));
  const { version } = JSON.parse(await readFile(join(repositoryRoot, "package.json"), "utf8")) as {
    readonly version: string;
  };
  const head =
    `# The CRDs of release ${version}, without descriptions. ` +
    "`npm run gen -- --release` writes it.\n";
  await writeFile(BASELINE, head + bare.join("---\n"));
  await writeFile(ACCEPTED, ACCEPTED_HEAD + "[]\n");
}

const ACCEPTED_HEAD =
  "# Changes of crds/ since the last release that break users and are intended: a list of\n" +
  "# {crd, path, change, reason}. `npm run unit -- hack/gen/baseline` prints what is missing.\n";

async function presentCrds(): Promise<string> {
  const folder = join(repositoryRoot, "crds");
  const files = (await readdir(folder)).filter((name) => name.endsWith(".yaml")).sort();
  const texts = await Promise.all(files.map((name) => readFile(join(folder, name), "utf8")));
  return texts.join("---\n");
}

function withoutDescriptions(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDescriptions);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, below]) => {
      // A field may be called description; then its value is a schema and no text.
      if (key === "description" && typeof below === "string") return [];
      return [[key, withoutDescriptions(below)]];
    }),
  );
}

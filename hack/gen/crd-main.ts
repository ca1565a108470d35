// `npm run crd`: compiles CRDs and checks them for breaking changes. It works on any types, and
// knows nothing of our kinds.

import { execFile } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { basename, join, relative, resolve } from "node:path";
import { parseArgs, promisify } from "node:util";

import { errorMessage } from "#api/base/index.ts";
import { parseCrds } from "#controllers/runtime/testing/api-server/crd-files.ts";

import { compareCrds, removedCrd } from "./crd/compare.ts";
import { compileCrds } from "./crd/compile.ts";
import type { ConversionService } from "./crd/document.ts";
import type { Finding } from "./crd/finding.ts";
import type { Schema } from "./crd/schema.ts";
import { structuralProblems } from "./crd/structural-rules.ts";
import { firstDifference } from "./generator.ts";
import { yamlText } from "./yaml-text.ts";

const HELP = `usage, with CRD for "npm run crd --" in a clone
or "npx --no -- oaas-operator-crd" elsewhere:
CRD --types FILE.ts... --out DIR [--check]
CRD --import FILE.yaml --out DIR [--check]
CRD --lint FILE.yaml...
CRD --compare OLD.yaml NEW.yaml
CRD --against GIT-REF [FILE.yaml...]

Compiles interfaces that carry @crd to CustomResourceDefinitions, and tells what a change breaks.
docs/guides/crd-compiler.md has the tags and what is refused.

  --types FILE.ts       a file with kinds; again for more. Two versions of a kind whose types share
                        names stand in two files.
  --tsconfig FILE       compiler options of the types; strict ES2023 with NodeNext if not given
  --out DIR             one file per CRD, <plural>.<group>.yaml
  --check               writes nothing, fails if a file differs
  --label K=V           in the metadata of every CRD; again for more
  --annotation K=V      likewise
  --require-descriptions  refuses members without a description
  --description-max N   cuts descriptions to N characters
  --conversion-service NAMESPACE/NAME  the operator's Service, for conversion: "Webhook"

  --import FILE.yaml    makes types and kinds of another project's CRDs; again for more. Writes
                        one file per served version, <plural>.<group>.<version>.ts
  --lint                holds any CRD to the API server's rules of structural schemas
  --compare             what breaks between two files
  --against REF         what breaks between files of a git revision and the work tree; crds/ if no
                        file is named

Exit codes: 0 all is well or only possible breaks, 1 problems, 2 a command line that means nothing.
`;

const run = promisify(execFile);

/** The output and the exit code of a command. */
interface Told {
  readonly code: number;
  readonly out: string;
}

/** Runs the command. `args` excludes node and the script. Never throws for a user's mistake. */
export async function crdCommand(args: readonly string[]): Promise<Told> {
  let parsed;
  try {
    parsed = parseArgs({ args: [...args], options: OPTIONS, allowPositionals: true });
  } catch (cause) {
    return { code: 2, out: `${errorMessage(cause)}\n\n${HELP}` };
  }
  const { values, positionals } = parsed;
  const modes = [values.types, values.import, values.lint, values.compare, values.against].filter(
    (mode) => mode !== undefined && mode !== false,
  );
  if (values.help === true) return { code: 0, out: HELP };
  if (modes.length !== 1) return { code: 2, out: HELP };
  try {
    if (values.types !== undefined) return await compile([...values.types, ...positionals], values);
    if (values.import !== undefined)
      return await importCrds([...values.import, ...positionals], values);
    if (values.against !== undefined) return await against(values.against, positionals);
    if (values.lint === true && positionals.length > 0) return await lint(positionals);
    const [old, now, ...more] = positionals;
    if (old === undefined || now === undefined || more.length > 0) return { code: 2, out: HELP };
    const findings = compareAll(await crdFile(old), await crdFile(now));
    return report(findings);
  } catch (cause) {
    return { code: 1, out: `${errorMessage(cause)}\n` };
  }
}

const OPTIONS = {
  types: { type: "string", multiple: true },
  import: { type: "string", multiple: true },
  tsconfig: { type: "string" },
  out: { type: "string" },
  check: { type: "boolean" },
  label: { type: "string", multiple: true },
  annotation: { type: "string", multiple: true },
  "require-descriptions": { type: "boolean" },
  "description-max": { type: "string" },
  "conversion-service": { type: "string" },
  lint: { type: "boolean" },
  compare: { type: "boolean" },
  against: { type: "string" },
  help: { type: "boolean", short: "h" },
} as const;

interface CompileFlags {
  readonly tsconfig?: string;
  readonly out?: string;
  readonly check?: boolean;
  readonly label?: readonly string[];
  readonly annotation?: readonly string[];
  readonly "require-descriptions"?: boolean;
  readonly "description-max"?: string;
  readonly "conversion-service"?: string;
}

const COMPILED = "# Generated by the CRD compiler. Do not edit.\n";

async function compile(files: readonly string[], flags: CompileFlags): Promise<Told> {
  const { out, tsconfig } = flags;
  const max = flags["description-max"];
  const service = flags["conversion-service"];
  if (out === undefined) return { code: 2, out: HELP };
  if (max !== undefined && !/^[1-9][0-9]*$/.test(max)) return { code: 2, out: HELP };
  const compiled = compileCrds({
    programs: files.map((file) => ({
      files: [resolve(file)],
      ...(tsconfig === undefined ? {} : { tsconfig: resolve(tsconfig) }),
    })),
    metadata: {
      ...(flags.label === undefined ? {} : { labels: pairsOf(flags.label) }),
      ...(flags.annotation === undefined ? {} : { annotations: pairsOf(flags.annotation) }),
    },
    requireDescriptions: flags["require-descriptions"] ?? false,
    ...(max === undefined ? {} : { descriptionMax: Number(max) }),
    ...(service === undefined ? {} : { conversionService: parseService(service) }),
  });
  const outputs = compiled.map(({ name, document }) => ({
    name: `${name}.yaml`,
    text: COMPILED + yamlText(document),
    note: sizeNote(document),
  }));
  return await write(out, outputs, flags);
}

async function importCrds(files: readonly string[], flags: CompileFlags): Promise<Told> {
  if (flags.out === undefined) return { code: 2, out: HELP };
  const { renderModules } = await import("./crd/import.ts");
  const outputs: Output[] = [];
  for (const file of files) {
    try {
      const crds = [...(await crdFile(file)).values()];
      if (crds.length === 0) return { code: 1, out: `${file} has no CustomResourceDefinition\n` };
      outputs.push(...(await Promise.all(crds.map(renderModules))).flat());
    } catch (cause) {
      throw new Error(`${file}: ${errorMessage(cause)}`, { cause });
    }
  }
  return await write(flags.out, outputs, flags);
}

interface Output {
  readonly name: string;
  readonly text: string;
  /** Printed after the file's name when it is written. */
  readonly note?: string;
}

/** Writes the files that differ, or with `--check` reports them. */
async function write(out: string, outputs: readonly Output[], flags: CompileFlags): Promise<Told> {
  const lines: string[] = [];
  if (flags.check !== true) await mkdir(out, { recursive: true });
  for (const { name, text, note = "" } of outputs) {
    const path = join(out, name);
    const before = await readFile(path, "utf8").catch(() => undefined);
    if (before?.replaceAll("\r\n", "\n") === text) continue;
    if (flags.check === true) {
      lines.push(`${path}: ${firstDifference(before, text)}`);
      continue;
    }
    await writeFile(path, text);
    lines.push(`wrote ${path}${note}`);
  }
  const code = flags.check === true && lines.length > 0 ? 1 : 0;
  return { code, out: lines.map((line) => `${line}\n`).join("") };
}

/** `kubectl apply` without --server-side copies the document into an annotation of this size. */
const CLIENT_APPLY_MAX_BYTES = 262_144;

function sizeNote(document: Schema): string {
  const bytes = Buffer.byteLength(JSON.stringify(document));
  if (bytes <= CLIENT_APPLY_MAX_BYTES) return "";
  return ` (${bytes} bytes: apply it with --server-side, or use --description-max)`;
}

function parseService(text: string): ConversionService {
  const [, namespace, name] = /^([a-z0-9-]{1,63})\/([a-z0-9-]{1,63})$/.exec(text) ?? [];
  if (namespace !== undefined && name !== undefined) return { namespace, name };
  throw new Error(`--conversion-service is "${text}"; write NAMESPACE/NAME, in lower case`);
}

function pairsOf(texts: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    texts.map((text) => {
      const at = text.indexOf("=");
      if (at < 1) throw new Error(`"${text}" is not KEY=VALUE`);
      return [text.slice(0, at), text.slice(at + 1)];
    }),
  );
}

async function lint(files: readonly string[]): Promise<Told> {
  const lines: string[] = [];
  for (const file of files) {
    for (const document of (await crdFile(file)).values()) {
      lines.push(...structuralProblems(document).map((problem) => `${file}: ${problem}`));
    }
  }
  return { code: lines.length === 0 ? 0 : 1, out: lines.map((line) => `${line}\n`).join("") };
}

type Crds = ReadonlyMap<string, Schema>;

async function crdFile(path: string): Promise<Crds> {
  return crdsOf(await readFile(path, "utf8"));
}

/** The CRDs of a text with one or more documents, by name. */
export function crdsOf(text: string): Crds {
  return new Map(parseCrds(text).map((crd) => [String(crd.metadata?.name), { ...crd }]));
}

/** One finding of one CRD. */
export interface CrdFinding extends Finding {
  readonly crd: string;
}

/** Findings of all CRDs of `old`; a new CRD breaks no user. */
export function compareAll(old: Crds, now: Crds): readonly CrdFinding[] {
  return [...old].flatMap(([crd, document]) => {
    const after = now.get(crd);
    const findings = after === undefined ? [removedCrd(crd)] : compareCrds(document, after);
    return findings.map((finding) => ({ ...finding, crd }));
  });
}

async function against(ref: string, files: readonly string[]): Promise<Told> {
  if (!/^[A-Za-z0-9][A-Za-z0-9._/~^@-]*$/.test(ref)) throw new Error(`"${ref}" is no revision`);
  const { stdout: top } = await run("git", ["rev-parse", "--show-toplevel"]);
  const root = top.trim();
  const asked = files.length > 0 ? files : [join(root, "crds")];
  const paths = asked.map((file) => relative(root, resolve(file)));
  const args = ["-C", root, "ls-tree", "-r", "--name-only", ref, "--", ...paths];
  const { stdout: listed } = await run("git", args);
  const old = new Map<string, Schema>();
  const now = new Map<string, Schema>();
  for (const path of listed.split("\n").filter((line) => line.endsWith(".yaml"))) {
    const { stdout } = await run("git", ["-C", root, "show", `${ref}:${path}`], {
      maxBuffer: 64 * 1024 * 1024,
    });
    for (const [name, document] of crdsOf(stdout)) old.set(name, document);
    const text = await readFile(join(root, path), "utf8").catch(() => "");
    for (const [name, document] of crdsOf(text)) now.set(name, document);
  }
  if (old.size === 0)
    throw new Error(`${ref} has no CRD in ${asked.map((f) => basename(f)).join()}`);
  return report(compareAll(old, now));
}

function report(findings: readonly CrdFinding[]): Told {
  const broken = findings.some(({ severity }) => severity === "Breaking");
  return { code: broken ? 1 : 0, out: findings.map((one) => `${findingText(one)}\n`).join("") };
}

/** Formats a finding as two readable lines. */
export function findingText(finding: CrdFinding): string {
  const { crd, path, severity, change, problem, mend } = finding;
  return `${severity.toLowerCase()}: ${crd}: ${path}: ${problem} (${change})\n  ${mend}`;
}

/** Runs the command that this process was given, prints its output and sets the exit code. */
export async function runCrdProgram(args: readonly string[]): Promise<void> {
  const { code, out } = await crdCommand(args);
  (code === 2 ? process.stderr : process.stdout).write(out);
  process.exitCode = code;
}

if (import.meta.main) {
  // npm runs scripts in the folder of package.json, but paths are relative to the user's folder.
  process.chdir(process.env["INIT_CWD"] ?? process.cwd());
  await runCrdProgram(process.argv.slice(2));
}

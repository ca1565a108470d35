// The file that says who may call the classes of a project. A project with this file is protected
// as a whole, whatever the file holds; a project without it is open.
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { isSeq, parseDocument } from "yaml";

import { errorMessage } from "#api/base/index.ts";
import { plan } from "#controllers/opackage/plan.ts";

import { Problem } from "../problem.ts";
import { lineOf, parseRules, type ProjectRules, type RuledClass } from "./parse.ts";

/** Name of the file in the project's folder. */
export const RULES_FILE = "oaas-rules.yaml";
/** The guide to rules, in the repository of oaas-operator. */
export const RULES_GUIDE = "docs/guides/identity.md";

const SIMILAR_FILE = /^\.?oaas[-_.]?rules?\.ya?ml$/i;
const OWN_NAMESPACE = "caller.namespace == object.namespace";

const HEADER = `\
# Who may call the classes of this folder. "oaas dev" and "oaas deploy" apply these rules: call is
# for methods, read and write are for raw state. A new class admits only the service accounts and
# classes of its own namespace. To admit users or API keys, see ${RULES_GUIDE} of
# oaas-operator.
`;

/** The entry that admits only the class's own namespace. */
export function closedClass(name: string): RuledClass {
  return { name, allow: { call: OWN_NAMESPACE, read: OWN_NAMESPACE, write: OWN_NAMESPACE } };
}

/** The entry of a class. One that the file does not name admits only its own namespace. */
export function rulesOf({ classes }: ProjectRules, name: string): RuledClass {
  return classes.find((cls) => cls.name === name) ?? closedClass(name);
}

/** The valid rules of a folder; undefined if it has no such file. Throws Problem. */
export async function readRules(folder: string): Promise<ProjectRules | undefined> {
  const text = await readText(folder);
  if (text === undefined) return undefined;
  const parsed = parseRules(text);
  const problems = parsed.kind === "ok" ? operatorProblems(parsed.rules, text) : parsed.problems;
  if (parsed.kind === "ok" && problems.length === 0) return parsed.rules;
  const message = problems.map((problem) => `${RULES_FILE}:${problem}`).join("\n");
  throw new Problem(message, `correct the file; ${RULES_GUIDE} describes it`);
}

/** Appends to a list of the file and keeps its comments. Creates the file if there is none. */
export async function addEntry(
  folder: string,
  list: "classes" | "apiKeys",
  entry: object,
): Promise<void> {
  const document = parseDocument((await readText(folder)) ?? HEADER);
  const entries = document.get(list);
  if (isSeq(entries)) entries.add(document.createNode(entry));
  else document.set(list, document.createNode([entry]));
  await writeFile(join(folder, RULES_FILE), document.toString({ lineWidth: 0 }));
}

async function readText(folder: string): Promise<string | undefined> {
  const misnamed = (await readdir(folder)).find(
    (name) => name !== RULES_FILE && SIMILAR_FILE.test(name),
  );
  if (misnamed !== undefined) {
    throw new Problem(`${misnamed}: rules are read only from ${RULES_FILE}`, "rename the file");
  }
  return await readFile(join(folder, RULES_FILE), "utf8").catch((cause: NodeJS.ErrnoException) => {
    if (cause.code === "ENOENT") return undefined;
    throw new Problem(`${RULES_FILE}: ${errorMessage(cause)}`, "make the file readable", { cause });
  });
}

/** The problems that the operator would report for a package with these rules. */
function operatorProblems(rules: ProjectRules, text: string): readonly string[] {
  // Settings such as apiKeys are valid only beside a class with rules.
  const listed = rules.classes.length === 0 ? [closedClass("Unlisted")] : rules.classes;
  const classes = listed.map((cls) => ({ ...cls, code: { source: "" } }));
  const { problems } = plan({
    package: {
      apiVersion: "oaas.io/v1alpha1",
      kind: "OPackage",
      metadata: { name: "project" },
      spec: { ...rules, classes },
    },
    packages: new Map(),
    environments: new Map(),
    runtimes: [],
  });
  return problems.map(({ path, message }) => {
    const inFile = path.replace(/^spec\./, "");
    return `${lineOf(text, inFile)}: ${inFile}: ${message}`;
  });
}

// The classes of a project as `oaas deploy` sends them. Each is built and loaded once here, so that
// a broken one is reported before anything is sent.
import { withSourceName } from "#workloads/runner/source-name.ts";

import { buildClass, type ClassBuild } from "../bundle/build.ts";
import { Inputs } from "../bundle/inputs.ts";
import { identityOf, packBundle } from "../bundle/parts.ts";
import { findClasses } from "../class-files.ts";
import { command } from "../command.ts";
import { nameClass } from "../dev/class-name.ts";
import { EnvFile } from "../env-file.ts";
import { Problem } from "../problem.ts";
import type { ClassFile, Project } from "../project.ts";
import type { PackagedClass } from "./deploy.ts";

const READS_ENVIRONMENT = /\bprocess\??\.env\b|["'](node:)?process["']/;
const PLACEHOLDER_HINT =
  "\n  deploy loads the class here to find its methods; if that needs a variable, set it in the " +
  "environment or in .env: a placeholder is enough, because the value is not sent to the cluster";

/** A class with its file and its compiled module. */
export type BuiltClass = ClassFile & PackagedClass & Omit<ClassBuild, "kind">;

type Packaged =
  | { readonly kind: "packaged"; readonly cls: BuiltClass }
  | { readonly kind: "refused"; readonly problem: string };

/** Every class of the project. `program` is cli/dev/class/main. Throws Problem. */
export async function packagedClasses(
  project: Project,
  program: string,
  warn: (line: string) => void,
): Promise<readonly BuiltClass[]> {
  const { files, warnings } = await findClasses(project.folder);
  for (const warning of warnings) warn(warning);
  if (files.length === 0) {
    throw new Problem("there is no class in this folder", `write one: ${command("init NAME")}`);
  }
  await new EnvFile(project.folder).load();
  const classes = new Map<string, BuiltClass>();
  // A set, because all classes that import a broken file report it.
  const problems = new Set<string>();
  for (const one of await Promise.all(files.map((file) => packageClass(project, file, program)))) {
    if (one.kind === "refused") {
      problems.add(one.problem);
      continue;
    }
    const { name, file } = one.cls;
    const other = classes.get(name)?.file;
    if (other !== undefined) problems.add(`${file}: ${other} has a class ${name}, too`);
    classes.set(name, one.cls);
  }
  if (problems.size > 0) throw new Problem([...problems].join("\n"), "correct it and deploy again");
  const built = [...classes.values()];
  for (const warning of new Set(built.flatMap((cls) => cls.warnings))) warn(warning);
  return built;
}

/** Gives the image to the classes that need one. Throws Problem if there is none for them. */
export function withImage(
  classes: readonly BuiltClass[],
  reference: string | undefined,
  warn: (line: string) => void,
): readonly BuiltClass[] {
  const reasons = classes.flatMap(({ file, imageReason }) =>
    imageReason === undefined ? [] : `${file} needs an image: ${imageReason}`,
  );
  if (reference === undefined) {
    if (reasons.length === 0) return classes;
    const advice = `run "${command("build")}", build and push its image, and name it with --image`;
    throw new Problem(reasons.join("\n"), advice);
  }
  if (reasons.length === 0) warn("--image is not used: no class needs an image");
  return classes.map((cls) =>
    cls.imageReason === undefined
      ? cls
      : { ...cls, image: { reference, ...identityOf(cls.module, cls.methods) } },
  );
}

async function packageClass(
  { folder, packageName }: Project,
  file: ClassFile,
  program: string,
): Promise<Packaged> {
  const built = await buildClass(folder, file, new Inputs());
  if (built.kind === "refused") return built;
  const named = await nameClass(built, { folder, file: file.file, program });
  if (named.kind === "refused") {
    const hint = READS_ENVIRONMENT.test(built.module) ? PLACEHOLDER_HINT : "";
    return { kind: "refused", problem: named.problem + hint };
  }
  const { name, methods, migrations } = named;
  const { kind, ...build } = built;
  const cls = { ...file, ...build, name, methods, migrations };
  if (built.imageReason !== undefined) return { kind: "packaged", cls };
  if (kind === "source") {
    return { kind: "packaged", cls: { ...cls, source: withSourceName(file.source, file.file) } };
  }
  const bundle = packBundle({ package: packageName, class: name }, built.module, methods);
  return { kind: "packaged", cls: { ...cls, bundle } };
}

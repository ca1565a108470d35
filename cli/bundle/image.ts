// `oaas build`: writes the context from which a container engine builds one image for all classes
// that need one. The image has their bundles and native packages, but no runner: a pod gets that
// from the operator.
import { exec } from "node:child_process";
import { chmod, mkdir, rm, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { errorMessage } from "#api/base/index.ts";
import { IMAGE_BUNDLES, imageBundleFile } from "#api/workload/oaas/programs/runner.ts";
import { IMAGE_NODE_MAJOR, RUNNER_PATHS } from "#api/workload/oaas/programs/runner.ts";

import type { BuiltClass } from "../cluster/classes.ts";
import { command } from "../command.ts";
import { STATE_FOLDER } from "../dev/state.ts";
import { Problem } from "../problem.ts";
import type { Project } from "../project.ts";
import { Inputs } from "./inputs.ts";
import { parentsOf } from "./packages.ts";
import { identityOf } from "./parts.ts";

const CONTEXT = `${STATE_FOLDER}/build`;
const LOCK_FILE = "package-lock.json";
/** Keeps the versions of an existing lock file, and drops the packages that are not needed. */
const LOCK_COMMAND = "npm install --package-lock-only --ignore-scripts --no-audit --no-fund";
const LOCK_MS = 300_000;
const SETTINGS_FILES = [".npmrc", ".yarnrc", ".yarnrc.yml"];
const NAMES_REGISTRY = /^[^#;\n]*registry(Server)?["\s:=]/im;

/** The first stage has compilers, for packages without a ready binary. */
const DOCKERFILE = `FROM node:${IMAGE_NODE_MAJOR} AS packages
WORKDIR ${RUNNER_PATHS.image}
COPY package.json ${LOCK_FILE} ./
RUN npm ci && mkdir -p node_modules

FROM node:${IMAGE_NODE_MAJOR}-slim
WORKDIR ${RUNNER_PATHS.image}
COPY --from=packages ${RUNNER_PATHS.image}/node_modules node_modules
COPY ${IMAGE_BUNDLES} ${IMAGE_BUNDLES}
USER 65532:65532
`;

/** Replaces the build context in the project, and returns the lines to print. Throws Problem. */
export async function writeImageContext(
  { folder, packageName }: Project,
  all: readonly BuiltClass[],
): Promise<readonly string[]> {
  const classes = all.filter(({ imageReason }) => imageReason !== undefined);
  if (classes.length === 0) {
    throw new Problem("no class of this folder needs an image", `run "${command("deploy")}"`);
  }
  const manifest = { name: packageName, private: true, dependencies: dependenciesOf(classes) };
  const lock = await lockOf(folder);
  await assertOrigins(folder, classes, lock);
  const context = join(folder, CONTEXT);
  await rm(context, { recursive: true, force: true });
  await mkdir(join(context, IMAGE_BUNDLES), { recursive: true });
  // The image keeps these modes, and its user does not own the files.
  await chmod(join(context, IMAGE_BUNDLES), 0o755);
  for (const { module, methods } of classes) {
    const path = join(context, imageBundleFile(identityOf(module, methods).sha256));
    await writeFile(path, module);
    await chmod(path, 0o644);
  }
  await writeFile(join(context, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  await lockPackages(lock, context);
  await writeFile(join(context, "Dockerfile"), DOCKERFILE);
  return [
    ...classes.map(({ name, imageReason }) => `${name} needs an image: ${imageReason}`),
    `wrote ${CONTEXT}; build it for the architecture of your nodes, and deploy it:`,
    `  docker build --platform linux/amd64 --tag IMAGE --push ${CONTEXT}`,
    `  ${command("deploy --image IMAGE")}`,
  ];
}

function dependenciesOf(classes: readonly BuiltClass[]): Readonly<Record<string, string>> {
  const versions = new Map<string, string>();
  for (const [name, { manifest }] of classes.flatMap(({ packages }) => [...packages])) {
    const { name: published = name, version = "" } = manifest;
    const wanted = published === name ? version : `npm:${published}@${version}`;
    const other = versions.get(name) ?? wanted;
    if (other !== wanted) {
      const fault = `the classes import package "${name}" in versions ${other} and ${wanted}`;
      throw new Problem(fault, "install only one");
    }
    versions.set(name, wanted);
  }
  return Object.fromEntries(versions);
}

/** The lock file of the project or its workspace, if npm has written one. */
async function lockOf(project: string): Promise<string | undefined> {
  const inputs = new Inputs();
  const locks = parentsOf(project).map((parent) => inputs.read(join(parent, LOCK_FILE)));
  return (await Promise.all(locks)).find((text) => text !== undefined);
}

/**
 * In the context, npm does not see the registries of the project. For a package that the lock file
 * lacks, it would take a stranger's package of that name from the default registry.
 */
async function assertOrigins(
  project: string,
  classes: readonly BuiltClass[],
  lock: string | undefined,
): Promise<void> {
  const unlocked = classes
    .flatMap(({ packages }) => [...packages])
    .find(([name, { manifest }]) => lockedVersion(lock, name) !== manifest.version)?.[0];
  if (unlocked === undefined) return;
  const inputs = new Inputs();
  const paths = parentsOf(project).flatMap((at) => SETTINGS_FILES.map((name) => join(at, name)));
  // npm does read the settings of the user.
  for (const path of paths.filter((one) => one !== join(homedir(), ".npmrc"))) {
    if (!NAMES_REGISTRY.test((await inputs.read(path)) ?? "")) continue;
    throw new Problem(
      `${path} names a registry, and no ${LOCK_FILE} says where package "${unlocked}" comes from`,
      `with that registry in .npmrc, run "npm install --package-lock-only ${unlocked}"`,
    );
  }
}

function lockedVersion(lock: string | undefined, name: string): unknown {
  type Lock = { readonly packages?: Readonly<Record<string, { readonly version?: unknown }>> };
  try {
    return (JSON.parse(lock ?? "{}") as Lock).packages?.[`node_modules/${name}`]?.version;
  } catch {
    // npm repairs a lock file with merge conflicts, so this is no fault by itself.
    return undefined;
  }
}

async function lockPackages(lock: string | undefined, context: string): Promise<void> {
  if (lock !== undefined) await writeFile(join(context, LOCK_FILE), lock);
  // Windows starts npm only through a shell. The command has no text of the user.
  await promisify(exec)(`${LOCK_COMMAND} --package-lock --workspaces=false`, {
    cwd: context,
    timeout: LOCK_MS,
  }).catch((cause: unknown) => {
    const advice = `check that npm is installed and finds the packages of ${CONTEXT}/package.json`;
    throw new Problem(`the packages cannot be locked: ${errorMessage(cause)}`, advice, { cause });
  });
}

// The contract between the ClassRuntime controller and the runner image, which runs a class from
// its source: paths in the pod and environment variables. `check` is an init container: it compiles
// the source and ends with the report of code.ts, or with code 1 and the fault as termination
// message. A class with its own image runs both commands in that image, after `install` has copied
// the runner to a volume, so an upgrade of the operator needs no new image.

import type { CodeBundle, CodeImage } from "../../../oaas/v1alpha1/index.ts";

/** Folders and files in the pod. */
export const RUNNER_PATHS = {
  /** Holds the source file, or the parts of a bundle. */
  source: "/source",
  /** Shared by both containers; `check` writes the compiled module here. */
  compiled: "/compiled",
  /** In the image of a class: holds the bundles and `node_modules`. */
  image: "/app",
  /** In a pod with the image of a class: `install` copies the runner here. */
  installed: "/oaas-runner",
} as const;

/** The runner's environment variables, in addition to those of every function. */
export const RUNNER_ENV = {
  /** host:port of the gateway, through which other classes are reached. */
  gateway: "OAAS_GATEWAY",
  /** The namespace in which called classes are looked up. */
  namespace: "OAAS_NAMESPACE",
  /** "Mst" for `check` if the class has Mst shards; otherwise unset. */
  shardType: "OAAS_SHARD_TYPE",
  /** `check` refuses code with fewer migrations. It is the count of the pods that serve. */
  migrationsMin: "OAAS_MIGRATIONS_MIN",
  /** The memory limit in MiB that the runner keeps to, in place of the container's. */
  memoryLimitMib: "OAAS_MEMORY_LIMIT_MIB",
  /** Ends code that blocks its process for this long, also if its timeout is longer. */
  blockSecondsMax: "OAAS_BLOCK_SECONDS_MAX",
} as const;

/** Arguments of the two containers for a source file of this name. */
export function runnerArgs(mode: "check" | "serve", file: string): readonly string[] {
  return mode === "check"
    ? ["check", `${RUNNER_PATHS.source}/${file}`, RUNNER_PATHS.compiled]
    : ["serve", RUNNER_PATHS.compiled];
}

/**
 * Arguments of `check` for a bundle: `check FOLDER COMPILED --bundle SHA256 --parts COUNT`. The
 * folder holds one file per part, named by `bundlePartFile` of bundle.ts.
 */
export function bundleCheckArgs({ sha256, parts }: CodeBundle): readonly string[] {
  const { source, compiled } = RUNNER_PATHS;
  return ["check", source, compiled, "--bundle", sha256, "--parts", String(parts.length)];
}

/** The major version of Node that a new image of a class gets. */
export const IMAGE_NODE_MAJOR = 26;
/** The oldest Node in the image of a released class. The runner and classes are built for it. */
export const RUNNER_NODE_MAJOR = 24;

/** Arguments of the init container that copies the runner. */
export const INSTALL_ARGS = ["install", RUNNER_PATHS.installed] as const;

/** Starts the copied runner with the Node of the class's image. */
export const INSTALLED_COMMAND = ["node", `${RUNNER_PATHS.installed}/main.mjs`] as const;

/** The folder of the bundles in {@link RUNNER_PATHS.image}. */
export const IMAGE_BUNDLES = "classes";

/** The file of the bundle with this digest, below {@link RUNNER_PATHS.image}. */
export function imageBundleFile(sha256: string): string {
  return `${IMAGE_BUNDLES}/${sha256}.mjs`;
}

/** Arguments of `check` in a class's image: `check FOLDER COMPILED --bundle SHA256 --image`. */
export function imageCheckArgs({ sha256 }: CodeImage): readonly string[] {
  return ["check", RUNNER_PATHS.image, RUNNER_PATHS.compiled, "--bundle", sha256, "--image"];
}

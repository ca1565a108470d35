// The contract between the ClassRuntime controller and the runner image, which runs a class from
// its source: paths in the pod and environment variables. `check` is an init container: it compiles
// the source and ends with the report of code.ts, or with code 1 and the fault as termination
// message.

import type { CodeBundle } from "../../../oaas/v1alpha1/index.ts";

/** Folders and files in the pod. */
export const RUNNER_PATHS = {
  /** Holds the source file, or the parts of a bundle. */
  source: "/source",
  /** Shared by both containers; `check` writes the compiled module here. */
  compiled: "/compiled",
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

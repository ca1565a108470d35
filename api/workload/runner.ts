// What the ClassRuntime controller promises the runner image, which runs a class from its source:
// places in the pod and the environment. `check` is an init container: it compiles the source and
// ends with the report of code.ts, or with code 1 and the fault as termination message.

/** Folders and files in the pod. */
export const RUNNER_PATHS = {
  /** Where the ConfigMap with the source is mounted. */
  source: "/source",
  /** Shared by both containers; `check` writes the compiled module here. */
  compiled: "/compiled",
} as const;

/** Environment beside that of every function. */
export const RUNNER_ENV = {
  /** host:port of the gateway, through which other classes are reached. */
  gateway: "OAAS_GATEWAY",
  /** Namespace whose classes are meant. */
  namespace: "OAAS_NAMESPACE",
} as const;

/** Arguments of the two containers for a source file of this name. */
export function runnerArgs(mode: "check" | "serve", file: string): readonly string[] {
  return mode === "check"
    ? ["check", `${RUNNER_PATHS.source}/${file}`, RUNNER_PATHS.compiled]
    : ["serve", RUNNER_PATHS.compiled];
}

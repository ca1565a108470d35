// Starts Jest for some of the projects of jest.config.mjs. Everything that a script must set
// is here: modules as ECMAScript modules, one file at a time where a cluster or a port is shared.
import { join } from "node:path";

import { runNode } from "./run-node.ts";

/** The projects of jest.config.mjs. */
export type JestProject = "unit" | "conformance" | "simulation" | "integration" | "e2e";

/** Projects whose test files share a resource of the machine, and so never run in parallel. */
const SERIAL: readonly JestProject[] = ["conformance", "integration", "e2e"];

/** How long one test of a project may take before it counts as hung, in milliseconds. */
const TEST_TIMEOUT_MS: Readonly<Record<JestProject, number>> = {
  unit: 60_000,
  conformance: 300_000,
  simulation: 300_000,
  integration: 300_000,
  e2e: 900_000,
};

const ROOT = join(import.meta.dirname, "..", "..", "..");

/** The command line of Node for these projects, without the path of Node itself. */
export function jestArguments(
  projects: readonly JestProject[],
  args: readonly string[],
): readonly string[] {
  const isGolden = args.includes("--golden");
  const isSerial = projects.some((project) => SERIAL.includes(project));
  const timeoutMs = Math.max(...projects.map((project) => TEST_TIMEOUT_MS[project]));
  return [
    "--experimental-vm-modules",
    join(ROOT, "node_modules", "jest", "bin", "jest.js"),
    "--selectProjects",
    ...projects,
    ...(isGolden ? ["--ci=false", "--updateSnapshot"] : ["--ci"]),
    // By default Jest leaves one core free, which is half of a small machine.
    isSerial ? "--runInBand" : "--maxWorkers=100%",
    `--testTimeout=${timeoutMs}`,
    ...args.filter((arg) => arg !== "--golden"),
  ];
}

/**
 * Runs Jest with this process's output; resolves to its exit code, see {@link runNode}. With
 * `--golden` among the arguments golden files are written instead of compared.
 */
export async function runJest(
  projects: readonly JestProject[],
  args: readonly string[],
): Promise<number> {
  const env = args.includes("--golden") ? { OAAS_GOLDEN: "1" } : {};
  return runNode(jestArguments(projects, belowRoot(args)), { env });
}

/**
 * Turns the file names before the first option into patterns that match only below the repository
 * root. The path of the root itself may contain the same name.
 */
export function belowRoot(args: readonly string[], root: string = ROOT): readonly string[] {
  const first = args.findIndex((arg) => arg.startsWith("-"));
  const names = first === -1 ? args : args.slice(0, first);
  const folder = `${root.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")}/`;
  const patterns = names.map((name) =>
    name.startsWith("/") ? name : `${folder}.*${name.replace(/^\.\//, "")}`,
  );
  return [...patterns, ...args.slice(names.length)];
}

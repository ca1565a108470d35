// The command line and the life of the embedded program. Unlike `oaas dev`, it refuses a project
// with a fault, reloads nothing and writes nothing into the project's folder.
import { realpath } from "node:fs/promises";

import { Command } from "commander";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import type { ProjectServer } from "../dev/project-server.ts";
import { openServer } from "../dev/project-server.ts";
import { Problem } from "../problem.ts";
import type { Project } from "../project.ts";
import { openProject } from "../project.ts";
import { readSettings } from "../settings/file.ts";
import { parentOwner } from "./owner.ts";
import type { StartReport } from "./protocol.ts";

const SHUTDOWN_MS = 10_000;

interface Flags {
  readonly state: string;
}

/** Runs the program. `classProgram` has the arguments with which Node runs a class process. */
export async function runEmbedded(classProgram: readonly string[]): Promise<void> {
  await new Command("embedded")
    .description("Serves the classes of a project, for tests.")
    .argument("<folder>", "the project")
    .requiredOption("--state <folder>", "where objects are stored")
    .action((folder: string, flags: Flags) => run(folder, flags, classProgram))
    .parseAsync();
}

async function run(folder: string, flags: Flags, classProgram: readonly string[]): Promise<void> {
  const log = createLogger({ service: "oaas", level: "warn", format: "plain" });
  const owner = parentOwner(flags.state);
  const opening = open(folder, flags, classProgram, log);
  exitOnSignal({ steps: opening.then(({ server }) => server.shutdown), boundMs: SHUTDOWN_MS, log });
  void owner.gone.then(() => process.emit("SIGTERM", "SIGTERM"));
  owner.report(await opening.then(serve).catch(refusalOf));
}

interface Opened {
  readonly project: Project;
  readonly server: ProjectServer;
}

async function open(
  folder: string,
  flags: Flags,
  classProgram: readonly string[],
  log: Logger,
): Promise<Opened> {
  // Stack traces have real paths, and messages name the places below this one.
  const project = await openProject(await realpath(folder));
  process.chdir(project.folder);
  const { state } = flags;
  const options = { state, port: 0, classProgram, isReloading: false, log, tell };
  return { project, server: await openServer(project, options) };
}

async function serve({ project, server: { platform, files } }: Opened): Promise<StartReport> {
  await files.update();
  const { classes, problems } = files.state();
  if (problems.length > 0) return { kind: "refused", problem: problems.join("\n") };
  if (classes.length === 0) {
    const advice = 'a class is the default export of a file in this folder or below "src"';
    throw new Problem(`${project.folder} has no class`, advice);
  }
  const names = classes.map((id) => id.slice(id.lastIndexOf(".") + 1));
  await readSettings(project, names);
  platform.resumeCalls();
  return { kind: "ready", port: platform.port };
}

function refusalOf(cause: unknown): StartReport {
  const advice = cause instanceof Problem ? `\n  ${cause.advice}` : "";
  return { kind: "refused", problem: errorMessage(cause) + advice };
}

function tell(line: string): void {
  process.stdout.write(`${line}\n`);
}

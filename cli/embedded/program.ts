// The command line and the life of the embedded program. Unlike `oaas dev`, it refuses a project
// with a fault, reloads nothing and writes nothing into the project's folder.
import { randomUUID } from "node:crypto";
import { rmSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

import { Command, InvalidArgumentError, Option } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { createLogger } from "#workloads/platform/log/index.ts";
import { exitOnSignal } from "#workloads/platform/shutdown/index.ts";

import { openServer, type ProjectServer, type ServerOptions } from "../dev/project-server.ts";
import { Problem } from "../problem.ts";
import { openProject, type Project } from "../project.ts";
import { readSettings } from "../settings/file.ts";
import { endWithOwner, reportToOwner } from "./owner.ts";
import type { StartReport } from "./protocol.ts";

const SHUTDOWN_MS = 10_000;

interface Flags {
  readonly folder: string;
  readonly host: string;
  readonly port: number;
  readonly filesPort?: number;
  readonly allowHost?: readonly string[];
  readonly state?: string;
  readonly owned?: true;
}

/** Runs the program. `classProgram` has the arguments with which Node runs a class process. */
export async function runEmbedded(classProgram: readonly string[]): Promise<void> {
  await new Command("embedded")
    .description("Serves the classes of a project for tests. A caller can claim to be any user.")
    .option("--folder <folder>", "the project", ".")
    .option("--host <address>", "127.0.0.1, or 0.0.0.0 in a container", "127.0.0.1")
    .option("--port <port>", "port of the gateway; 0 picks a free one", portOf, 8080)
    .option("--files-port <port>", "port in the URLs of files; default: a free one", portOf)
    .option("--allow-host <name...>", "also answer at these names, such as that of the container")
    .option("--state <folder>", "keep objects and files here; default: remove them at the end")
    .addOption(new Option("--owned").hideHelp())
    .action((flags: Flags) => run(flags, classProgram))
    .parseAsync();
}

function portOf(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError("a port is a number from 0 to 65535.");
}

async function run(flags: Flags, classProgram: readonly string[]): Promise<void> {
  const log = createLogger({ service: "oaas", level: "warn", format: "plain" });
  const state = resolve(flags.state ?? join(tmpdir(), `oaas-embedded-${randomUUID()}`));
  const isOwned = flags.owned === true;
  if (isOwned || flags.state === undefined) {
    process.on("exit", () => rmSync(state, { recursive: true, force: true, maxRetries: 5 }));
  }
  const { folder, host, port, filesPort, allowHost: allowedHosts } = flags;
  const opening = open(folder, {
    state,
    host,
    port,
    filesPort,
    allowedHosts,
    classProgram,
    isReloading: false,
    log,
    tell,
  });
  exitOnSignal({ steps: opening.then(({ server }) => server.shutdown), boundMs: SHUTDOWN_MS, log });
  if (isOwned) endWithOwner();
  const report = await opening.then(serve).catch(refusalOf);
  if (isOwned) reportToOwner(report);
  else if (report.kind === "ready") tell(`ready on port ${report.port}`);
  else process.stderr.write(`error: ${report.problem}\n`, () => endProcess(1));
}

interface Opened {
  readonly project: Project;
  readonly server: ProjectServer;
}

async function open(folder: string, options: ServerOptions): Promise<Opened> {
  // Stack traces have real paths, and messages name the places below this one.
  const path = await realpath(folder).catch((cause: unknown) => {
    const advice = `in a container, mount the project: --volume "$PWD:${folder}:ro"`;
    throw new Problem(`there is no project: ${errorMessage(cause)}`, advice, { cause });
  });
  const project = await openProject(path);
  process.chdir(path);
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

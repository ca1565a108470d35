// The commands for a cluster: deploy and logs.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Command } from "commander";
import { InvalidArgumentError } from "commander";

import { parseObjectName } from "../calls/object-name.ts";
import { Problem } from "../problem.ts";
import { classFiles, openProject, packageNameOf } from "../project.ts";
import type { Project } from "../project.ts";
import { command } from "../command.ts";
import type { ProgramOf } from "../command.ts";
import { nameClass } from "../dev/class-name.ts";
import type { PackagedClass } from "./deploy.ts";

const DEPLOY_SECONDS = 180;
const LINES = 100;

interface ClusterFlags {
  readonly context?: string;
  readonly namespace?: string;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

/** Every class of the project, loaded once here, so that a broken one is told before it is sent. */
async function packagedClasses(
  project: Project,
  programOf: ProgramOf,
): Promise<readonly PackagedClass[]> {
  const files = await classFiles(project.folder);
  if (files.length === 0) {
    throw new Problem("there is no class in this folder", `write one: ${command("init NAME")}`);
  }
  const scratch = await mkdtemp(join(tmpdir(), "oaas-"));
  try {
    return await Promise.all(
      files.map(async (file) => {
        const named = await nameClass(file, { scratch, program: programOf("cli/dev/class/main") });
        if (named.kind === "named") return { name: named.name, source: file.source };
        throw new Problem(named.problem, "correct it and deploy again");
      }),
    );
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Adds the commands to the program. */
export function addClusterCommands(program: Command, programOf: ProgramOf): void {
  program
    .command("deploy")
    .description("serves the classes of this folder in the cluster of the kubeconfig")
    .option("--context <name>", "context of the kubeconfig")
    .option("-n, --namespace <name>", "namespace of the package")
    .option("--timeout <seconds>", "how long to wait until it is served", secondsOf, DEPLOY_SECONDS)
    .option("--force", "take over fields that another program has written", false)
    .option("--print", "print the package instead of applying it")
    .action(
      async (
        options: ClusterFlags & {
          readonly timeout: number;
          readonly force: boolean;
          readonly print?: true;
        },
      ) => {
        const project = await openProject(process.cwd());
        const target = options.print === true ? undefined : await clusterOf(options);
        const classes = await packagedClasses(project, programOf);
        const { afterDeploy, deploy, packageOf, packageText } = await import("./deploy.ts");
        if (target === undefined) {
          const { packageName: name } = project;
          process.stdout.write(packageText(packageOf(name, options.namespace, classes)));
          return;
        }
        const { config, namespace } = target;
        await deploy(config, packageOf(project.packageName, namespace, classes), {
          ...{ classes, force: options.force, timeoutMs: options.timeout * 1000 },
          tell: (line) => say(`waiting: ${line}`),
        });
        const names = classes.map(({ name }) => `${project.packageName}.${name}`);
        for (const line of afterDeploy(names)) say(line);
      },
    );
  program
    .command("logs <class>")
    .description("prints the logs of the pods of a class")
    .option("--context <name>", "context of the kubeconfig")
    .option("-n, --namespace <name>", "namespace of the package")
    .option("-f, --follow", "print new lines as they are logged", false)
    .option("--tail <lines>", "number of recent lines to print for each pod", linesOf, LINES)
    .action(
      async (
        cls: string,
        options: ClusterFlags & { readonly follow: boolean; readonly tail: number },
      ) => {
        const name = parseObjectName(cls, await packageNameOf(process.cwd()));
        const { config, namespace } = await clusterOf(options);
        const { printLogs } = await import("./logs.ts");
        await printLogs(config, { ...options, namespace, cls: name.cls }, say);
      },
    );
}

async function clusterOf({ context, namespace }: ClusterFlags) {
  const { openKubeConfig } = await import("./connection.ts");
  const config = openKubeConfig(context === undefined ? {} : { context });
  const current = config.getContextObject(config.getCurrentContext());
  return { config, namespace: namespace ?? current?.namespace ?? "default" };
}

function secondsOf(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("write seconds, from 1 to 99999.");
}

function linesOf(text: string): number {
  if (/^\d{1,7}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("write a number of lines.");
}

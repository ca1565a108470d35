// The commands for a cluster: build, deploy, check and logs.
import { InvalidArgumentError, type Command } from "commander";

import { printableLines } from "#api/base/index.ts";

import { withTarget } from "../calls/gateway-command.ts";
import { parseObjectName } from "../calls/object-name.ts";
import type { TargetOptions } from "../calls/target.ts";
import { confirm, isInteractive } from "../confirm.ts";
import { openProject, packageNameOf } from "../project.ts";
import { secondsOf } from "../seconds.ts";
import type { ProgramOf } from "../command.ts";
import type { Cluster } from "./kubeconfig.ts";
import { parseSince } from "./log-lines.ts";

const DEPLOY_SECONDS = 180;
const LINES = 100;

interface ClusterFlags {
  readonly context?: string;
  readonly namespace?: string;
}

interface DeployFlags extends ClusterFlags {
  readonly timeout: number;
  readonly force: boolean;
  readonly open: boolean;
  readonly yes: boolean;
  readonly serviceAccount?: string;
  readonly print?: true;
  readonly image?: string;
}

interface LogFlags extends ClusterFlags {
  readonly follow: boolean;
  readonly tail?: number;
  readonly since?: bigint;
}

function warn(line: string | undefined): void {
  if (line !== undefined) process.stderr.write(`warning: ${printableLines(line)}\n`);
}

function say(line: string): void {
  process.stdout.write(`${printableLines(line)}\n`);
}

async function deployFolder(options: DeployFlags, programOf: ProgramOf): Promise<void> {
  const project = await openProject(process.cwd());
  const { packageName } = project;
  const target = options.print === true ? undefined : await clusterOf(options);
  const [
    { readRules },
    { deploymentWarnings, readSettings },
    { packagedClasses, withImage },
    { afterDeploy, checkEntries, deploy, interleaveWarning, openWarning, packageOf, packageText },
  ] = await Promise.all([
    import("../rules/file.ts"),
    import("../settings/file.ts"),
    import("./classes.ts"),
    import("./deploy.ts"),
  ]);
  const rules = await readRules(project.folder);
  const program = programOf("cli/dev/class/main");
  const classes = withImage(await packagedClasses(project, program, warn), options.image, warn);
  for (const note of rules === undefined ? [] : checkEntries(rules, classes)) warn(note);
  const names = classes.map(({ name }) => name);
  const settings = await readSettings(project, names);
  for (const note of deploymentWarnings(settings, names)) warn(note);
  const namespace = target?.namespace ?? options.namespace;
  const document = packageOf(packageName, namespace, classes, rules, settings);
  if (target === undefined) {
    process.stdout.write(packageText(document, classes));
    warn(interleaveWarning(document, classes));
    warn(openWarning(document));
    return;
  }
  say(`deploying ${packageName} to context "${target.context}", namespace ${target.namespace}`);
  const user = { warn, confirm: isInteractive() && !options.yes ? confirm : undefined };
  const served = await deploy(target.config, document, {
    classes,
    force: options.force,
    open: options.open,
    timeoutMs: options.timeout * 1000,
    tell: (line) => say(`waiting: ${line}`),
    ...user,
    check: async () => {
      const { checkBeforeDeploy } = await import("../check/check.ts");
      const gateway = { ...options, namespace: target.namespace };
      await checkBeforeDeploy({ project, classes, program }, gateway, user);
    },
  });
  const ids = names.map((name) => `${packageName}.${name}`);
  for (const line of afterDeploy(ids, options)) say(line);
  warn(interleaveWarning(served, classes));
  warn(openWarning(served));
}

async function checkFolder(options: TargetOptions, programOf: ProgramOf): Promise<void> {
  const project = await openProject(process.cwd());
  const [{ packagedClasses }, { runCheck }] = await Promise.all([
    import("./classes.ts"),
    import("../check/check.ts"),
  ]);
  const program = programOf("cli/dev/class/main");
  const classes = await packagedClasses(project, program, warn);
  await runCheck({ project, classes, program }, options);
}

async function buildFolder(programOf: ProgramOf): Promise<void> {
  const project = await openProject(process.cwd());
  const [{ packagedClasses }, { writeImageContext }] = await Promise.all([
    import("./classes.ts"),
    import("../bundle/image.ts"),
  ]);
  const classes = await packagedClasses(project, programOf("cli/dev/class/main"), warn);
  for (const line of await writeImageContext(project, classes)) say(line);
}

/** Adds the commands to the program. */
export function addClusterCommands(program: Command, programOf: ProgramOf): void {
  program
    .command("build")
    .description("writes a Dockerfile for the classes with native packages or a large bundle")
    .action(() => buildFolder(programOf));
  program
    .command("deploy")
    .description("serves the classes of this folder in the cluster of the kubeconfig")
    .option("--context <name>", "context of the kubeconfig")
    .option("-n, --namespace <name>", "namespace of the package")
    .option("--timeout <seconds>", "how long to wait until it is served", secondsOf, DEPLOY_SECONDS)
    .option(
      "--force",
      "take over fields of other programs, remove their extra rules, and allow fewer migrations",
      false,
    )
    .option("--open", "allow removing the rules that the deployed package has", false)
    .option("-y, --yes", "do not ask before erasing removed classes or parking workflows", false)
    .option(
      "--service-account <name>",
      'check waiting workflows as this account; default: "default"',
    )
    .option("--image <reference>", 'the image that was built after "oaas build"', imageOf)
    .option("--print", "print the package and its ConfigMaps instead of applying them")
    .action((options: DeployFlags) => deployFolder(options, programOf));
  withTarget(program.command("check"))
    .description("replays a sample of the waiting workflows on the code of this folder")
    .action((options: TargetOptions) => checkFolder(options, programOf));
  program
    .command("logs <class>")
    .description("prints the logs of the pods of a class, in the order of their times")
    .option("--context <name>", "context of the kubeconfig")
    .option("-n, --namespace <name>", "namespace of the package")
    .option("-f, --follow", "print new lines as they are logged", false)
    .option(
      "--tail <lines>",
      `number of recent lines of each pod; default: ${LINES}, or all with --since`,
      linesOf,
    )
    .option("--since <time>", "only lines after a time, or of the last 30s, 15m, 2h or 1d", sinceOf)
    .action(async (cls: string, options: LogFlags) => {
      const { follow, since: sinceNs, tail = sinceNs === undefined ? LINES : undefined } = options;
      const name = parseObjectName(cls, await packageNameOf(process.cwd()));
      const { config, namespace } = await clusterOf(options);
      const { printLogs } = await import("./logs.ts");
      await printLogs(config, { namespace, cls: name.cls, follow, tail, sinceNs }, say);
    });
}

async function clusterOf(flags: ClusterFlags): Promise<Cluster & { readonly namespace: string }> {
  const { openCluster } = await import("./kubeconfig.ts");
  const cluster = openCluster(flags.context);
  return { ...cluster, namespace: flags.namespace ?? cluster.namespace ?? "default" };
}

function imageOf(text: string): string {
  if (/^[\w[][\w.:/@[\]-]{0,511}$/.test(text)) return text;
  throw new InvalidArgumentError("write an image as NAME@sha256:DIGEST or NAME:TAG.");
}

function sinceOf(text: string): bigint {
  const sinceNs = parseSince(text, Date.now());
  if (sinceNs !== undefined) return sinceNs;
  throw new InvalidArgumentError(
    "write a duration such as 15m or 1h30m, or a time such as 2026-03-01T12:00:00Z.",
  );
}

function linesOf(text: string): number {
  if (/^\d{1,7}$/.test(text)) return Number(text);
  throw new InvalidArgumentError("write a number of lines.");
}

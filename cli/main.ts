// The program `oaas`, also installed as `kubectl oaas`. It covers a class author's work from the
// first file to calls in a cluster. Each command loads only the modules that it needs.
import { Command, InvalidArgumentError } from "commander";

import { printableLines, VERSION } from "#api/base/index.ts";
import { endProcess, endWhenIdle } from "#api/node/exit.ts";

import { addCallCommands } from "./calls/commands.ts";
import { withTarget } from "./calls/gateway-command.ts";
import { CLOSED_PIPE_CODE, onClosedPipe } from "./closed-pipe.ts";
import type { ProgramOf } from "./command.ts";
import { addClusterCommands } from "./cluster/commands.ts";
import type { ConsoleOptions } from "./console/run.ts";
import { addDataCommands } from "./data/commands.ts";
import { addJoinCommand } from "./join/commands.ts";
import { Problem } from "./problem.ts";

interface DevFlags {
  readonly allowHost?: readonly string[];
  readonly port: number;
  readonly inspect?: number | true;
  readonly consolePort?: number;
  readonly seed?: readonly string[];
}

/** Runs a command line, without node and script; ends the process with code 1 if it fails. */
export async function runOaas(args: readonly string[], programOf: ProgramOf): Promise<void> {
  onClosedPipe(() => endProcess(CLOSED_PIPE_CODE));
  try {
    if (process.versions["pnp"] !== undefined) {
      throw new Problem(
        "oaas needs a node_modules folder, which Yarn's Plug'n'Play does not create",
        'run "yarn config set nodeLinker node-modules", and then "yarn install"',
      );
    }
    await oaasCommands(programOf).parseAsync(args, { from: "user" });
    endWhenIdle();
  } catch (cause: unknown) {
    if (!(cause instanceof Problem)) throw cause;
    process.stderr.write(printableLines(`error: ${cause.message}\n  ${cause.advice}\n`));
    endProcess(1);
  }
}

function say(lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${line}\n`).join(""));
}

/** The program with all its commands. docs/reference/cli.md is generated from it. */
export function oaasCommands(programOf: ProgramOf): Command {
  const program = new Command("oaas")
    .description("Classes in TypeScript whose fields are durable state.")
    .version(VERSION, "--version", "print the version")
    .showHelpAfterError("(--help lists the commands and options)");
  program
    .command("init <name>")
    .description('adds a class to this folder: "cart", or "shop.Cart" with the name of the package')
    .action(async (name: string) => {
      const { initClass } = await import("./init.ts");
      say(await initClass(process.cwd(), name));
    });
  program
    .command("dev")
    .description("serves the classes of this folder and reloads them when a file is saved")
    .option("-p, --port <port>", "port on this machine", portOf, 8080)
    .option(
      "--inspect [port]",
      "listen for a debugger; each further class uses the next port",
      portOf,
    )
    .option("--console-port <port>", "port of the web console; default: a free one", portOf)
    .option("--allow-host <name...>", "also answer at these names, such as that of a tunnel")
    .option("--seed <file...>", "import these JSON lines at the start; existing objects stay")
    .action(async ({ port, inspect, consolePort = 0, allowHost, seed }: DevFlags) => {
      const [{ openProject }, { runDev }] = await Promise.all([
        import("./project.ts"),
        import("./dev/dev.ts"),
      ]);
      await runDev(await openProject(process.cwd()), {
        allowedHosts: allowHost,
        port,
        inspectPort: inspect === true ? INSPECT_PORT : inspect,
        consolePort,
        seed,
        programOf,
      });
    });
  program
    .command("test [files...]")
    .description("runs tests written with node:test; default: every *.test.ts below this folder")
    .option("-w, --watch", "run a test again when a file that it imports is saved", false)
    .action(async (files: readonly string[], options: { readonly watch: boolean }) => {
      const { runTests } = await import("./tests/run.ts");
      process.exitCode = await runTests(files, programOf("cli/tests/hook/main"), options);
    });
  addKeyCommands(program.command("key").description("manages API keys"));
  addClusterCommands(program, programOf);
  addCallCommands(program);
  addDataCommands(program);
  addConsoleCommand(program, programOf);
  addJoinCommand(program);
  return program;
}

function addConsoleCommand(program: Command, programOf: ProgramOf): void {
  withTarget(program.command("console"), {
    namespace: "show only this namespace; default: all if permitted, else that of the context",
    gateway: "address of the cluster's gateway, http or https; default: port forwarding",
  })
    .description("serves a web console for packages, objects, calls and storage on this machine")
    .option("-p, --port <port>", "port on this machine; default: a free one", portOf)
    .action(async (options: ConsoleOptions) => {
      const { runConsole } = await import("./console/run.ts");
      say([await runConsole(options, programOf)]);
    });
}

function addKeyCommands(keys: Command): void {
  keys
    .command("create <name>")
    .description("prints a new API key once, and adds its hash to the rules of this folder")
    .action(async (name: string) => {
      const { createKey } = await import("./rules/key.ts");
      const { key, notes } = await createKey(process.cwd(), name);
      say([key]);
      process.stderr.write(notes.map((note) => `${note}\n`).join(""));
    });
}

/** The default port of Node's inspector, to which debuggers attach. */
const INSPECT_PORT = 9229;

function portOf(text: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw new InvalidArgumentError("a port is a number from 1 to 65535.");
}

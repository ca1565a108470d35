// The command runner of this machine.
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { constants } from "node:os";
import { basename } from "node:path";
import { withProgress } from "./progress.ts";
import type { CommandOptions, CommandResult, CommandRunner } from "./run.ts";

/** Programs that download, install or compile, and can take minutes. */
const SLOW_PROGRAMS = /^(apt-get|docker|go|kind|micromamba|npm|pip3|podman|python3|skopeo)$/;

/**
 * Starts programs found in PATH; a program that is not there gives code 127. While a slow program
 * runs and its output is not shown, progress lines go to stderr.
 */
export const hostRunner: CommandRunner = { run: runWithProgress };

function runWithProgress(
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const program = basename(argv[0] ?? "");
  const isShown = options.inherit === true || options.onStderr !== undefined;
  if (isShown || !SLOW_PROGRAMS.test(program)) return run(argv, options);
  // Only the subcommand is printed, because other arguments may hold credentials.
  const subcommand = argv
    .slice(1)
    .filter((arg) => /^(build|copy|create|download|install|load|pack|push|update)$/.test(arg));
  const say = (line: string): void => void process.stderr.write(`${line}\n`);
  return withProgress(say, [program, ...subcommand].join(" "), () => run(argv, options));
}

function run(argv: readonly string[], options: CommandOptions): Promise<CommandResult> {
  const [command, ...args] = argv;
  if (command === undefined) return Promise.reject(new TypeError("run: empty command"));
  const inherit = options.inherit === true;
  const inputFd = options.inputFile === undefined ? undefined : openSync(options.inputFile, "r");
  return new Promise((resolve) => {
    const child = spawn(command, args, {
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      env: { ...process.env, ...options.env },
      stdio: inherit ? "inherit" : [inputFd ?? "pipe", "pipe", "pipe"],
      ...(options.timeoutMs === undefined ? {} : { timeout: options.timeoutMs }),
      killSignal: "SIGKILL",
    });
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    child.stdout?.on("data", (chunk: Buffer) => stdout.push(chunk));
    child.stderr?.on("data", (chunk: Buffer) => {
      stderr.push(chunk);
      options.onStderr?.(chunk.toString());
    });
    // A program may exit without reading its input, so ignore EPIPE.
    child.stdin?.on("error", () => undefined);
    child.stdin?.end(options.input);
    let failure: Error | undefined;
    const done = (code: number): void => {
      if (inputFd !== undefined) closeSync(inputFd);
      const said = Buffer.concat(stderr).toString();
      resolve({
        code,
        stdout: Buffer.concat(stdout).toString(),
        stderr: failure === undefined ? said : `${said}${failure.message}`,
      });
    };
    child.on("error", (error) => {
      failure = error;
      if (child.pid === undefined) done(127);
    });
    child.on("close", (code, signal) => {
      if (child.pid === undefined) return;
      done(code ?? 128 + (signal === null ? 0 : constants.signals[signal]));
    });
  });
}

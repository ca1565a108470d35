// The commands of the runner. `check SOURCE FOLDER` compiles the source of a class and
// reports its methods, and with `--bundle` joins the parts of a bundle instead. `serve FOLDER`
// serves the result. `install FOLDER` copies this program for the image of a class.
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { cp, readFile } from "node:fs/promises";
import { basename, join } from "node:path";

import { Command, Option } from "commander";

import { errorMessage } from "#api/base/index.ts";
import { endProcess } from "#api/node/exit.ts";
import { encodeCodeReport, REPORT_BYTES_MAX } from "#api/workload/oaas/classes/code.ts";
import type { CodeReport } from "#api/workload/oaas/classes/code.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";

import { checkBundle, checkImage, checkSource, SourceError, storageProblemOf } from "./check.ts";
import { SUPERVISED_FLAG, type Progress } from "./crashes/supervisor.ts";
import { MODULE_FILE } from "./module-folder.ts";
import { serveClass } from "./serve.ts";
import { logUnhandledErrors } from "./unhandled.ts";

/** Kubernetes shows this file's content as the container's termination message. */
const TERMINATION_LOG = "/dev/termination-log";
const TOO_LONG = `its methods and indexes take over ${REPORT_BYTES_MAX} bytes to list: split it`;

function tell(text: string): void {
  const bytes = Buffer.from(text).subarray(0, REPORT_BYTES_MAX);
  if (existsSync(TERMINATION_LOG)) writeFileSync(TERMINATION_LOG, bytes);
  process.stdout.write(`${text}\n`);
}

interface CheckFlags {
  readonly bundle?: string;
  readonly parts: string;
  readonly image?: true;
}

async function checkCode(source: string, path: string, flags: CheckFlags): Promise<CodeReport> {
  const { bundle: sha256, parts, image } = flags;
  if (sha256 === undefined) {
    return await checkSource(await readFile(source, "utf8"), basename(source), path);
  }
  if (image) return await checkImage(source, sha256, path);
  return await checkBundle({ folder: source, parts: Number(parts), sha256 }, path);
}

async function check(
  env: NodeJS.ProcessEnv,
  source: string,
  folder: string,
  flags: CheckFlags,
): Promise<void> {
  try {
    const report = await checkCode(source, join(folder, MODULE_FILE), flags);
    const problem = storageProblemOf(report, env);
    if (problem !== undefined) throw new SourceError(problem);
    const text = encodeCodeReport({ ...report, callFormat: CALL_FORMAT });
    if (text.length > REPORT_BYTES_MAX) throw new SourceError(TOO_LONG);
    tell(text);
    // Exit explicitly, because the module may have started timers or connections.
    endProcess(0);
  } catch (cause: unknown) {
    tell(errorMessage(cause));
    endProcess(1);
  }
}

/** Serves on the socket that the supervisor sends. */
async function serve(env: NodeJS.ProcessEnv, folder: string): Promise<void> {
  // If the supervisor was killed, no other process would end this one.
  process.on("disconnect", () => process.kill(process.pid, "SIGKILL"));
  if (!process.connected) throw new Error("the supervisor has ended");
  const [, socket] = (await once(process, "message")) as [unknown, object];
  const report = (progress: Progress): void => void process.send?.(progress);
  await serveClass(join(folder, MODULE_FILE), env, {
    socket,
    onFirstCall: () => report("called"),
  });
  report("serving");
}

/** Runs the command of the command line. */
export async function runCommand(env: NodeJS.ProcessEnv): Promise<void> {
  process.setSourceMapsEnabled(true);
  const program = new Command("runner").description("Runs a class of objects from its source.");
  program
    .command("check <source> <folder>")
    .description("compiles a TypeScript file into the folder and reports the methods of its class")
    .option(
      "--bundle <sha256>",
      "the source is a folder with the parts of the bundle of this digest",
    )
    .option("--parts <count>", "number of parts of the bundle", "1")
    .option("--image", "the source is the folder of an image that holds the bundle")
    .action(check.bind(undefined, env));
  program
    .command("install <folder>")
    .description("copies this program into the folder, from which the image of a class starts it")
    .action((folder: string) => cp(import.meta.dirname, folder, { recursive: true }));
  program
    .command("serve <folder>")
    .description("serves the class that check has compiled, as functions over gRPC")
    .addOption(new Option(SUPERVISED_FLAG).hideHelp())
    .action(serve.bind(undefined, env));
  logUnhandledErrors();
  await program.parseAsync().catch((cause: unknown) => {
    process.stderr.write(`runner: ${errorMessage(cause)}\n`);
    endProcess(1);
  });
}

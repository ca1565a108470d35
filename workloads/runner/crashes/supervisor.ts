// Replaces the serving process of a pod when a call has ended it. Kubernetes would restart the
// container only after a growing pause, and the port would be closed meanwhile.
//
// Every pod pays for this process, so it imports neither the SDK nor the logger.
// Source: docs/design/calls.md.
import { spawn, type ChildProcess } from "node:child_process";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { close as closeInspector } from "node:inspector";
import { constants } from "node:os";

import { hostToBind } from "#api/base/any-host.ts";
import { endProcess } from "#api/node/exit.ts";
import { parseFunctionEnv } from "#api/workload/oaas/programs/function.ts";

import { keepSocket, type KeptSocket } from "./kept-socket.ts";

/** Marks the command line of the serving process. */
export const SUPERVISED_FLAG = "--supervised";

/** The messages of a serving process: it listens, and it has received its first call. */
export type Progress = "serving" | "called";

/** After this many successive losses without a call, the code is broken and the pod must say so. */
const IDLE_LOSSES_MAX = 3;
/** A replacement has as long to load as the startup probe gives the first process. */
const START_MS = 120_000;

/**
 * Runs Node with these arguments, again and again, and never returns. Exits with the child's code
 * after a signal, if the first child does not serve, or if children keep ending without a call.
 */
export async function supervise(args: readonly string[], env: NodeJS.ProcessEnv): Promise<never> {
  // With --inspect in NODE_OPTIONS, the debugger's port belongs to the process of the class.
  closeInspector();
  const socket = await bind(env).catch((cause: unknown) => {
    logError("the functions did not start", { error: String(cause) });
    endProcess(1);
  });
  let child: ChildProcess | undefined;
  let isEnding = false;
  const forward = (signal: NodeJS.Signals): void => {
    isEnding = true;
    socket.close();
    child?.kill(signal);
  };
  process.on("SIGTERM", forward).on("SIGINT", forward);
  let idleLosses = 0;
  for (let isFirst = true; ; isFirst = false) {
    // Its own process group keeps a terminal's signal from reaching the child twice.
    child = spawn(process.execPath, args, { stdio: [0, 1, 2, "ipc"], detached: true });
    socket.sendTo(child, "socket");
    const { code, progress } = await ended(child, isFirst);
    idleLosses = progress === "called" ? 0 : idleLosses + 1;
    if (isEnding || (isFirst && progress === undefined)) endProcess(code);
    if (idleLosses === IDLE_LOSSES_MAX) {
      logError(`the process has ended ${IDLE_LOSSES_MAX} times without a call`, { code });
      endProcess(code || 1);
    }
    logError("the process has ended and starts again", { code });
  }
}

async function bind(env: NodeJS.ProcessEnv): Promise<KeptSocket> {
  const parsed = parseFunctionEnv(env);
  if (parsed.kind === "invalid") {
    for (const problem of parsed.problems) process.stderr.write(`class: ${problem}\n`);
    endProcess(2);
  }
  const { host, port } = parsed.config;
  const name = host && hostToBind(host);
  return keepSocket(name && (await lookup(name)).address, port);
}

/** Waits for the end of a child. Its code is 128 plus the signal's number if it was killed. */
async function ended(
  child: ChildProcess,
  isFirst: boolean,
): Promise<{ readonly code: number; readonly progress: Progress | undefined }> {
  let progress: Progress | undefined;
  const late = isFirst ? undefined : setTimeout(() => child.kill("SIGKILL"), START_MS);
  child.on("message", (message) => {
    // The class's own code can send messages too.
    if (message !== "serving" && message !== "called") return;
    progress = message;
    clearTimeout(late);
  });
  // Unlike "exit", this event follows the child's last message.
  await once(child, "close");
  clearTimeout(late);
  const { exitCode, signalCode } = child;
  return { code: exitCode ?? 128 + constants.signals[signalCode ?? "SIGKILL"], progress };
}

function logError(message: string, fields: object): void {
  const head = { level: "error", time: new Date().toISOString(), service: "class" };
  process.stderr.write(`${JSON.stringify({ ...head, ...fields, message })}\n`);
}

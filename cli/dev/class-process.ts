// Runs one version of a class in its own process, from loading the compiled module until the
// process ends.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";

import { FUNCTION_ENV, SERVED_MESSAGE } from "#api/workload/oaas/programs/function.ts";
import type { IndexDefinition } from "#api/oaas/v1alpha1/index.ts";
import { ATTEMPT_MS_MAX } from "#api/workload/oaas/calls/attempts.ts";
import type { CodeMethod } from "#api/workload/oaas/classes/code.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { keepSocket, type KeptSocket } from "#workloads/runner/crashes/kept-socket.ts";
import { availableMib } from "#workloads/runner/crashes/process-limits.ts";

import { ENDING_MESSAGES, type ClassOrder, type ClassReport } from "./class/messages.ts";

/** The timeout for starting the process, generous enough for a very busy machine. */
const START_MS = 120_000;
/**
 * The timeout for loading the module. It exceeds the runner's, so only an endless loop reaches it.
 */
const LOAD_MS = 12_000;
/** How long a process may take to end, or a replaced one to show that it is not blocked. */
const DRAIN_MS = 5000;
/** Keeps a method that allocates without end from filling the developer's machine. */
const MEMORY_LIMIT_MIB = 4096;

/** The options with which every class process of a project is started. */
export interface ClassHostOptions {
  /** The arguments with which Node runs cli/dev/class/main. */
  readonly program: readonly string[];
  /** The folder of Node's compile cache. */
  readonly compileCache: string;
  /** host:port of the data service and of the gateway. */
  readonly dataService: string;
  readonly gateway: string;
}

/** Starts a process that waits for a class to serve. */
export function startHost(options: ClassHostOptions): ChildProcess {
  return spawn(process.execPath, options.program, {
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    env: {
      [RUNNER_ENV.memoryLimitMib]: String(Math.min(MEMORY_LIMIT_MIB, availableMib())),
      ...process.env,
      NODE_COMPILE_CACHE: options.compileCache,
      [FUNCTION_ENV.port]: "0",
      [FUNCTION_ENV.callTimeoutMs]: String(ATTEMPT_MS_MAX),
      [FUNCTION_ENV.odgmService]: options.dataService,
      [RUNNER_ENV.gateway]: options.gateway,
    },
  });
}

/** One version of a class, and the settings for serving it. */
export interface ClassVersion {
  /** Compiled module. */
  readonly module: string;
  /** Folder of the project. */
  readonly folder: string;
  /** Name of the source in messages. */
  readonly file: string;
  /** Package of the class. */
  readonly packageName: string;
  /** Is called with each line that the process prints. */
  readonly print: (line: string) => void;
  /** Cancels the start of this version. */
  readonly signal: AbortSignal;
  /** The socket of the ended process that this one replaces. A failed start closes it. */
  readonly socket?: KeptSocket | undefined;
}

/** A running process that serves one version of a class. */
export interface ClassProcess {
  /** Wire id "package.Class". */
  readonly name: string;
  readonly methods: readonly CodeMethod[];
  readonly indexes: readonly IndexDefinition[];
  /** The length of its list of migrations. */
  readonly migrations: number;
  readonly url: string;
  readonly revision: string;
  /** Stays open until `stop`, also if the process ends before. */
  readonly socket: KeptSocket;
  readonly wasCalled: () => boolean;
  /** Resolves with the exit code or signal when the process has ended. */
  readonly ended: Promise<string>;
  /** Opens the debugger on `port`, or closes it if `port` is undefined. */
  inspect(port: number | undefined): void;
  /** Gives running calls some time to finish, then ends the process. */
  stop(): Promise<void>;
  /** Like `stop`, but a process that is not blocked goes on until its calls have finished. */
  retire(): Promise<void>;
}

/** The result of starting a version. */
export type ClassStart =
  | { readonly kind: "serves"; readonly process: ClassProcess }
  | { readonly kind: "refused"; readonly problem: string };

/** Serves a version in a waiting process. Resolves once it can be called, or with the problem. */
export async function startClass(child: ChildProcess, version: ClassVersion): Promise<ClassStart> {
  const { module, folder, file, packageName, print, signal } = version;
  const { socket = keepSocket("127.0.0.1", 0) } = version;
  let wasCalled = false;
  const ended = once(child, "exit").then(([code, by]) => (by === null ? `code ${code}` : `${by}`));
  const problem = Promise.withResolvers<ClassStart>();
  const report = Promise.withResolvers<Extract<ClassReport, { kind: "loaded" }>>();
  child.on("message", (message: ClassReport) => {
    if (message.kind === "loaded") report.resolve(message);
    else if (message.kind === "refused") problem.resolve(message);
    else if (message.kind === "called") wasCalled = true;
    else watchLoading();
  });
  let isDraining = false;
  const port = readLines(child, print, () => (isDraining = true));
  let isLoading = true;
  const giveUp = (text: string) => (): void => {
    if (!isLoading) return;
    child.kill("SIGKILL");
    problem.resolve({ kind: "refused", problem: `${file}: ${text}` });
  };
  let timer = setTimeout(giveUp("the process of the class does not start"), START_MS);
  const watchLoading = (): void => {
    clearTimeout(timer);
    const text = `not loaded within ${LOAD_MS / 1000} s: check for an infinite loop`;
    timer = setTimeout(giveUp(text), LOAD_MS);
  };
  signal.addEventListener("abort", giveUp("there is a newer version"), { once: true });
  void ended.then((by) => {
    // Defer the refusal, so that the process's own last messages are handled first.
    setImmediate(giveUp(`the process of the class has ended (${by}) while it was loaded`));
  });
  socket.sendTo(child, { kind: "serve", module, folder, file, packageName } satisfies ClassOrder);
  const serving = Promise.all([report.promise, port]).then(([loaded, at]): ClassStart => {
    const about = { loaded, port: at, ended, socket, wasCalled: () => wasCalled };
    return { kind: "serves", process: running(child, about, () => isDraining) };
  });
  const started = await Promise.race([serving, problem.promise]);
  isLoading = false;
  clearTimeout(timer);
  if (started.kind === "refused") socket.close();
  return started;
}

function order(child: ChildProcess, what: ClassOrder): void {
  // Ignore send errors: a process that has ended is reported by its own event.
  if (child.connected) child.send(what, () => undefined);
}

function running(
  child: ChildProcess,
  about: Pick<ClassProcess, "ended" | "socket" | "wasCalled"> & {
    readonly loaded: Extract<ClassReport, { kind: "loaded" }>;
    readonly port: number;
  },
  isDraining: () => boolean,
): ClassProcess {
  const { loaded, port, ended, socket, wasCalled } = about;
  const end = async (mayGoOn: () => boolean): Promise<void> => {
    if (!child.killed) {
      socket.close();
      child.kill("SIGTERM");
    }
    await Promise.race([ended, delay(DRAIN_MS, undefined, { ref: false })]);
    if (mayGoOn()) return;
    child.kill("SIGKILL");
    await ended;
  };
  return {
    name: loaded.name,
    revision: loaded.revision,
    methods: loaded.methods,
    indexes: loaded.indexes,
    migrations: loaded.migrations,
    url: `http://127.0.0.1:${port}`,
    socket,
    wasCalled,
    ended,
    inspect: (inspectPort) => {
      order(child, {
        kind: "inspect",
        ...(inspectPort === undefined ? {} : { port: inspectPort }),
      });
    },
    stop: () => end(() => false),
    retire: () => end(isDraining),
  };
}

/** Passes on the lines that the process prints. Resolves with its port once it serves. */
function readLines(
  child: ChildProcess,
  print: (line: string) => void,
  onEnding: () => void,
): Promise<number> {
  return new Promise((resolve) => {
    for (const input of [child.stdout, child.stderr]) {
      if (input === null) continue;
      createInterface({ input }).on("line", (line) => {
        const port = servedPort(line);
        if (port !== undefined) resolve(port);
        else if (isEnding(line)) onEnding();
        else print(line);
      });
    }
  });
}

function isEnding(line: string): boolean {
  return ENDING_MESSAGES.some((message) => line.includes(`"message":"${message}"`));
}

function servedPort(line: string): number | undefined {
  if (!line.includes(SERVED_MESSAGE)) return undefined;
  const { port } = JSON.parse(line) as { readonly port?: unknown };
  return typeof port === "number" ? port : undefined;
}

// The real ost program as a process, over loopback, on a folder of its own.
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ostPoolThreads } from "#api/workload/rawstor/ost.ts";
import { childrenOf } from "#test/support/child-processes.ts";
import { DISK_NODE_ARGS, type SimulatedDisk } from "#test/support/disk/index.ts";
import type { ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import type { OstClient } from "#workloads/rawstor/index.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
/** The program as `npm run workload -- ost` runs it. */
export const OST_MAIN = join(ROOT, "workloads", "ost", "main.ts");

/** The Node arguments that load the current mutant of hack/mutants into the program. */
export const MUTANT_NODE_ARGS: readonly string[] =
  (process.env["OAAS_MUTANT"] ?? "") === ""
    ? []
    : ["--import", join(ROOT, "hack/mutants/hook.mjs")];

/** Key of the cluster's targets in tests. */
export const KEY = Buffer.from("0123456789abcdef0123456789abcdef");

/** A file with {@link KEY} in `folder`. */
export function keyFile(folder: string): string {
  const path = join(folder, "cluster.key");
  writeFileSync(path, `${KEY.toString()}\n`);
  return path;
}

/** How the program ended, and all that it logged. */
export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stderr: string;
}

/** A running program. */
export interface OstProcess {
  readonly pid: number;
  readonly port: number;
  /** The health port, if the target was started with one. */
  readonly healthPort: number;
  kill(signal: NodeJS.Signals): void;
  readonly ended: Promise<Ended>;
}

/** Options for starting the target process. */
export interface StartOptions {
  readonly dataDir: string;
  readonly args?: readonly string[];
  /** Forbids formatting the disk. If absent, the target may format it. */
  readonly noFormat?: boolean;
  /** Command to put in front, for example strace. */
  readonly wrapper?: readonly string[];
  /** The program of another release. */
  readonly main?: string;
  /** Puts the files in `dataDir`, which must exist, on this disk. */
  readonly disk?: SimulatedDisk;
}

const started = new Set<ChildProcess>();

function spawnOst(options: StartOptions): {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  readonly lines: { text: string };
} {
  const { dataDir, args = [], noFormat = false, wrapper = [], disk } = options;
  const node = [
    process.execPath,
    ...MUTANT_NODE_ARGS,
    ...(disk === undefined ? [] : DISK_NODE_ARGS),
  ];
  const command = [...wrapper, ...node, options.main ?? OST_MAIN, "--data", dataDir];
  if (!noFormat) command.push("--format");
  command.push("--listen", "127.0.0.1:0", ...args);
  const [program = "", ...rest] = command;
  const child = spawn(program, rest, {
    // If the size of the thread pool is set, the program need not re-execute itself.
    env: { UV_THREADPOOL_SIZE: String(ostPoolThreads), ...process.env, ...disk?.envOf(dataDir) },
    stdio: ["ignore", "ignore", "pipe", disk === undefined ? "ignore" : "ipc"],
  });
  disk?.attach(child);
  started.add(child);
  const lines = { text: "" };
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    lines.text += text;
  });
  const ended = new Promise<Ended>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (code, signal) => {
      started.delete(child);
      resolve({ code, signal, stderr: lines.text });
    });
  });
  return { child, ended, lines };
}

/** A wrapper that makes a system call on one file fail. */
export function failing(path: string, fault: string): readonly string[] {
  return ["strace", "-f", "-qq", "-o", "/dev/null", "-P", path, "-e", `inject=${fault}`];
}

/** Signals the program itself, even behind a wrapper. Killing strace would leave it running. */
function signalProgram(child: ChildProcess, signal: NodeJS.Signals): void {
  const wrapper = child.spawnfile !== process.execPath;
  const inner = wrapper ? childrenOf(child.pid ?? 0) : [];
  if (inner.length === 0) child.kill(signal);
  for (const pid of inner) process.kill(pid, signal);
}

/** Starts ost and resolves when it serves. Rejects with its log if it exits instead. */
export async function startOst(options: StartOptions): Promise<OstProcess> {
  const { child, ended, lines } = spawnOst(options);
  const port = await new Promise<number>((resolve, reject) => {
    child.stderr?.on("data", () => {
      const match = /serving host=\S+ port=(\d+)/.exec(lines.text);
      if (match !== null) resolve(Number(match[1]));
    });
    void ended.then(({ code, stderr }) => {
      reject(new Error(`ost ended with ${String(code)}:\n${stderr}`));
    }, reject);
  });
  const health = /serving health port=(\d+)/.exec(lines.text);
  return {
    pid: child.pid ?? 0,
    port,
    healthPort: Number(health?.[1] ?? 0),
    kill: (signal) => {
      signalProgram(child, signal);
    },
    ended,
  };
}

/** Runs the target for a test in which it is expected to exit by itself. */
export function runOst(options: StartOptions): Promise<Ended> {
  return spawnOst(options).ended;
}

/** Sends SIGTERM, and waits for the exit. */
export async function stopOst(ost: OstProcess): Promise<Ended> {
  ost.kill("SIGTERM");
  return ost.ended;
}

/** Tracks the folders and processes of a test. Clear it in afterEach. */
export class Scratch {
  readonly #folders: string[] = [];

  /** A new empty folder. */
  folder(): string {
    const folder = mkdtempSync(join(tmpdir(), "ost-"));
    this.#folders.push(folder);
    return folder;
  }

  async clear(): Promise<void> {
    for (const child of started) {
      const closed = new Promise((resolve) => child.once("close", resolve));
      signalProgram(child, "SIGKILL");
      await closed;
    }
    for (const folder of this.#folders.splice(0)) rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns all object ids that the target lists. */
export async function allIds(client: OstClient): Promise<readonly ObjectId[]> {
  const ids: ObjectId[] = [];
  for await (const id of client.listAll()) ids.push(id);
  return ids;
}

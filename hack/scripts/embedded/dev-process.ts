// The `oaas dev` of an embedded platform. Its output goes to the standard output of this process.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { ROOT } from "./control.ts";

const START_TIMEOUT_MS = 150_000;
/** The last line of a start, with or without the console's address. */
const STARTED = /^console: (\S+)|^warning: the console has not started/;
const ERROR_LINES = 10;

/** One run of the dev process, from its start to its exit. */
export class DevProcess {
  /**
   * Resolves to the console's address once the classes are served. Rejects if the process ends
   * first.
   */
  readonly started: Promise<string | undefined>;
  readonly #child: ChildProcess;

  constructor(project: string, port: number) {
    const args = [join(ROOT, "bin", "oaas.mjs"), "dev", "--port", String(port)];
    const child = spawn(process.execPath, args, { cwd: project, windowsHide: true });
    const timer = setTimeout(() => child.kill("SIGKILL"), START_TIMEOUT_MS);
    let lastLines: readonly string[] = [];
    this.#child = child;
    this.started = new Promise<string | undefined>((resolve, reject) => {
      const onLine = (line: string): void => {
        console.log(line);
        lastLines = [...lastLines, line].slice(-ERROR_LINES);
        const match = STARTED.exec(line);
        if (match !== null) resolve(match[1]);
      };
      for (const input of [child.stdout, child.stderr])
        createInterface({ input }).on("line", onLine);
      child.once("error", reject);
      child.once("close", () =>
        reject(new Error(`oaas dev did not start:\n${lastLines.join("\n")}`)),
      );
    }).finally(() => clearTimeout(timer));
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** `oaas dev` bounds its own shutdown, and the processes of its classes end with it. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    if (!this.isRunning) return;
    const ended = once(this.#child, "exit");
    this.#child.kill(signal);
    await ended;
  }
}

// `oaas dev` in a folder where the package is installed, as its user starts and edits it.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { delimiter, dirname, join } from "node:path";

import { waitUntil } from "./wait.ts";

/**
 * The deadline for a save to go live on a busy machine. Normally it takes a fraction of a second.
 */
const LIVE_MS = 60_000;

/** The environment of a shell with this Node first. */
export const SHELL_ENV: NodeJS.ProcessEnv = {
  ...process.env,
  PATH: [dirname(process.execPath), process.env["PATH"]].join(delimiter),
  NODE_OPTIONS: "",
};

/** A running `oaas dev`. */
export class OaasDev {
  #output = "";
  readonly #child: ChildProcess;
  #seen = 0;

  constructor(folder: string, port: number, ...flags: readonly string[]) {
    const command = join(folder, "node_modules/.bin/oaas");
    const args = ["dev", "--port", String(port), ...flags];
    this.#child = spawn(command, args, { cwd: folder, env: SHELL_ENV });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on("data", (chunk: Buffer) => (this.#output += chunk.toString("utf8")));
    }
  }

  /** Everything that the process has printed. */
  get output(): string {
    return this.#output;
  }

  /** Waits until this text is printed after the text that was last waited for. */
  async prints(text: string): Promise<void> {
    await waitUntil(
      () => this.#output.includes(text, this.#seen) || this.#child.exitCode !== null,
      { deadlineMs: LIVE_MS, what: `"${text}"` },
    ).catch((cause: unknown) => {
      throw new Error(`no "${text}" in\n${this.#output.slice(this.#seen)}`, { cause });
    });
    if (!this.#output.includes(text, this.#seen)) {
      throw new Error(`oaas dev has ended:\n${this.#output}`);
    }
    this.#seen = this.#output.indexOf(text, this.#seen) + text.length;
  }

  /** Stops the process, by default as Ctrl-C does, and returns the exit code. */
  async stop(signal: NodeJS.Signals = "SIGINT"): Promise<unknown> {
    const ended = once(this.#child, "exit");
    this.#child.kill(signal);
    const [code] = (await ended) as readonly unknown[];
    return code;
  }
}

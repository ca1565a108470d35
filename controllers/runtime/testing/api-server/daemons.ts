// Runs the programs of a test API server so that they never outlive the test, even one that is
// killed. Beside each program, a shell waits for the end of a pipe from this process. It then
// removes the temporary folder and kills its own process group.
import { spawn } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage } from "#api/base/index.ts";

const GUARD = 'exec 3<&0; (read -r line <&3; rm -rf "$0"; kill -KILL 0) & exec "$@"';
const LOG_LENGTH_MAX = 4000;
const WAIT_MS = 60_000;
const POLL_MS = 50;

/** Programs that share a temporary folder, and end together. */
export class Daemons {
  /** The working directory of the programs, which only this user can read. */
  readonly folder = mkdtempSync(resolve(tmpdir(), "api-server-"));
  readonly #stops: (() => Promise<void>)[] = [];
  /** The latest output of all programs. */
  #log = "";
  /** Set when the first program ends. */
  #failure: string | undefined;

  start(program: string, args: readonly string[]): void {
    const child = spawn("/bin/sh", ["-c", GUARD, this.folder, program, ...args], {
      cwd: this.folder,
      // The guard needs a process group of its own.
      detached: true,
      stdio: ["pipe", "ignore", "pipe"],
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#log = (this.#log + text).slice(-LOG_LENGTH_MAX);
    });
    child.on("error", (error) => (this.#failure ??= `cannot start ${program}: ${error.message}`));
    child.on(
      "close",
      (code, signal) => (this.#failure ??= `${program} ended with ${code ?? signal}`),
    );
    const closed = new Promise<void>((done) => void child.on("close", () => done()));
    this.#stops.push(() => {
      child.stdin.destroy();
      return closed;
    });
  }

  /** Repeats `probe` while it rejects. Throws with the log when a program ends or time runs out. */
  async waitFor(what: string, probe: () => Promise<unknown>): Promise<void> {
    const deadlineMs = performance.now() + WAIT_MS;
    for (;;) {
      try {
        await probe();
        return;
      } catch (cause: unknown) {
        if (this.#failure !== undefined || performance.now() > deadlineMs) {
          const why = this.#failure ?? errorMessage(cause);
          throw new Error(`${what} did not become ready: ${why}\n${this.#log}`, { cause });
        }
      }
      await delay(POLL_MS);
    }
  }

  /** Resolves when the programs and the folder are gone. */
  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()));
    await rm(this.folder, { recursive: true, force: true });
  }
}

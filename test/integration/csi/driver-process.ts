// The real programs of a node on this machine: a target, the keeper, the driver. Needs root,
// /dev/fuse and loop devices; clear() removes what a test leaves behind, including mounts and loop
// devices.
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Scratch, startOst, type OstProcess } from "../../conformance/ost/ost-process.ts";

const MAIN = join(import.meta.dirname, "..", "..", "..", "workloads", "csi-driver", "main.ts");

/** The node of a single test. Tests share no state. */
export class NodeOfTest {
  readonly #scratch = new Scratch();
  readonly #started: ChildProcess[] = [];
  readonly folder = this.#scratch.folder();
  readonly disk = this.#scratch.folder();
  readonly socket = `${this.folder}/csi.sock`;

  /** Starts a target. With `port`, it takes the place of one that was killed. */
  async target(port = 0): Promise<OstProcess> {
    const args = ["--listen", `127.0.0.1:${String(port)}`];
    return await startOst({ dataDir: this.disk, args });
  }

  keeper(): Promise<ChildProcess> {
    return this.#start("keeper");
  }

  /**
   * Starts the driver. Resolves when it answers and has begun to take over the keeper's volumes.
   */
  driver(flags: readonly string[] = []): Promise<ChildProcess> {
    // Most tests write at the staging path, without a pod.
    return this.#start("all", ["--unused-seconds=3600", ...flags]);
  }

  async #start(mode: string, flags: readonly string[] = []): Promise<ChildProcess> {
    const sockets = ["--socket", this.socket, "--keeper-socket", `${this.folder}/keeper.sock`];
    const args = [MAIN, "--mode", mode, "--node", "node-1", ...sockets, ...flags];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.#started.push(child);
    let log = "";
    await new Promise<void>((resolve, reject) => {
      child.stderr.setEncoding("utf8").on("data", (text: string) => {
        log += text;
        if (/ serving mode=/.test(log)) resolve();
      });
      child.once("close", () => reject(new Error(`${mode} ended:\n${log}`)));
    });
    return child;
  }

  /** Unmounts, and ends every process; loop devices go with their last user. */
  async clear(): Promise<void> {
    const mounts = readFileSync("/proc/self/mounts", "utf8").split("\n");
    const paths = mounts.map((line) => line.split(" ")[1] ?? "");
    for (const path of paths.filter((one) => one.startsWith(this.folder)).reverse()) {
      execFileSync("umount", ["-l", path]);
    }
    for (const child of this.#started.reverse()) await end(child, "SIGKILL");
    await this.#scratch.clear();
  }
}

/** Ends a program and waits for it. */
export async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const closed = new Promise((resolve) => child.once("close", resolve));
  child.kill(signal);
  await closed;
}

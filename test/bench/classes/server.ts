// A server of the counter class: its processes, and calls of single counters.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";

import { tail } from "#hack/cluster/run.ts";
import { childrenOf } from "#test/support/child-processes.ts";
import { cpuSeconds } from "#test/bench/operator/proc.ts";
import { waitUntil } from "#test/support/wait.ts";

/**
 * `add` increments a counter, `steps` does so after three steps, `post` after adding a row, and
 * `read` only reads it. These return its value. `order` is a workflow of three steps, each of which
 * uses the previous result. `nested` is a workflow that calls `add` three times. Both return 45
 * under their loads. The last three belong to the class of the benchmark `overload`.
 */
export type CounterMethod =
  | "add"
  | "steps"
  | "post"
  | "read"
  | "order"
  | "nested"
  | "work"
  | "spread"
  | "runs";

/** A process of a server. The figures of processes with the same name are added up. */
export interface NamedProcess {
  readonly name: string;
  readonly pid: number;
}

const START_MS = 180_000;
const STOP_MS = 10_000;

/** One of the servers that are compared. */
export class Server {
  readonly name: string;
  readonly url: string;
  /** The path of a call. */
  readonly pathOf: (object: string, method: CounterMethod) => string;
  /** The headers of every call. The code that starts the server may add some. */
  readonly headers: Record<string, string> = {};
  readonly #children: ChildProcess[] = [];
  readonly #processes: NamedProcess[] = [];
  /** The most recent output of the processes. */
  #output = "";

  constructor(name: string, port: number, pathOf: Server["pathOf"]) {
    this.name = name;
    this.url = `http://127.0.0.1:${port}`;
    this.pathOf = pathOf;
  }

  /** Starts one of the server's processes. */
  spawn(
    name: string,
    argv: readonly string[],
    cwd: string,
    env: NodeJS.ProcessEnv = process.env,
  ): void {
    const [program = "", ...args] = argv;
    const child = spawn(program, args, { cwd, env, stdio: ["ignore", "pipe", "pipe"] });
    const note = (text: unknown): void => {
      this.#output = tail(`${this.#output}\n${String(text)}`);
    };
    child.on("error", note);
    for (const stream of [child.stdout, child.stderr]) stream.on("data", note);
    this.#children.push(child);
    this.include(name, child.pid ?? 0);
  }

  /** Includes a process in {@link processes} that `spawn` has not started. */
  include(name: string, pid: number): void {
    this.#processes.push({ name, pid });
  }

  /** All processes. The children of `oaas dev` and of a runner run the classes. */
  processes(): readonly NamedProcess[] {
    return this.#processes.flatMap((parent) => [
      parent,
      ...childrenOf(parent.pid).map((pid) => ({ name: "runner", pid })),
    ]);
  }

  /** Repeats a request until it succeeds. Throws with the server's output if it never does. */
  async waitFor(
    url: string,
    init: RequestInit = { method: "POST", headers: this.headers },
  ): Promise<void> {
    const isUp = async (): Promise<boolean> => {
      const response = await fetch(url, init).catch(() => undefined);
      await response?.arrayBuffer();
      return response?.ok === true;
    };
    const isOver = async (): Promise<boolean> => !this.#children.every(isRunning) || (await isUp());
    const options = { what: `${this.name} to start`, deadlineMs: START_MS, intervalMs: 200 };
    const failure = await waitUntil(isOver, options).then(
      () => (this.#children.every(isRunning) ? undefined : "a process has ended"),
      String,
    );
    if (failure !== undefined) throw new Error(`${this.name}: ${failure}\n${this.#output}`);
  }

  /** The sum of the counters o1 to oN. */
  async sum(objects: number): Promise<number> {
    let sum = 0;
    for (let number = 1; number <= objects; number += 1) {
      const url = this.url + this.pathOf(`o${number}`, "read");
      const response = await fetch(url, { method: "POST", headers: this.headers });
      const text = await response.text();
      if (!response.ok || !/^\d+$/.test(text))
        throw new Error(`${url}: ${response.status} ${text}`);
      sum += Number(text);
    }
    return sum;
  }

  /** CPU seconds so far, by the name of the process. */
  cpuSeconds(): ReadonlyMap<string, number> {
    const used = new Map<string, number>();
    for (const { name, pid } of this.processes()) {
      used.set(name, (used.get(name) ?? 0) + cpuSeconds(pid));
    }
    return used;
  }

  async stop(): Promise<void> {
    for (const child of this.#children.filter(isRunning)) {
      const ended = once(child, "exit");
      const timer = setTimeout(() => child.kill("SIGKILL"), STOP_MS);
      if (child.kill("SIGTERM")) await ended;
      clearTimeout(timer);
    }
  }
}

function isRunning({ pid, exitCode, signalCode }: ChildProcess): boolean {
  return pid !== undefined && exitCode === null && signalCode === null;
}

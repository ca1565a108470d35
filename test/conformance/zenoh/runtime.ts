// Runs routers and clients of Zenoh's own runtime as separate processes, using its Python package.
import type { ChildProcess } from "node:child_process";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { pythonPackages } from "#test/support/services/python.ts";

const PROGRAM = join(import.meta.dirname, "node.py");
const REQUIREMENTS = join(import.meta.dirname, "requirements.txt");

const started = new Set<ZenohNode>();

/** Ends every node that was started. */
export async function endNodes(): Promise<void> {
  await Promise.all([...started].map((node) => node.end()));
}

/** A router or client. */
export class ZenohNode {
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (answer: NodeAnswer) => void>();
  readonly #ended: Promise<void>;
  #asked = 0;

  private constructor(child: ChildProcess) {
    this.#child = child;
    this.#ended = new Promise((resolve) => child.once("close", () => resolve()));
  }

  /**
   * Starts a router that listens on this port, or a client of that router, and waits until it is
   * ready.
   */
  static async start(role: "router" | "client", port: number): Promise<ZenohNode> {
    const folder = await pythonPackages(REQUIREMENTS);
    const child = spawn("python3", [PROGRAM, role, String(port)], {
      stdio: ["pipe", "pipe", "inherit"],
      env: { ...process.env, PYTHONPATH: folder },
    });
    const node = new ZenohNode(child);
    started.add(node);
    await new Promise<void>((resolve, reject) => {
      createInterface(child.stdout).on("line", (line) => {
        if (line === "ready") resolve();
        else node.#hear(JSON.parse(line) as NodeAnswer);
      });
      void node.#ended.then(() => reject(new Error(`the Zenoh ${role} ended`)));
    });
    return node;
  }

  /** Ends the process and waits for its exit. */
  async end(): Promise<void> {
    started.delete(this);
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  /**
   * Every reply to a query: bytes, or the text of an error. The query goes to the best node that
   * serves the key, or with `all` to every such node.
   */
  async get(key: string, payload?: Uint8Array, all = false): Promise<readonly (Buffer | string)[]> {
    const replies = await this.#ask({ do: "get", key, payload, all });
    return (replies ?? []).map((reply) =>
      "ok" in reply ? Buffer.from(reply.ok, "base64") : reply.error,
    );
  }

  async put(key: string, payload: Uint8Array): Promise<void> {
    await this.#ask({ do: "put", key, payload });
  }

  async delete(key: string): Promise<void> {
    await this.#ask({ do: "delete", key });
  }

  async #ask({ payload, ...request }: NodeRequest): Promise<NodeAnswer["result"]> {
    this.#asked += 1;
    const id = this.#asked;
    const bytes = payload && Buffer.from(payload).toString("base64");
    const answer = await new Promise<NodeAnswer>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#child.stdin?.write(`${JSON.stringify({ id, ...request, payload: bytes })}\n`);
    });
    if (answer.refused !== undefined) throw new Error(answer.refused);
    return answer.result;
  }

  #hear(answer: NodeAnswer): void {
    this.#waiting.get(answer.id)?.(answer);
    this.#waiting.delete(answer.id);
  }
}

interface NodeRequest {
  readonly do: "get" | "put" | "delete";
  readonly key: string;
  readonly payload?: Uint8Array | undefined;
  readonly all?: boolean;
}

interface NodeAnswer {
  readonly id: number;
  readonly result?: readonly ({ readonly ok: string } | { readonly error: string })[] | null;
  readonly refused?: string;
}

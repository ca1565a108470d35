// Runs routers and clients of Zenoh's own runtime as separate processes, using its Python package.
import { spawn, type ChildProcess } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";

import type { ChangeEvent } from "#api/workload/oaas/calls/zenoh.ts";
import { pythonPackages } from "#test/support/services/python.ts";

const PROGRAM = join(import.meta.dirname, "node.py");
const REQUIREMENTS = join(import.meta.dirname, "requirements.txt");

const started = new Set<ZenohNode>();

/** Ends every node that was started. */
export async function endNodes(): Promise<void> {
  await Promise.all([...started].map((node) => node.end()));
}

/** An event with the key under which it arrived. */
export type HeardEvent = ChangeEvent & { readonly key: string | undefined };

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

  /** Subscribes to events. The returned function gives all that have arrived so far. */
  async subscribe(key: string): Promise<() => Promise<readonly HeardEvent[]>> {
    await this.#ask({ do: "subscribe", key });
    const heard: HeardEvent[] = [];
    return async () => {
      for (const sample of (await this.#ask({ do: "take", key })) ?? []) {
        if (!("ok" in sample)) throw new Error(sample.error);
        const event = JSON.parse(Buffer.from(sample.ok, "base64").toString()) as ChangeEvent;
        heard.push({ ...event, key: sample.key });
      }
      return heard;
    };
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
  readonly do: "get" | "put" | "delete" | "subscribe" | "take";
  readonly key: string;
  readonly payload?: Uint8Array | undefined;
  readonly all?: boolean;
}

interface NodeAnswer {
  readonly id: number;
  readonly result?:
    | readonly ({ readonly ok: string; readonly key?: string } | { readonly error: string })[]
    | null;
  readonly refused?: string;
}

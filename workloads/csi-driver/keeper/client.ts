// The driver's side of the keeper.
import { request } from "node:http";

import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import type { Held } from "./held.ts";
import { HELD_PATH } from "./held.ts";

const ANSWER_MS = 5000;

/**
 * The keeper's client. Calls reject if the keeper is unreachable or refuses. Changes of one volume
 * arrive in order.
 */
export class KeeperClient {
  readonly #socket: string;
  readonly #changes = new KeyedSerialQueue();

  constructor(socket: string) {
    this.#socket = socket;
  }

  /** Lists all volumes that the keeper holds. */
  async list(): Promise<readonly Held[]> {
    return JSON.parse(await this.#ask("GET", HELD_PATH)) as readonly Held[];
  }

  /** Gives the keeper a copy of a descriptor of this process. */
  async hold(held: Held): Promise<void> {
    await this.#changes.run(held.name, () => this.#ask("PUT", HELD_PATH, JSON.stringify(held)));
  }

  /** Makes the keeper close its copy of the volume's descriptor. */
  async drop(name: string): Promise<void> {
    const path = `${HELD_PATH}?name=${encodeURIComponent(name)}`;
    await this.#changes.run(name, () => this.#ask("DELETE", path));
  }

  #ask(method: string, path: string, body?: string): Promise<string> {
    return new Promise((resolve, reject) => {
      const asked = request(
        { socketPath: this.#socket, method, path, timeout: ANSWER_MS },
        (response) => {
          let text = "";
          response.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
          response.on("error", reject);
          response.on("end", () => {
            if ((response.statusCode ?? 500) < 300) resolve(text);
            else reject(new Error(`keeper: ${text.trim()}`));
          });
        },
      );
      asked.on("timeout", () => asked.destroy(new Error("the keeper does not answer")));
      asked.on("error", reject);
      asked.end(body);
    });
  }
}

// The driver's side of the keeper.
import { requestText } from "#api/node/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { HELD_PATH, type Held } from "./held.ts";

const SILENCE = { ms: 5000, message: "the keeper does not answer" };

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

  async #ask(method: string, path: string, body?: string): Promise<string> {
    const options = { socketPath: this.#socket, method, path, body, silence: SILENCE };
    const { status, text } = await requestText("http://localhost", options);
    if (status >= 300) throw new Error(`keeper: ${text.trim()}`);
    return text;
  }
}

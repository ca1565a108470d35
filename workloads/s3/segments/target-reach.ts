// Whether this gateway reaches any target. An idle gateway sends them no requests, so it opens a
// connection from time to time.
import { once } from "node:events";
import { connect } from "node:net";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";

const PAUSE_MS = 10_000;
const CONNECT_MS = 3_000;

/** Probes in the background, from its construction until `close`. */
export class TargetReach {
  /** The number of probes in a row that reached no target; undefined before the first result. */
  failures: number | undefined;
  readonly #list: () => Promise<readonly OstTarget[]>;
  readonly #log: Logger;
  readonly #timer: NodeJS.Timeout;
  /** The last addresses that were listed, and the one that answered last. */
  #addresses: readonly string[] = [];
  #good: string | undefined;

  constructor(list: () => Promise<readonly OstTarget[]>, log: Logger) {
    this.#list = list;
    this.#log = log;
    this.#timer = setTimeout(() => {
      void this.probe().then(() => this.#timer.refresh());
    }, PAUSE_MS).unref();
  }

  /** Updates `failures`. Asks the API server only if the last good target fails. Never rejects. */
  async probe(): Promise<void> {
    if (this.#good !== undefined && (await accepts(this.#good))) return;
    try {
      this.#addresses = (await this.#list()).flatMap(({ status }) => status?.address ?? []);
    } catch (cause: unknown) {
      this.#log.warn("the OstTargets cannot be listed", { error: errorMessage(cause) });
    }
    const answers = await Promise.all(this.#addresses.map(accepts));
    this.#good = this.#addresses.find((_, at) => answers[at]);
    if (answers.length === 0) this.failures = undefined;
    else this.failures = this.#good === undefined ? (this.failures ?? 0) + 1 : 0;
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}

async function accepts(address: string): Promise<boolean> {
  const at = address.lastIndexOf(":");
  const host = address.slice(0, at).replace(/^\[|\]$/g, "");
  const socket = connect({ host, port: Number(address.slice(at + 1)) });
  const connected = once(socket, "connect", { signal: AbortSignal.timeout(CONNECT_MS) });
  const [outcome] = await Promise.allSettled([connected]);
  socket.destroy();
  return outcome.status === "fulfilled";
}

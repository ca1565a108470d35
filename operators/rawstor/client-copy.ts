import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";
import { mdsTls } from "#api/workload/mds.ts";
import type { SecretStore } from "#controllers/certificates/keeper.ts";
import type { Timers } from "#controllers/runtime/index.ts";
import { backoffMs, sleep, systemRng } from "#controllers/runtime/index.ts";

/** The namespace is created before its Role, so the first write may be refused. */
const RETRY = { baseMs: 500, maxMs: 30_000 };

/** What {@link ClientCopy} works with. */
export interface ClientCopyParts {
  readonly store: SecretStore;
  /** Of the clients' namespace, from the cache; undefined while the driver is not installed. */
  readonly namespaceUid: () => string | undefined;
  readonly log: Logger;
  readonly timers: Timers;
}

/** Copies the certificate of the clients of mds into the namespace where their pods mount it. */
export class ClientCopy {
  readonly #parts: ClientCopyParts;
  /** The version of the Secret that was copied, and the namespace that received it. */
  #copied = "";
  #trouble = "";
  #wake: () => void = () => undefined;

  constructor(parts: ClientCopyParts) {
    this.#parts = parts;
  }

  /** To be called when the Secret or the namespace has changed. */
  changed(): void {
    this.#wake();
  }

  /** Keeps the copy up to date until the signal aborts. */
  async keep(signal: AbortSignal): Promise<void> {
    signal.addEventListener("abort", () => this.#wake(), { once: true });
    for (let failures = 0; !signal.aborted;) {
      const changed = new Promise<void>((resolve) => (this.#wake = resolve));
      failures = (await this.#write()) ? 0 : failures + 1;
      if (failures === 0) await changed;
      else await sleep(this.#parts.timers, backoffMs(RETRY, failures - 1, systemRng), signal);
    }
  }

  /** False if the write must be retried. */
  async #write(): Promise<boolean> {
    const { store, namespaceUid, log } = this.#parts;
    const [secret, uid] = [store.get(mdsTls.clientSecret), namespaceUid()];
    if (secret === undefined || uid === undefined) return true;
    const { resourceVersion = "", ...content } = secret;
    const state = `${resourceVersion} ${uid}`;
    if (state === this.#copied) return true;
    try {
      await store.write({ ...content, namespace: mdsTls.clientNamespace }, "apply");
      this.#copied = state;
      this.#trouble = "";
      return true;
    } catch (cause: unknown) {
      // Clients use clear text until they have it.
      const trouble = errorMessage(cause);
      if (trouble !== this.#trouble) log.info("certificate of clients not copied", { trouble });
      this.#trouble = trouble;
      return false;
    }
  }
}

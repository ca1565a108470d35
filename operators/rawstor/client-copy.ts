import { errorMessage, type Logger } from "#api/base/index.ts";
import type { SecretStore } from "#controllers/certificates/keeper.ts";
import { backoffMs, sleep, systemRng, type Timers } from "#controllers/runtime/index.ts";

/** The namespace is created before its Role, so the first write may be refused. */
const RETRY = { baseMs: 500, maxMs: 30_000 };

/** The settings and dependencies of a {@link ClientCopy}. */
export interface ClientCopyParts {
  readonly store: SecretStore;
  /** Name of the Secret. */
  readonly secret: string;
  /** The namespace to which the Secret is copied. */
  readonly namespace: string;
  /** Returns the cached uid of that namespace; undefined while it does not exist. */
  readonly namespaceUid: () => string | undefined;
  readonly log: Logger;
  readonly timers: Timers;
}

/** Copies a certificate into the namespace where pods mount it. */
export class ClientCopy {
  readonly #parts: ClientCopyParts;
  /** The version of the Secret that was copied, and the namespace that received it. */
  #copied = "";
  #trouble = "";
  #wake: () => void = () => undefined;

  constructor(parts: ClientCopyParts) {
    this.#parts = parts;
  }

  /** Notifies the copy that the Secret or the namespace has changed. */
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

  /** Writes the copy. Returns false if the write must be retried. */
  async #write(): Promise<boolean> {
    const { store, secret: name, namespace, namespaceUid, log } = this.#parts;
    const [secret, uid] = [store.get(name), namespaceUid()];
    if (secret === undefined || uid === undefined) return true;
    const { resourceVersion = "", ...content } = secret;
    const state = `${resourceVersion} ${uid}`;
    if (state === this.#copied) return true;
    try {
      await store.write({ ...content, namespace }, "apply");
      this.#copied = state;
      this.#trouble = "";
      return true;
    } catch (cause: unknown) {
      // Until the copy succeeds, the CSI driver uses clear text and S3 gateways wait.
      const trouble = errorMessage(cause);
      if (trouble !== this.#trouble)
        log.info("certificate not copied", { name, namespace, trouble });
      this.#trouble = trouble;
      return false;
    }
  }
}

// Whether this gateway belongs in the Service: it reaches the index, has the store's passphrase,
// and reaches a target unless no other gateway does.
//
// An empty index counts as reached. It is empty for all gateways, so none would serve better, and
// the Service and rollouts must work for the operator to initialize or recover it.
import type { RequestListener } from "node:http";

import { errorMessage, type Logger } from "#api/base/index.ts";
import type { S3GatewayProblem } from "#api/workload/s3/s3-admin.ts";

import type { StoreAdmin } from "./store/index.ts";

/** The pause between two checks. */
export const CHECK_INTERVAL_MS = 2_000;
/** The index may be silent for this long, so that an election takes no gateway out. */
export const SILENCE_MS = 10_000;

/** Checks in the background, one call at a time, so that probes never wait for the index. */
export class Readiness {
  /** Undefined while the gateway is ready. Each answer of the index sets it, as does silence. */
  problem: S3GatewayProblem | undefined = { cause: "Index", message: "it waits for the index" };
  readonly #admin: StoreAdmin;
  readonly #log: Logger;
  /** Why the last check failed. An answer resets it. */
  #failure: string | undefined;
  #isClosed = false;
  #next: NodeJS.Timeout | undefined;
  /** Fires whenever the index has been silent for SILENCE_MS. Each answer restarts it. */
  readonly #silence = setInterval(() => {
    const why = this.#failure ?? `it has been silent for ${SILENCE_MS / 1000} s`;
    this.#set({ cause: "Index", message: `the index does not answer: ${why}` });
  }, SILENCE_MS);

  constructor(admin: StoreAdmin, log: Logger) {
    this.#admin = admin;
    this.#log = log;
    void this.#run();
  }

  /**
   * Leaving the Service ends no connection. So while the gateway is not ready, each answer ends its
   * own, and the client's next request reaches another gateway.
   */
  shedding(handler: RequestListener): RequestListener {
    return (request, response) => {
      if (this.problem !== undefined) response.shouldKeepAlive = false;
      handler(request, response);
    };
  }

  /** Stops the checks. */
  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#next);
    clearInterval(this.#silence);
  }

  async #run(): Promise<void> {
    this.#failure = await this.#check().catch((cause: unknown) => errorMessage(cause));
    if (this.#isClosed) return;
    if (this.#failure === undefined) this.#silence.refresh();
    this.#next = setTimeout(() => void this.#run(), CHECK_INTERVAL_MS);
  }

  /** Returns why the index did not answer. */
  async #check(): Promise<string | undefined> {
    const { index, message = "" } = await this.#admin.status();
    if (index === "Unavailable") return message;
    this.#set(index === "Ready" ? await this.#ownProblem() : undefined);
    return undefined;
  }

  async #ownProblem(): Promise<S3GatewayProblem | undefined> {
    const wrong = await this.#admin.passphraseProblem();
    if (wrong !== undefined) return { cause: "Passphrase", message: wrong };
    if (!(await this.#admin.isCutOff())) return undefined;
    return { cause: "Targets", message: "it reaches no OstTarget, although another gateway does" };
  }

  #set(problem: S3GatewayProblem | undefined): void {
    if (problem?.message === this.problem?.message) return;
    this.problem = problem;
    if (problem === undefined) this.#log.info("the gateway is ready");
    else this.#log.warn("the gateway is not ready", { error: problem.message });
  }
}

// Reads the relay's list of members, and rereads it when its text changes. The operator writes it
// into a ConfigMap that is mounted as optional, so a missing file is an empty list.
import { readFile } from "node:fs/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { parseRelayTargets, type RelayTargets } from "#api/workload/oaas/programs/relay.ts";

/** Tracks the file that lists the relay's targets. */
export class TargetsFile {
  readonly #path: string;
  readonly #log: Logger;
  #text: string | undefined;
  #complaint: string | undefined;

  constructor(path: string, log: Logger) {
    this.#path = path;
    this.#log = log;
  }

  /** Returns the list if it has changed. Errors are logged once and never thrown. */
  async readChange(): Promise<RelayTargets | undefined> {
    const text = await this.#read();
    if (text === undefined || text === this.#text) return undefined;
    this.#text = text;
    const targets = parseRelayTargets(text);
    const { addresses, problems } = targets;
    for (const problem of problems) this.#log.warn("target ignored", { path: this.#path, problem });
    this.#log.info("targets were read", { path: this.#path, targets: addresses.size });
    return targets;
  }

  async #read(): Promise<string | undefined> {
    try {
      const text = await readFile(this.#path, "utf8");
      this.#complaint = undefined;
      return text;
    } catch (cause: unknown) {
      if (cause instanceof Error && "code" in cause && cause.code === "ENOENT") return "";
      const error = errorMessage(cause);
      if (error !== this.#complaint) {
        this.#log.warn("targets were not read", { path: this.#path, error });
      }
      this.#complaint = error;
      return undefined;
    }
  }
}

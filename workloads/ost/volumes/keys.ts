// The key that all targets of a cluster hold, in a file that may change while the target serves.
import { readFile } from "node:fs/promises";

import type { Logger } from "#api/base/index.ts";
import { errorMessage } from "#api/base/index.ts";

import { OstError } from "../errors.ts";

const KEY_BYTES_MIN = 32;

/** The file is a key, and so is each of its lines: two of them count while keys are replaced. */
export class KeyRing {
  readonly #path: string | undefined;
  readonly #logger: Logger;

  constructor(path: string | undefined, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Keys that count now. Throws OST_DENIED if there is none. */
  async read(): Promise<readonly Buffer[]> {
    if (this.#path === undefined) {
      throw new OstError("OST_DENIED", "this target serves no volumes: OST_KEY_FILE is not set");
    }
    let file: Buffer;
    try {
      file = await readFile(this.#path);
    } catch (cause: unknown) {
      this.#logger.error("no volumes are served: the key cannot be read", {
        error: errorMessage(cause),
      });
      throw new OstError("OST_DENIED", "this target cannot read its key");
    }
    const keys = keysIn(file);
    if (keys.length > 0) return keys;
    throw new OstError("OST_DENIED", `the key is shorter than ${String(KEY_BYTES_MIN)} bytes`);
  }
}

/** The whole file, which may be binary; and each line, without space around it. */
export function keysIn(file: Buffer): readonly Buffer[] {
  const lines = file.toString("latin1").split("\n");
  const keys = [file, ...lines.map((line) => Buffer.from(line.trim(), "latin1"))];
  return keys.filter(({ byteLength }) => byteLength >= KEY_BYTES_MIN);
}

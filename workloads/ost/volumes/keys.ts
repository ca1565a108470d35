// Reads the key that all targets of a cluster share from a file, which may change while the target
// serves.
import { readFile } from "node:fs/promises";

import { errorMessage, type Logger } from "#api/base/index.ts";

import { OstError } from "../errors.ts";

const KEY_BYTES_MIN = 32;

/**
 * The whole file is a key, and so is each of its lines. Two keys are valid during a key rotation.
 */
export class KeyRing {
  readonly #path: string | undefined;
  readonly #logger: Logger;

  constructor(path: string | undefined, logger: Logger) {
    this.#path = path;
    this.#logger = logger;
  }

  /** Returns the keys that are valid now. Throws OST_DENIED if there is none. */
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

/**
 * Returns the keys in a file: the whole file, which may be binary, and each line without
 * surrounding white space.
 */
export function keysIn(file: Buffer): readonly Buffer[] {
  const lines = file.toString("latin1").split("\n");
  const keys = [file, ...lines.map((line) => Buffer.from(line.trim(), "latin1"))];
  return keys.filter(({ byteLength }) => byteLength >= KEY_BYTES_MIN);
}

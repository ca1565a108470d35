// Reads the mounted entries of a store's Secret, which the kubelet replaces while a gateway runs.
import { readFile } from "node:fs/promises";

import { errorMessage } from "#api/base/index.ts";
import { PREVIOUS_SUFFIX } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import type { StorePassphrases } from "#workloads/rawstor/index.ts";

import { SegmentError } from "./port.ts";

/** The passphrase in `file`, and the previous one if it lies beside it. Throws UNAVAILABLE. */
export async function readPassphrases(file: string): Promise<StorePassphrases> {
  try {
    return { present: await readFile(file), previous: await readOptional(file + PREVIOUS_SUFFIX) };
  } catch (cause: unknown) {
    const message = `cannot read the passphrase: ${errorMessage(cause)}`;
    throw new SegmentError("UNAVAILABLE", message, cause);
  }
}

async function readOptional(file: string): Promise<Uint8Array | undefined> {
  try {
    const content = await readFile(file);
    return content.byteLength === 0 ? undefined : content;
  } catch (cause: unknown) {
    const isMissing =
      typeof cause === "object" && cause !== null && "code" in cause && cause.code === "ENOENT";
    if (isMissing) return undefined;
    throw cause;
  }
}

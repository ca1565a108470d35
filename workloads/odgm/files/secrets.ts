// The access keys of the buckets of File keys. Each Secret is a folder with a file per key, as the
// kubelet mounts it. The files are read again every few seconds, so new keys need no restart.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { S3_ENV, S3_SESSION_TOKEN_ENV } from "#api/workload/oaas/programs/backup.ts";

import { refuse } from "../base/errors.ts";

/** The credentials that sign a request. */
export interface AccessKeys {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

const KEPT_MS = 5_000;

/** The Secrets below one folder. */
export class FileSecrets {
  readonly #folder: string | undefined;
  readonly #known = new Map<string, { readonly keys: AccessKeys; readonly atMs: number }>();

  /** Without a folder there are no Secrets. */
  constructor(folder: string | undefined) {
    this.#folder = folder;
  }

  /** Throws FILES_UNAVAILABLE if the Secret is not mounted or lacks a key. */
  keysOf(secret: string): AccessKeys {
    const known = this.#known.get(secret);
    if (known !== undefined && performance.now() - known.atMs < KEPT_MS) return known.keys;
    const accessKeyId = this.#read(secret, S3_ENV.accessKeyId);
    const secretAccessKey = this.#read(secret, S3_ENV.secretAccessKey);
    if (accessKeyId === "" || secretAccessKey === "") {
      const needs = `${S3_ENV.accessKeyId} and ${S3_ENV.secretAccessKey}`;
      const text = `the data pod has no Secret ${secret} with ${needs}; check files.secretRef`;
      throw refuse("FILES_UNAVAILABLE", text);
    }
    const sessionToken = this.#read(secret, S3_SESSION_TOKEN_ENV);
    const keys = { accessKeyId, secretAccessKey, ...(sessionToken === "" ? {} : { sessionToken }) };
    this.#known.set(secret, { keys, atMs: performance.now() });
    return keys;
  }

  /** Reads one key of a Secret; empty if there is no such file. */
  #read(secret: string, key: string): string {
    if (this.#folder === undefined) return "";
    try {
      return readFileSync(join(this.#folder, secret, key), "utf8").trim();
    } catch (cause: unknown) {
      if ((cause as NodeJS.ErrnoException).code === "ENOENT") return "";
      throw cause;
    }
  }
}

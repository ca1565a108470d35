// The work of the S3 clients. In a round, a client uploads a folder of new files, downloads it and
// compares. No round may fail, whatever breaks meanwhile.
import { createHash, randomBytes } from "node:crypto";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { expect } from "@jest/globals";

import type { Client } from "./clients.ts";

/** Sizes by name. All clients but restic send the largest file in parts. */
const FILES = { large: 9 * 2 ** 20, "a b+c.txt": 20_000, "ü%20&<x>?#": 100, empty: 0 };
const PAUSE_MS = 3_000;

/** SHA-256 by file name. */
type Digests = Readonly<Record<string, string>>;

/** An upload that was acknowledged. */
export interface Stored {
  readonly client: Client;
  readonly prefix: string;
  readonly digests: Digests;
}

/** All rounds of a test. */
export class Rounds {
  readonly #folder: string;
  #count = 0;

  /** `folder` exists, and takes the files of running rounds. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Runs one round with this client. */
  async run(client: Client): Promise<Stored> {
    const prefix = `${client.name}-${(this.#count += 1)}`;
    const folder = join(this.#folder, prefix);
    await mkdir(folder);
    for (const [name, size] of Object.entries(FILES)) {
      await writeFile(join(folder, name), randomBytes(size));
    }
    const stored = { client, prefix, digests: await digestsOf(folder) };
    await client.upload(folder, prefix);
    await rm(folder, { recursive: true });
    await this.verify(stored);
    return stored;
  }

  /** Downloads an upload and compares it. */
  async verify({ client, prefix, digests }: Stored): Promise<void> {
    const folder = await mkdtemp(join(this.#folder, "download-"));
    await client.download(prefix, folder);
    expect({ prefix, digests: await digestsOf(folder) }).toEqual({ prefix, digests });
    await rm(folder, { recursive: true });
  }

  /** Runs rounds of all clients, until each has finished one that began after `fault` returned. */
  async during(clients: readonly Client[], fault: () => Promise<void>): Promise<readonly Stored[]> {
    const stored: Stored[] = [];
    let hasEnded = false;
    const loops = clients.map(async (client) => {
      for (;;) {
        const isLast = hasEnded;
        stored.push(await this.run(client));
        if (isLast) return;
        await delay(PAUSE_MS);
      }
    });
    const all = [fault().finally(() => (hasEnded = true)), ...loops];
    // No client may still run when the test ends.
    await Promise.allSettled(all);
    await Promise.all(all);
    return stored;
  }
}

async function digestsOf(folder: string): Promise<Digests> {
  const digests: Record<string, string> = {};
  for (const name of await readdir(folder)) {
    const data = await readFile(join(folder, name));
    digests[name] = createHash("sha256").update(data).digest("hex");
  }
  return digests;
}

// The File keys of a project in `oaas dev`. Their bucket is a standalone S3 gateway on loopback,
// which starts when oaas.yaml first declares such a key, and keeps its data in the state folder.
import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import type { Logger } from "#api/base/index.ts";
import type { ClassBody, OPackageClass } from "#api/oaas/v1alpha1/index.ts";
import { S3_ENV } from "#api/workload/oaas/programs/backup.ts";
import { S3_REGION } from "#api/workload/s3/s3.ts";

/** The File keys and bucket settings of a class, as the grid receives them. */
export type ClassFiles = Pick<ClassBody, "keys" | "files">;

interface Address {
  readonly host: string;
  readonly port: number;
}

interface Bucket {
  readonly endpoint: string;
  close(): Promise<void>;
}

const BUCKET = "files";
const SECRET = "dev";

/** The bucket of one project. Calls must not overlap. */
export class DevFiles {
  /** Where the grid finds the keys of the bucket. */
  readonly secretsDir: string;
  readonly #folder: string;
  readonly #listen: Address;
  readonly #log: Logger;
  #bucket: Bucket | undefined;

  constructor(folder: string, listen: Address, log: Logger) {
    this.#listen = listen;
    this.#folder = folder;
    this.#log = log;
    this.secretsDir = join(folder, "secrets");
  }

  /** The classes with File keys, by name. Of their settings only `files.maxSize` applies here. */
  async declare(classes: readonly OPackageClass[]): Promise<ReadonlyMap<string, ClassFiles>> {
    const declared = new Map<string, ClassFiles>();
    for (const cls of classes) {
      const keys = (cls.keys ?? []).flatMap(({ name, type }) =>
        type === "File" ? [{ name, type }] : [],
      );
      if (keys.length === 0) continue;
      const { endpoint } = (this.#bucket ??= await this.#start());
      const maxSize = cls.files?.maxSize;
      const place = { bucket: BUCKET, endpoint, region: S3_REGION, secretRef: { name: SECRET } };
      declared.set(cls.name, {
        keys,
        files: maxSize === undefined ? place : { ...place, maxSize },
      });
    }
    return declared;
  }

  async close(): Promise<void> {
    await this.#bucket?.close();
  }

  async #start(): Promise<Bucket> {
    const keys = { accessKeyId: "oaas-dev", secretAccessKey: randomBytes(24).toString("hex") };
    const secret = join(this.secretsDir, SECRET);
    await mkdir(secret, { recursive: true, mode: 0o700 });
    await writeFile(join(secret, S3_ENV.accessKeyId), keys.accessKeyId);
    await writeFile(join(secret, S3_ENV.secretAccessKey), keys.secretAccessKey);
    // Most projects have no files, and their start should not wait for this code.
    const { startStandalone } = await import("#workloads/s3/standalone.ts");
    // Every request needs a signature, so pages of any origin may send one.
    const cors = [
      {
        allowedOrigins: ["*"],
        allowedMethods: ["GET", "PUT"],
        allowedHeaders: ["*"],
        exposeHeaders: [],
      },
    ];
    const gateway = await startStandalone({
      folder: join(this.#folder, "bucket"),
      listen: this.#listen,
      ...keys,
      buckets: [{ name: BUCKET, cors }],
      log: this.#log,
    });
    return { endpoint: `http://127.0.0.1:${gateway.port}`, close: () => gateway.close() };
  }
}

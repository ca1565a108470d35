// Backups in a bucket of S3, or of a server that speaks its protocol.
import { Readable } from "node:stream";

import {
  DeleteObjectCommand,
  GetObjectCommand,
  paginateListObjectsV2,
  S3Client,
  S3ServiceException,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";

import { errorMessage } from "#api/base/index.ts";
import type { JobTarget } from "#api/workload/backup.ts";
import { MANIFEST_NAME } from "#workloads/core/backup/index.ts";

import type { BackupStore } from "./store.ts";

/** Parts of an upload; S3 takes 10,000 of one file, which makes 160 GB. */
const PART_BYTES = 16 * 1024 * 1024;
const ATTEMPTS_MAX = 5;
const CONNECT_MS = 10_000;
/** Without a byte from the server. */
const SILENCE_MS = 120_000;

/** A key pair. */
export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** See {@link BackupStore}. */
export class S3Store implements BackupStore {
  readonly place: string;
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #prefix: string;

  constructor(target: Extract<JobTarget, { kind: "s3" }>, credentials: S3Credentials) {
    const { bucket, prefix, region, endpoint } = target;
    this.place = `s3://${bucket}/${prefix}`;
    this.#client = new S3Client({
      region,
      ...(endpoint === undefined ? {} : { endpoint }),
      credentials,
      // Servers of others rarely have a host name for each bucket, or the newer checksums.
      forcePathStyle: true,
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      maxAttempts: ATTEMPTS_MAX,
      requestHandler: { connectionTimeout: CONNECT_MS, socketTimeout: SILENCE_MS },
    });
    this.#bucket = bucket;
    this.#prefix = `${prefix}/`;
  }

  async folders(): Promise<readonly string[]> {
    return await this.#told(async () => {
      const found: string[] = [];
      for await (const { CommonPrefixes: folders = [] } of this.#pages(this.#prefix, "/")) {
        found.push(...folders.map(({ Prefix = "" }) => Prefix.slice(this.#prefix.length, -1)));
      }
      return found;
    });
  }

  async readText(path: string): Promise<string | undefined> {
    return await this.#told(async () => {
      try {
        const { Body: body } = await this.#client.send(new GetObjectCommand(this.#at(path)));
        return await body?.transformToString();
      } catch (cause: unknown) {
        if (cause instanceof S3ServiceException && cause.name === "NoSuchKey") return undefined;
        throw cause;
      }
    });
  }

  async *read(path: string): AsyncGenerator<Uint8Array> {
    const { Body: body } = await this.#told(
      async () => await this.#client.send(new GetObjectCommand(this.#at(path))),
    );
    // One that ends early is found by its checksum.
    if (body !== undefined) yield* body as Readable;
  }

  async write(path: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#told(async () => {
      const params = { ...this.#at(path), Body: Readable.from(chunks, { objectMode: false }) };
      // An upload that fails leaves no parts behind.
      await new Upload({
        client: this.#client,
        params,
        partSize: PART_BYTES,
        queueSize: 1,
      }).done();
    });
  }

  async remove(folder: string): Promise<void> {
    await this.#told(async () => {
      await this.#client.send(new DeleteObjectCommand(this.#at(`${folder}/${MANIFEST_NAME}`)));
      const keys: string[] = [];
      for await (const { Contents: files = [] } of this.#pages(`${this.#prefix}${folder}/`)) {
        keys.push(...files.flatMap(({ Key }) => Key ?? []));
      }
      for (const Key of keys) {
        await this.#client.send(new DeleteObjectCommand({ Bucket: this.#bucket, Key }));
      }
    });
  }

  #at(path: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + path };
  }

  #pages(Prefix: string, Delimiter?: string): ReturnType<typeof paginateListObjectsV2> {
    const place = { Bucket: this.#bucket, Prefix };
    return paginateListObjectsV2(
      { client: this.#client },
      Delimiter === undefined ? place : { ...place, Delimiter },
    );
  }

  /** Errors say where they happened, and what the server answered. */
  async #told<T>(run: () => Promise<T>): Promise<T> {
    try {
      return await run();
    } catch (cause: unknown) {
      const { $metadata: answer, name } = cause as Partial<S3ServiceException>;
      const code = answer?.httpStatusCode;
      const said = code === undefined ? "" : `the server answered ${code} ${name ?? ""}: `;
      throw new Error(`${this.place}: ${said}${errorMessage(cause)}`, { cause });
    }
  }
}

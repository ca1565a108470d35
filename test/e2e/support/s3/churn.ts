// Twenty clients that upload and delete objects, and record when each change was acknowledged.
import { createHash, randomBytes, randomInt } from "node:crypto";
import { setMaxListeners } from "node:events";
import { setTimeout as delay } from "node:timers/promises";

import type { S3Client } from "@aws-sdk/client-s3";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  paginateListObjectsV2,
  PutObjectCommand,
} from "@aws-sdk/client-s3";

const CLIENTS = 20;
/** On a small machine, the clients must leave processor time to the cluster. */
const PAUSE_MS = 200;
const [SMALL_BYTES, LARGE_BYTES] = [32 << 10, 3 << 20];

/** The life of one key. A time is Infinity while its request is sent but not acknowledged. */
interface Life {
  readonly digest: string;
  storedMs: number;
  deletedMs?: number;
}

/** The SHA-256 of each object, by key. */
export type Contents = ReadonlyMap<string, string>;

const digestOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** The clients and their history. Each key is written once. */
export class Churn {
  readonly #lives = new Map<string, Life>();
  readonly #bucket: string;

  constructor(bucket: string) {
    this.#bucket = bucket;
  }

  /** Works until `signal` aborts. Resolves with the errors that have ended a client earlier. */
  async run(sdk: S3Client, signal: AbortSignal): Promise<readonly string[]> {
    setMaxListeners(0, signal);
    const errors: string[] = [];
    const work = (): Promise<void> =>
      this.#work(sdk, signal).catch((cause: unknown) => {
        if (!signal.aborted) errors.push(String(cause));
      });
    await Promise.all(Array.from({ length: CLIENTS }, work));
    return errors;
  }

  /** The keys that must exist, and those that must not, if all changes up to `untilMs` are kept. */
  promised(untilMs: number): Readonly<Record<"stored" | "deleted", readonly string[]>> {
    const keysOf = (isWanted: (life: Life) => boolean): string[] =>
      [...this.#lives].filter(([, life]) => isWanted(life)).map(([key]) => key);
    return {
      stored: keysOf(({ storedMs, deletedMs }) => storedMs <= untilMs && deletedMs === undefined),
      deleted: keysOf(({ deletedMs = Infinity }) => deletedMs <= untilMs),
    };
  }

  /** The keys that break that promise, and those with bytes that no client has sent. */
  faults(found: Contents, untilMs: number): Record<"lost" | "revived" | "changed", string[]> {
    const { stored, deleted } = this.promised(untilMs);
    return {
      lost: stored.filter((key) => !found.has(key)),
      revived: deleted.filter((key) => found.has(key)),
      changed: [...found.keys()].filter((key) => found.get(key) !== this.#lives.get(key)?.digest),
    };
  }

  async #work(sdk: S3Client, abortSignal: AbortSignal): Promise<void> {
    const Bucket = this.#bucket;
    const own: (readonly [string, Life])[] = [];
    for (let turn = 1; !abortSignal.aborted; turn += 1) {
      const [victim] = turn % 4 === 0 ? own.splice(randomInt(own.length), 1) : [];
      if (victim === undefined) {
        const Key = `object-${this.#lives.size}`;
        const Body = randomBytes(
          randomInt(this.#lives.size % 50 === 0 ? LARGE_BYTES : SMALL_BYTES),
        );
        const life: Life = { digest: digestOf(Body), storedMs: Infinity };
        this.#lives.set(Key, life);
        await sdk.send(new PutObjectCommand({ Bucket, Key, Body }), { abortSignal });
        life.storedMs = Date.now();
        own.push([Key, life]);
      } else {
        const [Key, life] = victim;
        life.deletedMs = Infinity;
        await sdk.send(new DeleteObjectCommand({ Bucket, Key }), { abortSignal });
        life.deletedMs = Date.now();
      }
      await delay(randomInt(2 * PAUSE_MS));
    }
  }
}

/** Downloads every object that the bucket lists. */
export async function readContents(client: S3Client, Bucket: string): Promise<Contents> {
  const found = new Map<string, string>();
  for await (const page of paginateListObjectsV2({ client, pageSize: CLIENTS }, { Bucket })) {
    const reads = (page.Contents ?? []).map(async ({ Key = "" }) => {
      const { Body } = await client.send(new GetObjectCommand({ Bucket, Key }));
      if (Body === undefined) throw new Error(`${Key} has no body`);
      found.set(Key, digestOf(await Body.transformToByteArray()));
    });
    await Promise.all(reads);
  }
  return found;
}

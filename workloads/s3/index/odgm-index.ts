// The index of a store in a cluster: a client of a private OdgmCollection, over mutual TLS.
import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { SERVER_IDENTITY_FILE } from "#api/workload/oaas/programs/odgm-names.ts";
import { demandOf } from "#workloads/core/grid/call-metadata/index.ts";
import { openTlsFolder, type GrpcFailure, type TlsFolder } from "#workloads/platform/index.ts";

import type { IndexChanges, IndexFeed, IndexPosition } from "./feed.ts";
import { LeaderLink, type LeaderAnswer } from "./leader-link.ts";
import {
  decodeChanges,
  decodeCommit,
  decodeGet,
  decodeScan,
  encodeChanges,
  encodeCommit,
  encodeGet,
  encodeScan,
  encodeSession,
} from "./odgm-messages.ts";
import type { Index, IndexBatch, IndexOutcome, IndexPage, IndexScan } from "./port.ts";
import { checkBatch, checkKey, checkScan, IndexError } from "./port.ts";
import { WriteNumbers } from "./write-numbers.ts";

/**
 * The default timeout is long enough for an election, and below the 60 s after which S3 clients
 * give up.
 */
const DEFAULT_TIMEOUT_MS = 20_000;
/** How long the other members are given to fill a gap in the changes of one. */
const GAP_TIMEOUT_MS = 2000;
const STRONG = demandOf("Strong", undefined);

/** The options for connecting to the index. */
export interface OdgmIndexOptions {
  /** host:port of the link of each member, or of their Service. The leader is found from there. */
  readonly addresses: readonly string[];
  /** `spec.collection` of the OdgmCollection. */
  readonly collection: string;
  /** The collection's mounted client Secret. Its certificate is read again when it changes. */
  readonly tlsDir: string;
  readonly log: Logger;
  /** How long one operation is retried. Default 20000. */
  readonly timeoutMs?: number;
}

/**
 * Connects with the first operation, so the index may be down. Throws INVALID if there is no
 * address, or if the certificate cannot be read.
 */
export async function openOdgmIndex(options: OdgmIndexOptions): Promise<Index & IndexFeed> {
  const { addresses, tlsDir, log } = options;
  if (addresses.length === 0) throw new IndexError("INVALID", "the index needs an address");
  try {
    const serverIdentity = (await readFile(join(tlsDir, SERVER_IDENTITY_FILE), "utf8")).trim();
    const folder = await openTlsFolder(tlsDir, { log });
    const link = new LeaderLink({ addresses, tls: { folder, serverIdentity }, log });
    return new OdgmIndex(options, link, folder);
  } catch (cause: unknown) {
    const text = `the certificate for the index in ${tlsDir}: ${errorMessage(cause)}`;
    throw new IndexError("INVALID", text, cause);
  }
}

interface Session {
  readonly id: string;
  readonly numbers: WriteNumbers;
}

class OdgmIndex implements Index, IndexFeed {
  readonly #collection: string;
  readonly #timeoutMs: number;
  readonly #link: LeaderLink;
  readonly #folder: TlsFolder;
  /**
   * The session, which the first commit that needs one sets. It is unset when it cannot be opened
   * or has expired.
   */
  #session: Promise<Session> | undefined;

  constructor(options: OdgmIndexOptions, link: LeaderLink, folder: TlsFolder) {
    this.#collection = options.collection;
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    this.#link = link;
    this.#folder = folder;
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    checkKey(key);
    return decodeGet(await this.#read(Method.GET_VALUE, encodeGet(this.#collection, key)));
  }

  async scan(scan: IndexScan): Promise<IndexPage> {
    const request = encodeScan(this.#collection, { ...scan, limit: checkScan(scan) });
    return decodeScan(await this.#read(Method.LIST_VALUES, request));
  }

  async commit(batch: IndexBatch): Promise<IndexOutcome> {
    checkBatch(batch);
    const request = encodeCommit(this.#collection, batch);
    const endsAtMs = performance.now() + this.#timeoutMs;
    let answer = await this.#write(request, endsAtMs);
    // A write that has certainly not run may get a number of a new session.
    if (hasExpired(answer) && !answer.mayHaveRun) answer = await this.#write(request, endsAtMs);
    if (answer.kind === "answered") return decodeCommit(answer.responses);
    if (!answer.mayHaveRun) throw refusalOf(answer.failure);
    const text = `the index may have applied the batch: ${answer.failure.message}`;
    throw new IndexError("OUTCOME_UNKNOWN", text, answer.failure);
  }

  async changes(after: IndexPosition | undefined): Promise<IndexChanges> {
    const call = { method: Method.READ_CHANGES, request: encodeChanges(this.#collection, after) };
    const answer = await this.#link.call(call, performance.now() + this.#timeoutMs);
    if (answer.kind === "failed") {
      if (answer.failure.code !== "UNSUPPORTED") throw refusalOf(answer.failure);
      const text = "a member of the index has no change feed: upgrade the oaas.io operator";
      throw new IndexError("UNAVAILABLE", text, answer.failure);
    }
    const changes = decodeChanges(answer.responses);
    if (changes.kind === "changes" || changes.head.history !== after?.history) return changes;
    // A member that has just started remembers less than the others.
    const others = await this.#link.askAll(call, performance.now() + GAP_TIMEOUT_MS);
    return others.map(decodeChanges).find(({ kind }) => kind === "changes") ?? changes;
  }

  /** The index forgets the session by itself, after an hour. */
  close(): Promise<void> {
    this.#link.close();
    this.#folder.close();
    return Promise.resolve();
  }

  async #read(method: Method, request: Uint8Array): Promise<readonly Uint8Array[]> {
    const endsAtMs = performance.now() + this.#timeoutMs;
    const answer = await this.#link.call({ method, request, demand: STRONG }, endsAtMs);
    if (answer.kind === "failed") throw refusalOf(answer.failure);
    return answer.responses;
  }

  async #write(request: Uint8Array, endsAtMs: number): Promise<LeaderAnswer> {
    const opening = (this.#session ??= this.#openSession(endsAtMs));
    const { id, numbers } = await opening;
    const number = await numbers.take(endsAtMs - performance.now());
    if (number === undefined) {
      throw new IndexError("UNAVAILABLE", "too many batches wait for the index");
    }
    try {
      const identity = { kind: "session" as const, session: id, ...number };
      const call = { method: Method.CONDITIONAL_BATCH, request, identity };
      const answer = await this.#link.call(call, endsAtMs);
      if (hasExpired(answer) && this.#session === opening) this.#session = undefined;
      return answer;
    } finally {
      numbers.settle(number.sequence);
    }
  }

  /** A session's id is never used again, because the index has forgotten which writes it had. */
  async #openSession(endsAtMs: number): Promise<Session> {
    const id = randomUUID();
    const call = { method: Method.OPEN_SESSION, request: encodeSession(this.#collection, id) };
    const answer = await this.#link.call(call, endsAtMs);
    if (answer.kind === "answered") return { id, numbers: new WriteNumbers() };
    this.#session = undefined;
    throw refusalOf(answer.failure);
  }
}

function hasExpired(answer: LeaderAnswer): answer is Extract<LeaderAnswer, { kind: "failed" }> {
  return answer.kind === "failed" && answer.failure.code === "SESSION_EXPIRED";
}

/** The error for a call that has changed nothing. */
function refusalOf(failure: GrpcFailure): IndexError {
  const code = failure.code === "STORAGE_FULL" ? "FULL" : "UNAVAILABLE";
  return new IndexError(code, `the index answered ${failure.code}: ${failure.message}`, failure);
}

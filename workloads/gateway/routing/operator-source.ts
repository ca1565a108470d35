import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

import { create } from "@bufbuild/protobuf";

import { backoffMs, errorMessage, type Logger } from "#api/base/index.ts";
import { ClsRoutingRequestSchema, RoutingService } from "#api/gen/oprc-route_pb.ts";
import { createGrpcClient } from "#workloads/platform/grpc/index.ts";
import type { TlsFolder } from "#workloads/platform/tls/index.ts";

import type { RouteTable } from "./table.ts";

/** The routing server to watch. */
export interface OperatorSourceOptions {
  /** The routing server's address, as host:port. */
  readonly address: string;
  /** The TLS settings. Without them, plaintext is used, which is allowed only on loopback. */
  readonly tls:
    | {
        readonly folder: TlsFolder;
        /** Returns the expected URI SAN. It is called for every connection attempt. */
        readonly identity: () => Promise<string>;
      }
    | undefined;
  readonly table: RouteTable;
  readonly log: Logger;
  /** Called with true when a snapshot is complete, and with false when the watch breaks. */
  readonly onPresence?: (present: boolean) => void;
}

const BACKOFF = { baseMs: 200, maxMs: 5000 };
/**
 * Timeout for the first message of a watch, which is sent at once even without classes. While no
 * operator pod is up, a connection to its Service can hang for two minutes.
 */
const FIRST_WORD_MS = 3_000;
/** A watch is restarted after this long, so that gateways spread over the operator's replicas. */
const WATCH_MS = 3_600_000;

/** Returns a function that reads the identity from a file and trims its white space. */
export function identityFromFile(path: string): () => Promise<string> {
  return async () => {
    const text = (await readFile(path, "utf8")).trim();
    if (text === "") throw new Error(`${path} is empty`);
    return text;
  };
}

/**
 * Watches the operator's oprc.RoutingService for as long as the gateway runs. While the operator is
 * away, the table keeps its routes, and the watch is retried with backoff at any of its replicas.
 */
export class OperatorSource {
  readonly #options: OperatorSourceOptions;
  readonly #stop = new AbortController();
  /** The number of watches that have ended since the last routes arrived. */
  #failures = 0;
  #complaint: string | undefined;
  #running: Promise<void> | undefined;

  constructor(options: OperatorSourceOptions) {
    this.#options = options;
  }

  /** Begins to watch; returns at once. */
  start(): void {
    this.#running = this.#run();
  }

  /** Ends the watch. */
  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { table, log, address, onPresence } = this.#options;
    while (!this.#stop.signal.aborted) {
      const why = await this.#watch();
      table.watchEnded();
      onPresence?.(false);
      if (this.#stop.signal.aborted) return;
      if (why !== this.#complaint) log.warn("the watch of routes ended", { address, why });
      this.#complaint = why;
      const delayMs = backoffMs(BACKOFF, this.#failures, { next: Math.random });
      this.#failures += 1;
      await sleep(delayMs, undefined, { signal: this.#stop.signal }).catch(() => undefined);
    }
  }

  /** Runs one watch, and returns the reason why it ended. */
  async #watch(): Promise<string> {
    const { address, tls, table, log, onPresence } = this.#options;
    let close: () => void = () => undefined;
    const silence = new AbortController();
    const limit = setTimeout(() => silence.abort(), FIRST_WORD_MS);
    try {
      const client = createGrpcClient(RoutingService, {
        address,
        ...(tls === undefined
          ? {}
          : { tls: { folder: tls.folder, serverIdentity: await tls.identity() } }),
      });
      close = () => client.close();
      table.watchStarted();
      const signal = AbortSignal.any([this.#stop.signal, silence.signal]);
      const options = { timeoutMs: WATCH_MS, signal };
      for await (const entry of client.watchClsRouting(create(ClsRoutingRequestSchema), options)) {
        clearTimeout(limit);
        table.watchEvent(entry);
        if (!entry.snapshotEnd) continue;
        this.#failures = 0;
        this.#complaint = undefined;
        onPresence?.(true);
        log.info("the operator's routes are complete", { address, classes: table.size });
      }
      return "the operator ended it";
    } catch (cause: unknown) {
      return silence.signal.aborted ? `no message for ${FIRST_WORD_MS} ms` : errorMessage(cause);
    } finally {
      clearTimeout(limit);
      close();
    }
  }
}

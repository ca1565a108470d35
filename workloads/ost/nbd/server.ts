// An NBD server for one block device. A writable export admits one connection at a time, and the
// next one only after the requests of the last have ended and are durable. `Writers` decides
// which clients may connect at all.
import { createServer, type AddressInfo, type Server, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { errorMessage, hostToBind, type Logger } from "#api/base/index.ts";
import type { NbdExportInfo } from "#workloads/core/rawstor/nbd/index.ts";
import { encodeAdmission, encodeRefusal } from "#workloads/core/rawstor/nbd/index.ts";
import { limitUnacknowledged } from "#workloads/platform/kernel/index.ts";
import type { ExportRecord, RemoteDevice } from "#workloads/rawstor/index.ts";

import { PendingConnections } from "../serve/pending-connections.ts";
import { negotiate, type Applicant } from "./negotiation.ts";
import { ConnectionEnded } from "./socket-reader.ts";
import { Transmission } from "./transmission.ts";
import { clientIdOf, lossRefusalOf, Writers } from "./writers.ts";

/** The export to serve, its address and its clients. */
export interface NbdServerOptions {
  readonly listen: { readonly host: string; readonly port: number };
  /** The device to serve. The caller keeps ownership of it. */
  readonly device: RemoteDevice;
  readonly record: ExportRecord;
  readonly name: string;
  readonly isReadOnly: boolean;
  /** Whether a writable export refuses clients that give no name. Default false. */
  readonly requiresClientName?: boolean;
  /** Pre-shared keys by user name. */
  readonly keys: ReadonlyMap<string, Uint8Array>;
  readonly log: Logger;
  /** Time limit from the connection to the first request. Default: ten seconds. */
  readonly handshakeMs?: number;
  /** How long a client waits for another one to leave. Default: three seconds. */
  readonly patienceMs?: number;
  /** A client that accepts no data and answers no probe for this long is dropped. Default 20 s. */
  readonly silenceMs?: number;
  /** How long a vacant export still refuses superseded addresses. Default: one minute. */
  readonly graceMs?: number;
}

/**
 * The maximum number of pending handshakes. A further connection replaces one that has not finished
 * its handshake.
 */
export const HANDSHAKES_MAX = 64;
/** The maximum number of connections to a read-only export. */
export const READERS_MAX = 4;
/** The idle time after which TCP probes a client, so that a lost machine frees the export. */
const KEEP_ALIVE_MS = 10_000;
/** TCP sends no probes while replies are unacknowledged, and would resend them for 15 minutes. */
const SILENCE_MS = 20_000;
/** QEMU tries to reconnect at least every 16 seconds, so a live writer returns within this time. */
const GRACE_MS = 60_000;
/** The timeout for calls to mds whose answer the export can do without. */
const MDS_MS = 2000;
const POLL_MS = 50;

/** A listening NBD server. */
export class NbdServer {
  readonly #options: NbdServerOptions;
  readonly #server: Server;
  readonly #handshaking: PendingConnections;
  /**
   * The writers; undefined for a read-only export, whose clients cannot outdate each other's
   * caches.
   */
  readonly #writers: Writers | undefined;
  readonly #admitted = new Set<Socket>();
  readonly #sessions = new Set<Promise<void>>();
  #vacatedAtMs = performance.now();

  private constructor(options: NbdServerOptions) {
    this.#options = options;
    this.#handshaking = new PendingConnections(options.handshakeMs);
    const { record, isReadOnly, requiresClientName: requiresName = false, log } = options;
    this.#writers = isReadOnly ? undefined : new Writers(record, { requiresName, log });
    const tcp = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    this.#server = createServer(tcp, (socket) => {
      const session = this.#serve(socket).finally(() => this.#sessions.delete(session));
      this.#sessions.add(session);
    });
  }

  /** Starts the server. Throws the system's error if it cannot listen. */
  static async start(options: NbdServerOptions): Promise<NbdServer> {
    const started = new NbdServer(options);
    const server = started.#server;
    const { host, port } = options.listen;
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject).listen(port, hostToBind(host), resolve);
    });
    server.on("error", (cause) => options.log.warn("cannot accept", { error: cause.message }));
    return started;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** The number of clients that use the export. */
  get clientCount(): number {
    return this.#admitted.size;
  }

  /** Drops all connections, and resolves when their requests have ended and are flushed. */
  async close(): Promise<void> {
    this.#server.close();
    this.#handshaking.closeAll();
    for (const socket of this.#admitted) socket.destroy();
    await Promise.all(this.#sessions);
  }

  async #serve(socket: Socket): Promise<void> {
    const { device, keys, silenceMs = SILENCE_MS } = this.#options;
    const address = socket.remoteAddress;
    const log = this.#options.log.child({ client: address ?? "" });
    // The reader sees the close that follows an error.
    socket.on("error", () => socket.destroy());
    if (this.#handshaking.size >= HANDSHAKES_MAX) this.#handshaking.evict();
    this.#handshaking.add(socket);
    let departed: string | undefined;
    try {
      limitUnacknowledged(socket, silenceMs);
      const client = await negotiate(socket, { keys, describe: () => this.#describe() });
      const id = clientIdOf(client.clientName, address);
      await this.#admit(socket, client, id);
      const info = this.#info();
      client.socket.write(Buffer.concat(encodeAdmission(client.option, info, client)));
      log.info("client connected", { id });
      const beforeFirstChange = () => whileOpen(socket, this.#writers?.claim(id));
      await new Transmission(client, { device, info, log, beforeFirstChange }).run();
      departed = id;
    } catch (cause: unknown) {
      const hasLeft = cause instanceof ConnectionEnded;
      if (!hasLeft) log.warn("client dropped", { error: errorMessage(cause) });
    }
    socket.destroy();
    this.#handshaking.delete(socket);
    if (!this.#admitted.has(socket)) return;
    await device.flush().catch((cause: unknown) => {
      log.error("the last writes of the client may be lost", { error: errorMessage(cause) });
    });
    const isServing = device.health.kind !== "failed";
    const left = departed !== undefined && isServing ? this.#writers?.leave(departed) : undefined;
    this.#admitted.delete(socket);
    this.#vacatedAtMs = performance.now();
    log.info("client disconnected");
    // `Writers` logs a failure, which only leaves the client on the list.
    await Promise.race([Promise.allSettled([left]), delay(MDS_MS, undefined, { ref: false })]);
  }

  /**
   * Admits a client. It waits briefly, because a client that has just left keeps the export until
   * its writes are flushed.
   */
  async #admit(socket: Socket, client: Applicant, id: string): Promise<void> {
    const { patienceMs = 3000 } = this.#options;
    const untilMs = performance.now() + patienceMs;
    while (this.#isFull && !socket.destroyed && performance.now() < untilMs) await delay(POLL_MS);
    if (socket.destroyed) throw new ConnectionEnded();
    const why = this.#refusalOf(id);
    if (why !== undefined) {
      const refusal = Buffer.concat(encodeRefusal(client.option, why));
      await new Promise((resolve) => client.socket.write(refusal, resolve));
      throw new Error(why);
    }
    this.#admitted.add(socket);
    // The time limit of the handshake still applies, and ends this wait if mds is unreachable.
    await whileOpen(socket, this.#writers?.enter(id));
    this.#handshaking.delete(socket);
  }

  get #isFull(): boolean {
    return this.#admitted.size >= (this.#options.isReadOnly ? READERS_MAX : 1);
  }

  #refusalOf(id: string): string | undefined {
    const { record, device, isReadOnly, graceMs = GRACE_MS } = this.#options;
    const isGraceOver = !this.#isFull && performance.now() - this.#vacatedAtMs >= graceMs;
    const lasting = lossRefusalOf(record) ?? this.#writers?.refusalOf(id, isGraceOver);
    if (lasting !== undefined) return lasting;
    const { health } = device;
    if (health.kind === "failed") return `the volume has failed: ${health.reason}`;
    if (!this.#isFull) return undefined;
    return isReadOnly
      ? `the export has ${String(READERS_MAX)} readers already`
      : "another client uses the export, which admits one writer";
  }

  /** NBD cannot resize a connection, so a grown volume shows its size to the next client. */
  async #describe(): Promise<NbdExportInfo> {
    const { device, log } = this.#options;
    const resized = device.resized().catch((cause: unknown) => {
      log.warn("cannot check the size", { error: errorMessage(cause) });
    });
    await Promise.race([resized, delay(MDS_MS, undefined, { ref: false })]);
    return this.#info();
  }

  #info(): NbdExportInfo {
    const { name, isReadOnly, device } = this.#options;
    return { name, isReadOnly, sizeBytes: device.sizeBytes };
  }
}

/** Awaits `work`, but throws {@link ConnectionEnded} if the socket closes while it is pending. */
function whileOpen(socket: Socket, work: Promise<void> | undefined): Promise<void> {
  const closed = new Promise<never>((_resolve, reject) => {
    const end = (): void => reject(new ConnectionEnded());
    if (socket.destroyed) end();
    else socket.once("close", end);
  });
  return Promise.race([work, closed]);
}

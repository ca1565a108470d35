// TCP in memory: ordered bytes with random delays, between the processes of a kernel. An address is
// its port. No real socket is opened.
import { EventEmitter } from "node:events";

import type { Kernel, Process } from "./kernel.ts";

/** The share of packets that take up to `SLOW_MS` instead of under a millisecond. */
const SLOW_SHARE = 0.02;
const SLOW_MS = 12;

/** One end of a connection, with the members of `net.Socket` that the platform uses. */
export class Socket extends EventEmitter {
  readonly owner: Process;
  readonly writableLength = 0;
  writable = true;
  destroyed = false;
  peer: Socket | undefined;
  /** Set at the server's end. Each connection comes from an address of its own. */
  remoteAddress: string | undefined;
  /** Set by a fault. All data that this end writes is then lost. */
  isMuted = false;
  readonly #kernel: Kernel;
  /** When the last packet of this end arrives. Later ones do not overtake it. */
  #arrivesAtMs = 0;
  #corked: Uint8Array[] | undefined;
  #unshifted: Buffer | undefined;

  constructor(kernel: Kernel, owner: Process) {
    super();
    this.#kernel = kernel;
    this.owner = owner;
  }

  write(bytes: Uint8Array): boolean {
    if (this.#corked === undefined) this.#sendData(Buffer.from(bytes));
    else this.#corked.push(bytes);
    return true;
  }

  cork(): void {
    this.#corked = [];
  }

  uncork(): void {
    this.#sendData(Buffer.concat(this.#corked ?? []));
    this.#corked = undefined;
  }

  end(): this {
    return this.destroy();
  }

  destroy(error?: Error): this {
    if (this.destroyed) return this;
    this.destroyed = true;
    this.writable = false;
    this.send((peer) => peer.destroy());
    this.#kernel.at(this.#kernel.nowMs, this.owner, () => {
      if (error !== undefined) this.emit("error", error);
      this.emit("close");
    });
    return this;
  }

  unshift(bytes: Buffer): void {
    this.#unshifted = bytes;
  }

  resume(): void {
    if (this.#unshifted !== undefined) this.emit("data", this.#unshifted);
    this.#unshifted = undefined;
  }

  /** The gateway resumes within the same task, so no packet can arrive in between. */
  pause(): this {
    return this;
  }

  setTimeout(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  /** Runs `arrive` in the peer's process, after all earlier packets. */
  send(arrive: (peer: Socket) => void): void {
    const { peer, owner } = this;
    if (peer === undefined) return;
    owner.beforeSend?.(peer.owner);
    const kernel = this.#kernel;
    const delayMs = kernel.between(0.1, kernel.rng.next() < SLOW_SHARE ? SLOW_MS : 0.6);
    const leavesAtMs = Math.max(
      kernel.nowMs,
      owner.busyUntilMs,
      cutUntil(owner, peer.owner),
      cutUntil(peer.owner, owner),
    );
    this.#arrivesAtMs = Math.max(this.#arrivesAtMs, leavesAtMs + delayMs);
    kernel.quietAtMs = Math.max(kernel.quietAtMs, this.#arrivesAtMs);
    kernel.at(this.#arrivesAtMs, peer.owner, () => {
      if (!peer.destroyed) arrive(peer);
    });
  }

  #sendData(bytes: Buffer): void {
    if (this.writable && !this.isMuted) this.send((peer) => peer.emit("data", bytes));
  }
}

function cutUntil({ isolation }: Process, peer: Process): number {
  return isolation === undefined || isolation.reaches(peer) ? 0 : isolation.untilMs;
}

/** The listeners and connections of one seed. */
export class Network {
  readonly #kernel: Kernel;
  readonly #listeners = new Map<number, { owner: Process; server: EventEmitter }>();
  readonly #services = new Map<number, readonly number[]>();
  readonly #connections: { readonly client: Socket; readonly server: Socket }[] = [];
  readonly #lastClients = new Map<Process, Process>();

  constructor(kernel: Kernel) {
    this.#kernel = kernel;
  }

  listen(port: number, server: EventEmitter): void {
    this.#listeners.set(port, { owner: this.#kernel.current, server });
  }

  /** Makes `port` lead to a random live one of the `backends`, as a Kubernetes Service does. */
  balance(port: number, backends: readonly number[]): void {
    this.#services.set(port, backends);
  }

  connect(port: number): Socket {
    const kernel = this.#kernel;
    const client = new Socket(kernel, kernel.current);
    const live = (this.#services.get(port) ?? [port])
      .flatMap((backend) => this.#listeners.get(backend) ?? [])
      .filter(({ owner }) => owner.isAlive);
    const listener = live[Math.floor(kernel.between(0, live.length))];
    if (listener === undefined) {
      kernel.after(0.2, () => client.destroy(new Error(`connect ECONNREFUSED ${port}`)));
      return client;
    }
    const server = new Socket(kernel, listener.owner);
    [client.peer, server.peer] = [server, client];
    const count = this.#connections.push({ client, server });
    server.remoteAddress = `10.0.${count >> 8}.${count & 255}`;
    server.on("data", () => this.#lastClients.set(server.owner, client.owner));
    kernel.after(0, () => client.emit("connect"));
    client.send(() => listener.server.emit("connection", server));
    return client;
  }

  /** The client whose bytes the process has received last. */
  lastClientOf(process: Process): Process | undefined {
    return this.#lastClients.get(process);
  }

  /** The open connections that the process has accepted. */
  acceptedBy(process: Process): readonly Socket[] {
    const ends = this.#connections.map(({ server }) => server);
    return ends.filter(({ owner, destroyed }) => owner === process && !destroyed);
  }

  /** Closes all connections of the process. Data that it has sent still arrives. */
  disconnect(process: Process): void {
    for (const { client, server } of this.#connections) {
      if (client.owner === process) client.destroy();
      if (server.owner === process) server.destroy();
    }
  }
}

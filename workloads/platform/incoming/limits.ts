// Bounds the memory that the clients of all listeners of a process hold before any of them is
// authenticated. One budget is for unfinished bodies and messages, and one of half that size for
// connections and the headers of requests that are not being carried out. They are separate so
// that large bodies cannot push out idle connections and long streams.
import type { Socket } from "node:net";
import { totalmem } from "node:os";

import { Budget, Claim, type ShedReason } from "./budget.ts";
import { Inbound } from "./inbound.ts";

const MIB = 1024 * 1024;
const BODY_BYTES_WITHOUT_LIMIT = 128 * MIB;
const SWEEP_MS = 1_000;
/** A body that has not grown by `PROGRESS_BYTES` within this many sweeps is refused. */
const DEADLINE_SWEEPS = 60;
const PROGRESS_BYTES = 1024;
/** A connection may exceed this fraction of the budget only with bodies that keep growing. */
const SHARE = 1 / 4;
const OVER_SHARE_SWEEPS = 3;

/** The container's memory limit; undefined without one. */
export function memoryLimitBytes(): number | undefined {
  const limit = process.constrainedMemory();
  return limit > 0 && limit < totalmem() ? limit : undefined;
}

/** A sixth of the container's memory limit. Garbage about doubles the budgets' real memory. */
function defaultBodyBytes(): number {
  const limit = memoryLimitBytes();
  return limit === undefined ? BODY_BYTES_WITHOUT_LIMIT : Math.floor(limit / 6);
}

/**
 * The limits of a function's port: half of the memory. Gateways and data pods interleave the calls
 * that they have already accepted, and the function must hold each of them anyway while it runs.
 */
export function functionLimits(): IncomingLimits {
  return new IncomingLimits(Math.floor((memoryLimitBytes() ?? totalmem()) / 2));
}

/** A TLS socket has the addresses of the TCP socket below it. */
function addressesOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string {
  return [remoteAddress, remotePort, localAddress, localPort].join(" ");
}

/** The budgets, and the connections that they count. */
export class IncomingLimits {
  readonly bodies = new Budget(0, PROGRESS_BYTES);
  readonly connections = new Budget(0, 1);
  readonly #sweepMs: number;
  readonly #inbounds = new Map<Socket, Inbound>();
  /** The connections that carry TLS, by their addresses. */
  readonly #secure = new Map<string, Inbound>();
  /** Runs while there are connections. */
  #sweeper: NodeJS.Timeout | undefined;

  /** Tests shorten `sweepMs`, and with it the deadlines. */
  constructor(bodyBytesMax = defaultBodyBytes(), sweepMs = SWEEP_MS) {
    this.resize(bodyBytesMax);
    this.#sweepMs = sweepMs;
  }

  /** Sets the budget for bodies, and that for connections to half of it. */
  resize(bodyBytesMax: number): void {
    this.bodies.bytesMax = bodyBytesMax;
    this.connections.bytesMax = bodyBytesMax / 2;
  }

  /** Enlarges the budget for bodies if two of this size would not fit. */
  makeRoomFor(bodyBytes: number): void {
    this.bodies.bytesMax = Math.max(this.bodies.bytesMax, 2 * bodyBytes);
  }

  /** Counts a new TCP or Unix connection until it closes. */
  add(socket: Socket, isTls: boolean): Inbound {
    const inbound = new Inbound(socket, isTls, this);
    const addresses = isTls ? addressesOf(socket) : "";
    this.#inbounds.set(socket, inbound);
    if (isTls) this.#secure.set(addresses, inbound);
    this.#sweeper ??= setInterval(() => this.sweep(), this.#sweepMs).unref();
    socket.once("close", () => {
      inbound.forget();
      this.#inbounds.delete(socket);
      if (this.#secure.get(addresses) === inbound) this.#secure.delete(addresses);
      if (this.#inbounds.size > 0) return;
      clearInterval(this.#sweeper);
      this.#sweeper = undefined;
    });
    inbound.update();
    return inbound;
  }

  /** The connection of a socket that was added, or of a TLS socket on it; undefined once closed. */
  find(socket: Socket): Inbound | undefined {
    return this.#inbounds.get(socket) ?? this.#secure.get(addressesOf(socket));
  }

  /** A claim for a body that has arrived, and whose sender is not authenticated yet. */
  claim(onShed: (reason: ShedReason) => void): Claim {
    return new Claim(this.bodies, { bytes: 0 }, onShed);
  }

  /** Counts every connection anew, and enforces deadlines and shares. A timer calls it. */
  sweep(): void {
    for (const inbound of this.#inbounds.values()) inbound.update();
    const shareBytes = this.bodies.bytesMax * SHARE;
    for (const claim of this.bodies.claims) {
      claim.stalledSweeps += 1;
      const isOverShare = claim.bytes > 0 && claim.share.bytes - claim.bytes >= shareBytes;
      if (claim.stalledSweeps > DEADLINE_SWEEPS) claim.shed("stalled");
      else if (isOverShare && claim.stalledSweeps >= OVER_SHARE_SWEEPS) claim.shed("full");
    }
  }
}

/** The limits that all listeners of this process share. */
export const processIncoming = new IncomingLimits();

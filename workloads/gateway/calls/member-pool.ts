import type { Logger } from "#api/base/index.ts";
import { isLoopbackHost, parseHostPort } from "#api/workload/host-port.ts";
import { StreamClient } from "#workloads/platform/stream/index.ts";
import type { TlsFolder } from "#workloads/platform/tls/index.ts";

/** How links are secured: mTLS, or plaintext to loopback addresses only. */
export type LinkSecurity =
  | { readonly kind: "tls"; readonly folder: TlsFolder }
  | { readonly kind: "plaintext"; readonly service: "Link" | "DataStream" };

/** Maximum number of calls in flight on one link. Further calls fail with OVERLOADED. */
export const MEMBER_CALLS_MAX = 8192;

/** Silence after which a link counts as unresponsive; at most the time of a leader election. */
const SILENT_MS = 1_000;
const IDLE_MAX_MS = 300_000;
const SWEEP_MS = 30_000;

interface Member {
  readonly client: StreamClient;
  usedAtMs: number;
}

/** Keeps one link per member in use. A link is opened on demand and closed after an idle period. */
export class MemberPool {
  readonly #security: LinkSecurity;
  readonly #log: Logger;
  /** Links, keyed by the member's identity and then by its address. */
  readonly #members = new Map<string, Map<string, Member>>();
  readonly #sweeper: NodeJS.Timeout;

  constructor(security: LinkSecurity, log: Logger) {
    this.#security = security;
    this.#log = log;
    this.#sweeper = setInterval(() => this.#sweep(performance.now()), SWEEP_MS);
    this.#sweeper.unref();
  }

  /** The number of links that are open or opening. */
  get size(): number {
    let count = 0;
    for (const members of this.#members.values()) count += members.size;
    return count;
  }

  /** Returns the link to this address, or a message that explains why it is refused. */
  get(address: string, identity: string): StreamClient | string {
    const known = this.#members.get(identity)?.get(address);
    if (known !== undefined) {
      known.usedAtMs = performance.now();
      return known.client;
    }
    const made = this.#open(address, identity);
    if (typeof made === "string") return made;
    const ofIdentity = this.#members.get(identity) ?? new Map<string, Member>();
    this.#members.set(identity, ofIdentity);
    ofIdentity.set(address, { client: made, usedAtMs: performance.now() });
    return made;
  }

  /** Whether a call to this member would wait for a connection; see `StreamClient.isAway`. */
  isAway(address: string, identity: string): boolean {
    return this.#members.get(identity)?.get(address)?.client.isAway ?? false;
  }

  /** Closes all links; calls in flight fail. */
  close(): void {
    clearInterval(this.#sweeper);
    for (const members of this.#members.values()) {
      for (const { client } of members.values()) client.close();
    }
    this.#members.clear();
  }

  #open(address: string, identity: string): StreamClient | string {
    const security = this.#security;
    const host = parseHostPort(address)?.host;
    if (host === undefined) return `"${address}" is not HOST:PORT`;
    if (security.kind === "tls" && identity === "") return `${address} has no identity to check`;
    if (security.kind === "plaintext" && !isLoopbackHost(host)) {
      return `a plaintext link to ${address} is refused: it is not on loopback`;
    }
    return new StreamClient({
      service: security.kind === "plaintext" ? security.service : "Link",
      log: this.#log.child({ member: address }),
      silentMs: SILENT_MS,
      target: {
        address,
        ...(security.kind === "tls"
          ? { tls: { folder: security.folder, serverIdentity: identity } }
          : {}),
      },
    });
  }

  #sweep(nowMs: number): void {
    for (const [identity, members] of this.#members) {
      for (const [address, member] of members) {
        if (nowMs - member.usedAtMs <= IDLE_MAX_MS || member.client.inflight > 0) continue;
        member.client.close();
        members.delete(address);
      }
      if (members.size === 0) this.#members.delete(identity);
    }
  }
}

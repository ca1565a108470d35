// The network address of a client, for the rate limit of anonymous callers and for the audit log.
//
// Each proxy appends the address of its own peer to X-Forwarded-For, and a client can write
// anything before that. The list is therefore read from the right, and only as long as the sender
// of an entry is a trusted proxy.
import { BlockList, isIP, SocketAddress } from "node:net";

import { PlatformError } from "#api/base/index.ts";

/** TRUSTED_PROXIES: an entry of `--trusted-proxies` is not an address range. */
export class TrustedProxiesError extends PlatformError {
  override readonly name = "TrustedProxiesError";
  override readonly code = "TRUSTED_PROXIES";
}

/** Maximum number of X-Forwarded-For entries that are read. */
export const HOPS_MAX = 16;
/** The prefix with which a socket that listens on IPv6 reports an IPv4 peer. */
const MAPPED = /^::ffff:(?=\d+\.)/;
/** Some load balancers add the client's port: `192.0.2.1:443`, `[2001:db8::1]:443`. */
const WITH_PORT = /^(?:\[(.+)\](?::\d+)?|([\d.]+):\d+)$/;

/** The proxies whose X-Forwarded-For the gateway believes. */
export class TrustedProxies {
  /** The address ranges of the trusted proxies, or undefined if no proxy is trusted. */
  readonly #ranges: BlockList | undefined;

  /** Takes CIDR ranges and single addresses. Throws {@link TrustedProxiesError} for other text. */
  constructor(ranges: readonly string[]) {
    if (ranges.length === 0) return;
    this.#ranges = new BlockList();
    for (const range of ranges) {
      const [, text = "", prefix] = /^([\da-f:.]+)(?:\/(\d{1,3}))?$/i.exec(range) ?? [];
      const version = isIP(text);
      const bits = version === 4 ? 32 : 128;
      if (version === 0 || Number(prefix ?? bits) > bits) {
        throw new TrustedProxiesError(
          `--trusted-proxies: "${range}" is not an IP address or a range such as 10.0.0.0/8`,
        );
      }
      this.#ranges.addSubnet(text, Number(prefix ?? bits), version === 4 ? "ipv4" : "ipv6");
    }
  }

  /**
   * The nearest address that is not a trusted proxy, in canonical form. If a proxy has forwarded
   * no valid address, the result is the address of that proxy.
   */
  clientOf(peerAddress: string, forwardedFor: string | undefined): string {
    const ranges = this.#ranges;
    if (ranges === undefined || forwardedFor === undefined) return peerAddress.replace(MAPPED, "");
    let client = parseAddress(peerAddress);
    for (const entry of forwardedFor.split(",").slice(-HOPS_MAX).reverse()) {
      const next = client !== undefined && ranges.check(client) ? parseAddress(entry) : undefined;
      if (next === undefined) break;
      client = next;
    }
    return (client?.address ?? peerAddress).replace(MAPPED, "");
  }
}

/**
 * The address range that counts as one client: an IPv4 address, or the /64 network of an IPv6
 * address, because one host can use every address of that network. `address` is a result of
 * `clientOf`.
 */
export function networkOf(address: string): string {
  if (!address.includes(":")) return address;
  const [head = [], tail = []] = address
    .split("::")
    .map((part) => (part === "" ? [] : part.split(":")));
  const zeros = Array<string>(8 - head.length - tail.length).fill("0");
  return `${[...head, ...zeros, ...tail].slice(0, 4).join(":")}::/64`;
}

function parseAddress(entry: string): SocketAddress | undefined {
  const text = entry.trim();
  const [, bracketed, dotted] = WITH_PORT.exec(text) ?? [];
  const [address = ""] = (bracketed ?? dotted ?? text).split("%", 1);
  const version = isIP(address);
  if (version === 0) return undefined;
  return new SocketAddress({ address, family: version === 4 ? "ipv4" : "ipv6" });
}

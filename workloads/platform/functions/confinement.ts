// Limits the addresses to which a call of a function may connect. The owner of a name controls its
// DNS records, so the check is part of the socket's own lookup: the address that was checked is the
// one that is connected to.
import type { LookupAddress } from "node:dns";
import { BlockList, isIP, type LookupFunction } from "node:net";

import { GrpcFailure, status } from "../grpc/index.ts";

/** Where a call may connect; the fields of `oprc.Confinement`. */
export interface Confinement {
  /** If not empty, no connection is made, and the call fails with this message. */
  readonly refusal: string;
  /** If set, the only address to connect to. The host of the URL is then not looked up. */
  readonly address: string;
  /** Addresses and CIDR ranges that are allowed in addition to public addresses. */
  readonly ranges: readonly string[];
}

const MASK_BITS = { ipv4: 32, ipv6: 128 } as const;

function familyOf(address: string): keyof typeof MASK_BITS {
  return isIP(address) === 6 ? "ipv6" : "ipv4";
}

/** Builds a list of address ranges. A malformed range matches no address. */
function listOf(ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const range of ranges) {
    const [, address = "", prefix] = /^([^/]+)(?:\/(\d+))?$/.exec(range) ?? [];
    const family = familyOf(address);
    const bits = Number(prefix ?? MASK_BITS[family]);
    if (isIP(address) !== 0 && bits <= MASK_BITS[family]) list.addSubnet(address, bits, family);
  }
  return list;
}

/** The IANA's special-purpose ranges, multicast, and the platform address of Azure. */
const NOT_PUBLIC = listOf([
  ...["0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "168.63.129.16", "169.254.0.0/16"],
  ...["172.16.0.0/12", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16"],
  ...["198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "224.0.0.0/3"],
  ...["2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20"],
]);
/** All other IPv6 addresses are local or reserved, or embed an IPv4 address. */
const GLOBAL_IPV6 = listOf(["2000::/3"]);

/** Whether a call with these `ranges` may connect to the IP address. */
export function isAllowedAddress(address: string, ranges: readonly string[]): boolean {
  if (isIP(address) === 0) return false;
  const family = familyOf(address);
  const isGlobal = family === "ipv4" || GLOBAL_IPV6.check(address, family);
  return (isGlobal && !NOT_PUBLIC.check(address, family)) || listOf(ranges).check(address, family);
}

/** A key that is equal for confinements whose calls may share connections. */
export function confinementKey(confinement: Confinement | undefined): string {
  if (confinement === undefined) return "";
  return `${confinement.refusal}|${confinement.address}|${confinement.ranges.join()}`;
}

/** Why `host` must not be called, as far as that is known without a lookup. */
export function refusalOfHost(host: string, confinement: Confinement): GrpcFailure | undefined {
  const { refusal, address, ranges } = confinement;
  if (refusal !== "") return new GrpcFailure(status.INTERNAL, "FUNCTION_URL", refusal);
  // Sockets do not look up a host that is an IP address.
  if (isIP(host) === 0) return undefined;
  const isAllowed = address === "" ? isAllowedAddress(host, ranges) : host === address;
  return isAllowed ? undefined : notPublic(host);
}

/** A lookup that answers only allowed addresses, and fails with FUNCTION_URL if there is none. */
export function confinedLookup(confinement: Confinement, lookup: LookupFunction): LookupFunction {
  const { address: only, ranges } = confinement;
  return (host, options, callback) => {
    const answer = (allowed: LookupAddress[]): void => {
      const [first] = allowed;
      if (first === undefined) callback(notPublic(host), "");
      else if (options.all === true) callback(null, allowed);
      else callback(null, first.address, first.family);
    };
    if (only !== "") {
      // The owner of a socket adds its listeners after the lookup has begun.
      process.nextTick(answer, [{ address: only, family: isIP(only) }]);
      return;
    }
    lookup(host, { ...options, all: true }, (error, found) => {
      if (error) callback(error, "");
      else {
        const all = typeof found === "string" ? [{ address: found, family: isIP(found) }] : found;
        answer(all.filter(({ address }) => isAllowedAddress(address, ranges)));
      }
    });
  };
}

/** Callers read this message, so it leaves out the addresses that the host resolves to. */
function notPublic(host: string): GrpcFailure {
  const text =
    `the gateway does not call ${host}, because its address is not public: ask an administrator ` +
    "to add the address or its range to --function-hosts of the operator";
  return new GrpcFailure(status.INTERNAL, "FUNCTION_URL", text);
}

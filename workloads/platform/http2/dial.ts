// Opens connections to the current address of a name, without caching addresses. A server whose URI
// name belongs to another cluster is reached through that cluster's relay, and verified by that
// cluster's CA alone.
import { connect, Socket, type LookupFunction } from "node:net";
import { connect as connectTls } from "node:tls";

import { serverCheck, type TlsFolder } from "../tls/index.ts";
import { LOOKUP } from "./shared-lookup.ts";

/** The peer to connect to. */
export interface DialTarget {
  /** The address: host:port (with an IPv6 address in brackets) or unix:PATH. */
  readonly address: string;
  /** Mutual TLS with a server of this URI SAN. Absent = plaintext. */
  readonly tls?: { readonly folder: TlsFolder; readonly serverIdentity: string };
  /** Replaces the shared lookup of a plaintext connection. `address` is then never a path. */
  readonly lookup?: LookupFunction | undefined;
}

/** Peers are known by URI SAN; a numeric address is no valid name for TLS. */
const SERVER_NAME = "member.oaas";

const UNIX = "unix:";
const PORT_MAX = 65_535;

/** Whether the target is in another cluster, where a connection takes several long round trips. */
export function isRemote({ tls }: DialTarget): boolean {
  return tls?.folder.trust()?.isForeign(tls.serverIdentity) ?? false;
}

/**
 * Returns a socket that is still connecting, and may fail to. Bytes that are written at once wait
 * for the connection.
 */
export function dial({ address, tls, lookup }: DialTarget): Socket {
  const isPath = lookup === undefined && address.startsWith(UNIX);
  if (isPath) return connect({ path: address.slice(UNIX.length) });
  const way = tls?.folder.trust()?.wayTo(address, tls.serverIdentity);
  if (way?.kind === "refused") return new Socket().destroy(new Error(way.problem));
  const relayed = way?.kind === "relayed" ? way : undefined;
  const next = relayed?.relay ?? address;
  const at = next.lastIndexOf(":");
  const host = next.slice(0, at).replace(/^\[|\]$/g, "");
  const port = Number(next.slice(at + 1));
  // Node would throw; a bad address from a peer must not end the process.
  if (!Number.isInteger(port) || port < 0 || port > PORT_MAX) {
    return new Socket().destroy(new Error(`"${next}" has no port`));
  }
  if (tls === undefined) return connect({ host, port, lookup: lookup ?? LOOKUP });
  const { ca, certificate, privateKey } = tls.folder.current();
  const socket = connectTls({
    host,
    port,
    // All members of a cluster share the name of its relay.
    ...(relayed === undefined ? {} : { lookup: LOOKUP }),
    // The CA is never passed as a string, because for an empty string Node would trust the public
    // CAs.
    ca: relayed === undefined ? ca : Buffer.from(relayed.caBundle),
    cert: certificate,
    key: privateKey,
    servername: relayed?.serverName ?? SERVER_NAME,
    ALPNProtocols: ["h2"],
    checkServerIdentity: serverCheck(tls.serverIdentity),
  });
  if (relayed !== undefined) socket.once("secureConnect", () => tls.folder.vouchFor(socket));
  return socket;
}

// Connections to where a name points now: no address is cached.
import { connect, Socket } from "node:net";
import { connect as connectTls } from "node:tls";

import type { TlsFolder } from "../tls/index.ts";
import { serverCheck } from "../tls/index.ts";
import { LOOKUP } from "./shared-lookup.ts";

/** The peer to connect to. */
export interface DialTarget {
  /** host:port, an IPv6 address in brackets; or unix:PATH. */
  readonly address: string;
  /** Mutual TLS with a server of this URI SAN. Absent = plaintext. */
  readonly tls?: { readonly folder: TlsFolder; readonly serverIdentity: string };
}

/** Peers are known by URI SAN; a numeric address is no valid name for TLS. */
const SERVER_NAME = "member.oaas";

const UNIX = "unix:";
const PORT_MAX = 65_535;

/** A socket that connects, or fails to. Bytes that are written at once wait for that. */
export function dial({ address, tls }: DialTarget): Socket {
  if (address.startsWith(UNIX)) return connect({ path: address.slice(UNIX.length) });
  const at = address.lastIndexOf(":");
  const host = address.slice(0, at).replace(/^\[|\]$/g, "");
  const port = Number(address.slice(at + 1));
  // Node would throw; a bad address from a peer must not end the process.
  if (!Number.isInteger(port) || port < 0 || port > PORT_MAX) {
    return new Socket().destroy(new Error(`"${address}" has no port`));
  }
  if (tls === undefined) return connect({ host, port, lookup: LOOKUP });
  const { ca, certificate, privateKey } = tls.folder.current();
  return connectTls({
    host,
    port,
    ca,
    cert: certificate,
    key: privateKey,
    servername: SERVER_NAME,
    ALPNProtocols: ["h2"],
    checkServerIdentity: serverCheck(tls.serverIdentity),
  });
}

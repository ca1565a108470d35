// Other clusters, as the programs of one cluster know them (docs/design/sites.md).
//
// Each cluster keeps its own CA, and the first part of a URI name, `spiffe://CLUSTER/...`, says
// whose CA must have signed the certificate. The operator puts the peers document beside the
// certificate in each TLS Secret; programs reload it, so adding or revoking a cluster restarts
// nothing. A member has the same address everywhere, its name in the DNS of its own cluster. Other
// clusters reach it through the relay of that cluster, and put the address into the server name.
import { isRecord } from "#api/base/index.ts";

import { isNamespace } from "../classes/class-address.ts";
import { parseHostPort } from "../../host-port.ts";
import { relayServerName } from "./relay.ts";

/** Key in a TLS Secret, and file in its folder. Absent in a cluster that never had peers. */
export const PEERS_FILE = "peers.json";

const PEERS_VERSION = 1;

/** Another cluster that this one knows as a peer. */
export interface Peer {
  /** UID of the cluster, as in the URI names of its programs. */
  readonly cluster: string;
  /** Namespace of its operator and gateways. */
  readonly namespace: string;
  /** PEM of its CAs; several during a rotation. May be empty if it is revoked. */
  readonly caBundle: string;
  /** host:port of its relay; empty if it has none, and then its members cannot be reached. */
  readonly relay: string;
  /** This cluster's administrator has named it as the hub. At most one peer is. */
  readonly isHub: boolean;
  /** If true, the peer's certificates are refused and its open connections are closed. */
  readonly isRevoked: boolean;
}

/** The peers document; the same peers give the same text in any order. */
export function encodePeers(peers: readonly Peer[]): string {
  const sorted = peers
    .toSorted((a, b) => (a.cluster < b.cluster ? -1 : 1))
    .map(({ cluster, namespace, caBundle, relay, isHub, isRevoked }) => {
      return { cluster, namespace, caBundle, relay, isHub, isRevoked };
    });
  return `${JSON.stringify({ version: PEERS_VERSION, peers: sorted }, undefined, 2)}\n`;
}

/** Result of {@link parsePeers}. */
export type PeersResult =
  | { readonly kind: "ok"; readonly peers: readonly Peer[] }
  | { readonly kind: "invalid"; readonly problem: string };

/** Reads the peers document, and ignores fields that it does not know. Never throws. */
export function parsePeers(text: string): PeersResult {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return invalid("is not JSON");
  }
  const { version, peers: entries } = isRecord(value) ? value : {};
  if (version !== PEERS_VERSION) return invalid(`version must be ${PEERS_VERSION}`);
  if (!Array.isArray(entries)) return invalid("peers must be a list");
  const peers: Peer[] = [];
  for (const [index, entry] of entries.entries()) {
    const peer = parsePeer(entry);
    if (typeof peer === "string") return invalid(`peers[${index}].${peer}`);
    if (peers.some(({ cluster }) => cluster === peer.cluster)) {
      return invalid(`peers[${index}].cluster: ${peer.cluster} is listed twice`);
    }
    if (peer.isHub && peers.some(({ isHub }) => isHub)) {
      return invalid(`peers[${index}].isHub: only one peer may be the hub`);
    }
    peers.push(peer);
  }
  return { kind: "ok", peers };
}

/** Parses a peer, or describes its invalid field. */
function parsePeer(entry: unknown): Peer | string {
  const fields = isRecord(entry) ? entry : {};
  const { cluster, namespace, caBundle, relay = "", isHub = false, isRevoked = false } = fields;
  if (typeof cluster !== "string" || !/^[\w.-]+$/.test(cluster)) {
    return "cluster must be the UID of a cluster";
  }
  if (typeof namespace !== "string" || !isNamespace(namespace)) {
    return "namespace must be the name of a namespace";
  }
  if (typeof caBundle !== "string") return "caBundle must be PEM text";
  if (typeof relay !== "string" || (relay !== "" && parseHostPort(relay) === undefined)) {
    return "relay must be HOST:PORT or empty";
  }
  if (typeof isHub !== "boolean") return "isHub must be true or false";
  if (typeof isRevoked !== "boolean") return "isRevoked must be true or false";
  return { cluster, namespace, caBundle, relay, isHub, isRevoked };
}

/** The cluster in a URI name; empty if the name has none. */
export function clusterOfIdentity(identity: string): string {
  return /^spiffe:\/\/([^/]+)\//.exec(identity)?.[1] ?? "";
}

/** The peer that a URI name belongs to; undefined if it is unknown or revoked. */
export function trustedPeerOf(peers: readonly Peer[], identity: string): Peer | undefined {
  const cluster = clusterOfIdentity(identity);
  return peers.find((peer) => peer.cluster === cluster && !peer.isRevoked);
}

/** How a member is reached. */
export type MemberWay =
  /** The server is dialled at its own address, and verified by this cluster's CA. */
  | { readonly kind: "local" }
  /**
   * The server is dialled at `relay` with this TLS server name, and verified by `caBundle` alone.
   */
  | {
      readonly kind: "relayed";
      readonly relay: string;
      readonly serverName: string;
      readonly caBundle: string;
    }
  | { readonly kind: "refused"; readonly problem: string };

/** How a program of `ownCluster` reaches the server that must have this address and URI name. */
export function wayToMember(
  { ownCluster, peers }: { readonly ownCluster: string; readonly peers: readonly Peer[] },
  { address, identity }: { readonly address: string; readonly identity: string },
): MemberWay {
  const cluster = clusterOfIdentity(identity);
  if (cluster === ownCluster) return { kind: "local" };
  const refused = (problem: string): MemberWay => ({ kind: "refused", problem });
  const peer = peers.find((one) => one.cluster === cluster);
  if (peer === undefined) return refused(`the cluster of ${identity} is not a peer`);
  if (peer.isRevoked) return refused(`cluster ${cluster} is revoked`);
  if (peer.relay === "") return refused(`cluster ${cluster} has no peerAddress`);
  const serverName = relayServerName(address);
  if (serverName === undefined) return refused(`"${address}" cannot be reached through a relay`);
  return { kind: "relayed", relay: peer.relay, serverName, caBundle: peer.caBundle };
}

/** Methods of oaas.OdgmAdmin that the operator of any peer may call. */
const READING_METHODS: readonly string[] = ["GetStatus", "WatchStatus", "GetServed"];
/**
 * The admin methods that the hub's operator may call too. Only the site may call Format and Resign.
 */
const HUB_METHODS: readonly string[] = ["Propose", "Apply", "Adopt"];

/** Whether a program of another cluster may call this method of oaas.OdgmAdmin, such as "Apply". */
export function mayAdminister(peers: readonly Peer[], identity: string, method: string): boolean {
  const peer = trustedPeerOf(peers, identity);
  if (peer === undefined || identity !== programIdentity(peer, "operator")) return false;
  return READING_METHODS.includes(method) || (peer.isHub && HUB_METHODS.includes(method));
}

/**
 * Whether a program of another cluster may use the link of a member. `members` are the URI names of
 * the members of all its sites: those may, and so may the gateways of their clusters.
 */
export function mayLink(
  peers: readonly Peer[],
  identity: string,
  members: readonly string[],
): boolean {
  const peer = trustedPeerOf(peers, identity);
  if (peer === undefined) return false;
  if (identity !== programIdentity(peer, "gateway")) return members.includes(identity);
  return members.some((member) => clusterOfIdentity(member) === peer.cluster);
}

function programIdentity({ cluster, namespace }: Peer, program: "operator" | "gateway"): string {
  return `spiffe://${cluster}/ns/${namespace}/${program}`;
}

function invalid(problem: string): PeersResult {
  return { kind: "invalid", problem: `${PEERS_FILE}: ${problem}` };
}

// Which CA vouches for which name once a cluster has peers. OpenSSL accepts a certificate that any
// CA of a bundle has signed, so a peer could issue itself the name of the hub's operator. Here the
// signature must be by a CA of the cluster that the name claims.
import { X509Certificate } from "node:crypto";

import type { MemberWay, Peer } from "#api/workload/oaas/programs/peers.ts";
import { clusterOfIdentity, wayToMember } from "#api/workload/oaas/programs/peers.ts";

import { parseAuthorities } from "./caller-reader.ts";
import { uriNames } from "./identity.ts";

/** The trust of one program, for one certificate of its own and one peers document. */
export class PeerTrust {
  /** PEM of every CA whose certificates may begin a handshake, our own first. */
  readonly bundle: Buffer;
  readonly #ownCluster: string;
  readonly #peers: readonly Peer[];
  /** The authorities by cluster. A revoked cluster has no entry, and no peer replaces our own. */
  readonly #authorities = new Map<string, readonly X509Certificate[]>();

  constructor(own: { readonly ca: Buffer; readonly certificate: Buffer }, peers: readonly Peer[]) {
    const [name = ""] = uriNames(new X509Certificate(own.certificate).subjectAltName);
    this.#ownCluster = clusterOfIdentity(name);
    this.#peers = peers;
    this.#authorities.set(this.#ownCluster, parseAuthorities(own.ca));
    for (const { cluster, caBundle, isRevoked } of peers) {
      if (isRevoked || cluster === this.#ownCluster) continue;
      this.#authorities.set(cluster, parseAuthorities(Buffer.from(caBundle)));
    }
    // The bundle is encoded anew, because OpenSSL stops reading a bundle at its first damaged
    // certificate.
    const all = [...this.#authorities.values()].flat();
    this.bundle = Buffer.from(all.map((authority) => authority.toString()).join(""));
  }

  /** Whether this URI name belongs to another cluster. */
  isForeign(identity: string): boolean {
    return clusterOfIdentity(identity) !== this.#ownCluster;
  }

  /** How the server with this address and URI name is reached. */
  wayTo(address: string, identity: string): MemberWay {
    return wayToMember({ ownCluster: this.#ownCluster, peers: this.#peers }, { address, identity });
  }

  /**
   * Returns why the names in a certificate are not trusted, or undefined if they are. TLS itself
   * checks the certificate's dates.
   */
  problemOf(certificate: X509Certificate): string | undefined {
    const names = uriNames(certificate.subjectAltName);
    if (names.length === 0) return "the certificate has no URI name";
    for (const name of names) {
      const authorities = this.#authorities.get(clusterOfIdentity(name));
      if (authorities === undefined) return `the cluster of ${name} is revoked or not a peer`;
      if (!authorities.some(({ publicKey }) => certificate.verify(publicKey))) {
        return `${name} is not signed by the CA of its cluster`;
      }
    }
    return undefined;
  }
}

// Mutual TLS for clients and servers. Certificates can be replaced while connections stay open, and
// peers are authorised by the one URI SAN of their certificate (SPIFFE id), never by host name.
import type { PeerCertificate } from "node:tls";

import { experimental, type ChannelCredentials, type ServerCredentials } from "@grpc/grpc-js";

import { wayToMember, type MemberWay, type Peer } from "#api/workload/oaas/programs/peers.ts";
import { uriNames } from "#controllers/runtime/certificates/peer-names.ts";

/** CA bundle, certificate and key, all PEM. */
export interface TlsFiles {
  readonly caPem: string;
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

/** This cluster's UID and the other clusters that it knows. */
export interface KnownPeers {
  readonly ownCluster: string;
  readonly peers: readonly Peer[];
}

type CaListener = experimental.CaCertificateUpdateListener;
type IdentityListener = experimental.IdentityCertificateUpdateListener;

/**
 * Our own certificate for every gRPC server and client of this process. `set` replaces it: new
 * handshakes use the new one at once, and open connections continue. Before the first `set`
 * handshakes wait.
 */
export class OwnCertificate implements experimental.CertificateProvider {
  #files: TlsFiles | undefined;
  readonly #caListeners = new Set<CaListener>();
  readonly #identityListeners = new Set<IdentityListener>();
  #peers: KnownPeers | undefined;
  readonly #peerListeners = new Set<() => void>();

  /** Whether a certificate was set. */
  get ready(): boolean {
    return this.#files !== undefined;
  }

  /** Replaces the certificate. Setting the same files again has no effect. */
  set(files: TlsFiles): void {
    const old = this.#files;
    if (
      old !== undefined &&
      old.caPem === files.caPem &&
      old.certificatePem === files.certificatePem &&
      old.privateKeyPem === files.privateKeyPem
    ) {
      return;
    }
    this.#files = files;
    for (const listener of this.#caListeners) listener(this.#ca(files));
    for (const listener of this.#identityListeners) listener(this.#identity(files));
  }

  /** Replaces the peers. A client reconnects if the route to its member has changed. */
  setPeers(peers: KnownPeers): void {
    this.#peers = peers;
    for (const listener of [...this.#peerListeners]) listener();
  }

  /** Calls `listener` after each {@link setPeers}. Returns a function that unsubscribes. */
  onPeers(listener: () => void): () => void {
    this.#peerListeners.add(listener);
    return () => this.#peerListeners.delete(listener);
  }

  /** How a member is reached now. Before the first {@link setPeers} every member is local. */
  wayTo(member: { readonly address: string; readonly identity: string }): MemberWay {
    return this.#peers === undefined ? { kind: "local" } : wayToMember(this.#peers, member);
  }

  addCaCertificateListener(listener: CaListener): void {
    this.#caListeners.add(listener);
    this.#tellSoon(() => {
      if (this.#files !== undefined && this.#caListeners.has(listener)) {
        listener(this.#ca(this.#files));
      }
    });
  }

  removeCaCertificateListener(listener: CaListener): void {
    this.#caListeners.delete(listener);
  }

  addIdentityCertificateListener(listener: IdentityListener): void {
    this.#identityListeners.add(listener);
    this.#tellSoon(() => {
      if (this.#files !== undefined && this.#identityListeners.has(listener)) {
        listener(this.#identity(this.#files));
      }
    });
  }

  removeIdentityCertificateListener(listener: IdentityListener): void {
    this.#identityListeners.delete(listener);
  }

  /**
   * grpc-js registers its own watcher only after it has added the listener, and would miss a call
   * made meanwhile: a server bound after the first `set` would then drop every connection.
   */
  #tellSoon(tell: () => void): void {
    process.nextTick(tell);
  }

  #ca(files: TlsFiles): experimental.CaCertificateUpdate {
    return { caCertificate: Buffer.from(files.caPem) };
  }

  #identity(files: TlsFiles): experimental.IdentityCertificateUpdate {
    return {
      certificate: Buffer.from(files.certificatePem),
      privateKey: Buffer.from(files.privateKeyPem),
    };
  }
}

/** The one identity of a peer; undefined if its certificate carries none or several. */
export function peerIdentity(
  certificate: Pick<PeerCertificate, "subjectaltname"> | undefined,
): string | undefined {
  const names = uriNames(certificate?.subjectaltname ?? "");
  return names.length === 1 ? names[0] : undefined;
}

/**
 * Client credentials that admit exactly the server whose URI SAN is `serverIdentity`. With
 * `caBundle`, that of another cluster, no other CA counts, not even our own.
 */
export function clientCredentials(
  own: OwnCertificate,
  serverIdentity: string,
  caBundle?: string,
): ChannelCredentials {
  const authorities = caBundle === undefined ? own : authoritiesOf(caBundle);
  return experimental.createCertificateProviderChannelCredentials(authorities, own, {
    checkServerIdentity: (_host, certificate) => {
      const name = peerIdentity(certificate);
      if (name === serverIdentity) return undefined;
      return new Error(`server is ${name ?? "an unknown owner"}, expected ${serverIdentity}`);
    },
  });
}

function authoritiesOf(caPem: string): experimental.CertificateProvider {
  const provider = new OwnCertificate();
  provider.set({ caPem, certificatePem: "", privateKeyPem: "" });
  return provider;
}

/** Server credentials that demand a certificate of our CA; admission is checked per call. */
export function serverCredentials(own: OwnCertificate): ServerCredentials {
  return experimental.createCertificateProviderServerCredentials(own, own, true);
}

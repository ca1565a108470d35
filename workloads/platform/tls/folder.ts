// Certificates from a folder that another program renews: ca.crt (one or two authorities while one
// rotates), tls.crt, tls.key. Read again when they change; a half-written set is never used, the
// last good one stays. New connections use the new set, open ones live on.
//
// The folder may also hold the peers document. It is read on its own, so that a faulty one stops no
// renewal and a faulty certificate no revocation. Connections of a revoked peer are closed.
import { X509Certificate, createPrivateKey } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createSecureContext, type PeerCertificate, type TLSSocket } from "node:tls";

import { errorMessage, errorReasons, PlatformError, type Logger } from "#api/base/index.ts";
import { parsePeers, PEERS_FILE, type Peer } from "#api/workload/oaas/programs/peers.ts";

import { isAdmitted, uriNames } from "./identity.ts";
import { PeerTrust } from "./peer-trust.ts";

/** TLS_FOLDER: the three files are not there, not readable, or do not belong together. */
export class TlsError extends PlatformError {
  override readonly name = "TlsError";
  override readonly code = "TLS_FOLDER";
}

/** A matching set of authority, certificate and key, in PEM. */
export interface TlsMaterial {
  /** The CA bundle. It is empty if the folder was opened with `isServerOnly`. */
  readonly ca: Buffer;
  readonly certificate: Buffer;
  readonly privateKey: Buffer;
  /** The expiry time of the leaf certificate, in milliseconds since the epoch. */
  readonly expiresAtMs: number;
}

/** A folder of TLS certificates that is watched for changes. */
export class TlsFolder {
  readonly #path: string;
  readonly #log: Logger;
  readonly #isServerOnly: boolean;
  readonly #timer: NodeJS.Timeout;
  readonly #renewedListeners = new Set<() => void>();
  /** Open connections with other clusters, and the certificate that each has shown. */
  readonly #foreign = new Map<TLSSocket, X509Certificate>();
  #material: TlsMaterial;
  #peers: readonly Peer[] = [];
  /**
   * Set by `#apply` with the first peer, and never reset: a handshake that began while a peer was
   * trusted may end after the last peer is gone.
   */
  #trust: PeerTrust | undefined;
  /** The last refusal that was logged. A refused peer tries again several times a second. */
  #refusal: string | undefined;

  /** Use {@link openTlsFolder}. */
  constructor(path: string, material: TlsMaterial, options: TlsFolderOptions) {
    this.#path = path;
    this.#material = material;
    this.#log = options.log;
    this.#isServerOnly = options.isServerOnly ?? false;
    this.#timer = setInterval(() => void this.refresh(), options.pollMs ?? 5000);
    this.#timer.unref();
  }

  /** Returns the certificates and the key that are currently in use. */
  current(): TlsMaterial {
    return this.#material;
  }

  /** The other clusters, including revoked ones. */
  peers(): readonly Peer[] {
    return this.#peers;
  }

  /**
   * The trust in other clusters. Undefined if there never were peers, in which case ca.crt vouches
   * for every name.
   */
  trust(): PeerTrust | undefined {
    return this.#trust;
  }

  /**
   * Verifies a connection whose handshake has ended. Destroys it and returns false unless the CA of
   * the cluster in its name has signed its certificate; destroys it later if that CA is revoked.
   */
  vouchFor(socket: TLSSocket): boolean {
    const trust = this.#trust;
    if (trust === undefined) return true;
    const certificate = new X509Certificate(socket.getPeerCertificate().raw);
    if (!this.#keep(socket, trust.problemOf(certificate))) return false;
    if (uriNames(certificate.subjectAltName).some((name) => trust.isForeign(name))) {
      this.#foreign.set(socket, certificate);
      socket.once("close", () => this.#foreign.delete(socket));
    }
    return true;
  }

  /** Rereads the folder and returns whether it has changed. Errors are logged, not thrown. */
  async refresh(): Promise<boolean> {
    const changes = await Promise.all([this.#refreshMaterial(), this.refreshPeers()]);
    return changes.includes(true);
  }

  /** Like {@link refresh}, but reloads only the peers document. */
  async refreshPeers(): Promise<boolean> {
    if (this.#isServerOnly) return false;
    try {
      const next = await readPeers(this.#path);
      if (JSON.stringify(next) === JSON.stringify(this.#peers)) return false;
      this.#peers = next;
    } catch (cause: unknown) {
      this.#log.warn("peers not reloaded", { folder: this.#path, error: errorReasons(cause) });
      return false;
    }
    this.#apply();
    const peers = this.#peers.map((one) => one.cluster + (one.isRevoked ? " (revoked)" : ""));
    this.#log.info("peers loaded", { folder: this.#path, peers: peers.join(", ") });
    return true;
  }

  async #refreshMaterial(): Promise<boolean> {
    try {
      const next = await readMaterial(this.#path, this.#isServerOnly);
      if (sameMaterial(next, this.#material)) return false;
      this.#material = next;
    } catch (cause: unknown) {
      this.#log.warn("certificates not renewed", {
        folder: this.#path,
        error: errorReasons(cause),
      });
      return false;
    }
    this.#apply();
    const expiresAt = new Date(this.#material.expiresAtMs).toISOString();
    this.#log.info("certificates renewed", { folder: this.#path, expiresAt });
    return true;
  }

  #apply(): void {
    if (this.#trust !== undefined || this.#peers.length > 0) {
      const trust = new PeerTrust(this.#material, this.#peers);
      this.#trust = trust;
      for (const [socket, shown] of this.#foreign) this.#keep(socket, trust.problemOf(shown));
    }
    for (const listener of this.#renewedListeners) listener();
  }

  #keep(socket: TLSSocket, problem: string | undefined): boolean {
    if (problem === undefined) return true;
    if (problem !== this.#refusal) this.#log.warn("peer refused", { problem });
    this.#refusal = problem;
    // The connection's user may not listen for errors yet.
    socket.on("error", () => undefined).destroy(new TlsError(problem));
    return false;
  }

  /** Runs `listener` after each change of the set or the peers. Returns a function to stop. */
  onRenewed(listener: () => void): () => void {
    this.#renewedListeners.add(listener);
    return () => void this.#renewedListeners.delete(listener);
  }

  /** Stops watching the folder. Open connections stay open. */
  close(): void {
    clearInterval(this.#timer);
  }
}

/** Returns a check for Node's TLS that requires this URI SAN and ignores host names. */
export function serverCheck(
  serverIdentity: string,
): (host: string, certificate: PeerCertificate) => TlsError | undefined {
  const admitted = new Set([serverIdentity]);
  return (_host, certificate) => {
    if (isAdmitted(certificate, admitted)) return undefined;
    const name = certificate.subjectaltname ?? "nameless";
    return new TlsError(`server is not ${serverIdentity} but ${name}`);
  };
}

/** `pollMs` is the interval at which the files are reread, 5000 by default. */
export interface TlsFolderOptions {
  readonly log: Logger;
  readonly pollMs?: number;
  /** The certificate of a server that does not authenticate clients: ca.crt is not read. */
  readonly isServerOnly?: boolean;
}

/** Reads the folder once and goes on watching it. Throws {@link TlsError}. */
export async function openTlsFolder(path: string, options: TlsFolderOptions): Promise<TlsFolder> {
  const folder = new TlsFolder(path, await readMaterial(path, options.isServerOnly), options);
  await folder.refreshPeers();
  return folder;
}

/**
 * Reads the peers. Returns none if there is no peers document, and throws if it is unreadable or
 * invalid.
 */
async function readPeers(path: string): Promise<readonly Peer[]> {
  let text: string;
  try {
    text = await readFile(join(path, PEERS_FILE), "utf8");
  } catch (cause: unknown) {
    if (cause instanceof Error && "code" in cause && cause.code === "ENOENT") return [];
    throw cause;
  }
  const parsed = parsePeers(text);
  if (parsed.kind === "invalid") throw new TlsError(parsed.problem);
  return parsed.peers;
}

/** Reads the folder once. Throws {@link TlsError}. */
export async function readMaterial(path: string, isServerOnly = false): Promise<TlsMaterial> {
  try {
    const [ca, certificate, privateKey] = await Promise.all([
      isServerOnly ? Buffer.alloc(0) : readFile(join(path, "ca.crt")),
      readFile(join(path, "tls.crt")),
      readFile(join(path, "tls.key")),
    ]);
    const leaf = new X509Certificate(certificate);
    if (!leaf.checkPrivateKey(createPrivateKey(privateKey))) {
      throw new Error("tls.key does not belong to tls.crt");
    }
    // Throws for faults beyond the leaf, such as a damaged intermediate certificate.
    if (isServerOnly) createSecureContext({ cert: certificate, key: privateKey });
    else new X509Certificate(ca);
    return { ca, certificate, privateKey, expiresAtMs: Date.parse(leaf.validTo) };
  } catch (cause: unknown) {
    throw new TlsError(`certificates in ${path}: ${errorMessage(cause)}`, { cause });
  }
}

/** Whether both sets have the same content. */
export function sameMaterial(a: TlsMaterial, b: TlsMaterial): boolean {
  return (
    a.ca.equals(b.ca) && a.certificate.equals(b.certificate) && a.privateKey.equals(b.privateKey)
  );
}

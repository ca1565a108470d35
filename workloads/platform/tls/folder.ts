// Certificates from a folder that another program renews: ca.crt (one or two authorities while one
// rotates), tls.crt, tls.key. Read again when they change; a half-written set is never used, the
// last good one stays. New connections use the new set, open ones live on.
import { X509Certificate, createPrivateKey } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { PeerCertificate } from "node:tls";
import { createSecureContext } from "node:tls";

import type { Logger } from "#api/base/index.ts";
import { errorMessage, errorReasons, PlatformError } from "#api/base/index.ts";

import { isAdmitted } from "./identity.ts";

/** TLS_FOLDER: the three files are not there, not readable, or do not belong together. */
export class TlsError extends PlatformError {
  override readonly name = "TlsError";
  override readonly code = "TLS_FOLDER";
}

/** One coherent set, PEM. */
export interface TlsMaterial {
  /** Empty if the folder was opened with `isServerOnly`. */
  readonly ca: Buffer;
  readonly certificate: Buffer;
  readonly privateKey: Buffer;
  /** End of the leaf's life, milliseconds since the epoch. */
  readonly expiresAtMs: number;
}

/** A watched folder. */
export class TlsFolder {
  readonly #path: string;
  readonly #log: Logger;
  readonly #isServerOnly: boolean;
  readonly #timer: NodeJS.Timeout;
  readonly #renewedListeners = new Set<() => void>();
  #material: TlsMaterial;

  /** Use {@link openTlsFolder}. */
  constructor(path: string, material: TlsMaterial, options: TlsFolderOptions) {
    this.#path = path;
    this.#material = material;
    this.#log = options.log;
    this.#isServerOnly = options.isServerOnly ?? false;
    this.#timer = setInterval(() => void this.refresh(), options.pollMs ?? 5000);
    this.#timer.unref();
  }

  /** The set in use. */
  current(): TlsMaterial {
    return this.#material;
  }

  /** Reads the folder now; answers whether a new set is in use. Trouble is logged, never thrown. */
  async refresh(): Promise<boolean> {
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
    for (const listener of this.#renewedListeners) listener();
    const expiresAt = new Date(this.#material.expiresAtMs).toISOString();
    this.#log.info("certificates renewed", { folder: this.#path, expiresAt });
    return true;
  }

  /** Runs `listener` after each change of the set in use; answers how to stop that. */
  onRenewed(listener: () => void): () => void {
    this.#renewedListeners.add(listener);
    return () => void this.#renewedListeners.delete(listener);
  }

  /** Ends the watching. Connections stay. */
  close(): void {
    clearInterval(this.#timer);
  }
}

/** For Node's TLS: an error unless the server has this URI SAN; host names do not count. */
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

/** `pollMs`: how often the files are read again, 5000 by default. */
export interface TlsFolderOptions {
  readonly log: Logger;
  readonly pollMs?: number;
  /** The certificate of a server that does not authenticate clients: ca.crt is not read. */
  readonly isServerOnly?: boolean;
}

/** Reads the folder once and goes on watching it. Throws {@link TlsError}. */
export async function openTlsFolder(path: string, options: TlsFolderOptions): Promise<TlsFolder> {
  return new TlsFolder(path, await readMaterial(path, options.isServerOnly), options);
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
    // Throws for what the leaf does not show, such as a damaged intermediate certificate.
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

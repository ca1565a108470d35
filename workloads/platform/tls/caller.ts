// The caller's identity when a function calls another one. The caller of a function gives it a
// credential that names the class whose function it is, signed with its own certificate; the
// function hands it on with its calls.
//
//   class "/" end in milliseconds | certificate, DER | signature     each base64url, joined by "."
import { sign, verify, X509Certificate } from "node:crypto";

import type { Clock } from "#api/base/index.ts";

import { uriNames } from "./identity.ts";
import type { TlsFolder } from "./folder.ts";

/** A credential is good for so long, and a new one is made when half of it is over. */
const VALID_MS = 3_600_000;
/** Credentials whose signature was looked at; the oldest is forgotten. */
const SEEN_MAX = 1_000;

/** A class whose function calls, and the signer of its credential. */
export interface SaidCaller {
  readonly cls: string;
  /** URI names of the certificate that has signed it. */
  readonly signers: readonly string[];
}

interface Seen extends SaidCaller {
  readonly endsMs: number;
}

/** Makes and reads credentials. */
export class CallerCredentials {
  readonly #folder: Pick<TlsFolder, "current">;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #issued = new Map<string, { readonly text: string; readonly renewMs: number }>();
  readonly #seen = new Map<string, Seen>();

  constructor(folder: Pick<TlsFolder, "current">, clock: Pick<Clock, "nowMs">) {
    this.#folder = folder;
    this.#clock = clock;
  }

  /** What a function of this class is given. */
  issue(cls: string): string {
    const nowMs = this.#clock.nowMs();
    const known = this.#issued.get(cls);
    if (known !== undefined && known.renewMs > nowMs) return known.text;
    const said = Buffer.from(`${cls}/${nowMs + VALID_MS}`);
    const parts = [said, ...this.#signed(said)];
    const text = parts.map((part) => part.toString("base64url")).join(".");
    this.#issued.set(cls, { text, renewMs: nowMs + VALID_MS / 2 });
    return text;
  }

  /** The caller; undefined if the credential is untrusted or expired. */
  read(text: string): SaidCaller | undefined {
    const nowMs = this.#clock.nowMs();
    const seen = this.#seen.get(text) ?? this.#check(text, nowMs);
    if (seen === undefined || seen.endsMs <= nowMs) return undefined;
    this.#seen.set(text, seen);
    const [oldest] = this.#seen.keys();
    if (this.#seen.size > SEEN_MAX && oldest !== undefined) this.#seen.delete(oldest);
    return seen;
  }

  /** URI names of our own certificate. */
  get names(): readonly string[] {
    return uriNames(new X509Certificate(this.#folder.current().certificate).subjectAltName);
  }

  #signed(said: Buffer): readonly Buffer[] {
    const { certificate, privateKey } = this.#folder.current();
    return [new X509Certificate(certificate).raw, sign("sha256", said, privateKey)];
  }

  #check(text: string, nowMs: number): Seen | undefined {
    const [said, raw, signature, ...rest] = text.split(".").map((p) => Buffer.from(p, "base64url"));
    const match = /^(.{1,256})\/(\d{1,15})$/.exec(said?.toString("utf8") ?? "");
    if (said === undefined || match === null || rest.length > 0) return undefined;
    const caller = { cls: match[1] ?? "", endsMs: Number(match[2]) };
    if (raw === undefined || signature === undefined) return undefined;
    try {
      const certificate = new X509Certificate(raw);
      const isOurs = isIssuedBy(certificate, this.#folder.current().ca, nowMs);
      const isSigned = isOurs && verify("sha256", said, certificate.publicKey, signature);
      return isSigned ? { ...caller, signers: uriNames(certificate.subjectAltName) } : undefined;
    } catch {
      // Untrusted input: an invalid certificate identifies no caller.
      return undefined;
    }
  }
}

/** While authorities change there are several. */
function isIssuedBy(certificate: X509Certificate, bundle: Buffer, nowMs: number): boolean {
  const isNow = certificate.validFromDate.getTime() <= nowMs + 60_000;
  if (!isNow || certificate.validToDate.getTime() <= nowMs) return false;
  const pems = bundle
    .toString("latin1")
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END[^-]+-----/g);
  return (pems ?? []).some((pem) => {
    const authority = new X509Certificate(pem);
    return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
  });
}

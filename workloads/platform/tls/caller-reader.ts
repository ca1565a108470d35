// Verifies the credentials that caller.ts issues. It needs only the authorities, so function pods
// use it without a certificate of their own.
//
// Only verified credentials are cached, so forged ones evict nothing. An entry ends with its
// credential, certificate or authority, and a change of the authorities empties the cache.
import { verify, X509Certificate } from "node:crypto";

import type { Clock } from "#api/base/index.ts";

import { uriNames } from "./identity.ts";

/** Size of the cache; the oldest entry is evicted. */
const VERIFIED_MAX = 1_000;
/**
 * The maximum length of a credential, which bounds the cache's keys. One with an RSA-4096
 * certificate has about 3,000 characters.
 */
const LENGTH_MAX = 8_192;
/** A certificate may come from a machine whose clock is this far ahead. */
const SKEW_MS = 60_000;

/** The class of a calling function, and the signer of its credential. */
export interface SaidCaller {
  readonly cls: string;
  /** The URI SANs of the certificate that has signed the credential. */
  readonly signers: readonly string[];
}

interface Verified extends SaidCaller {
  readonly endsMs: number;
}

type Vouch = (certificate: X509Certificate) => boolean;

/** Reads credentials. */
export class CredentialReader {
  readonly #currentBundle: () => Buffer;
  readonly #clock: Pick<Clock, "nowMs">;
  readonly #isVouched: Vouch;
  readonly #verified = new Map<string, Verified>();
  /** The PEM that `#authorities` was parsed from and that `#verified` was checked against. */
  #bundle: Buffer = Buffer.alloc(0);
  #authorities: readonly X509Certificate[] = [];

  /**
   * `currentBundle` returns the PEM of the authorities; there are several during a rotation. If it
   * has those of several clusters, `isVouched` says whether the right one has signed a certificate.
   */
  constructor(
    currentBundle: () => Buffer,
    clock: Pick<Clock, "nowMs">,
    isVouched: Vouch = () => true,
  ) {
    this.#isVouched = isVouched;
    this.#currentBundle = currentBundle;
    this.#clock = clock;
  }

  /**
   * Returns the caller that the credential identifies, or undefined if it is untrusted or expired.
   */
  read(text: string): SaidCaller | undefined {
    this.#followBundle();
    const nowMs = this.#clock.nowMs();
    const known = this.#verified.get(text);
    if (known !== undefined) return known.endsMs > nowMs ? known : undefined;
    const verified = verifyCredential(text, this.#authorities, nowMs, this.#isVouched);
    if (verified === undefined) return undefined;
    this.#verified.set(text, verified);
    const [oldest = ""] = this.#verified.keys();
    if (this.#verified.size > VERIFIED_MAX) this.#verified.delete(oldest);
    return verified;
  }

  #followBundle(): void {
    const bundle = this.#currentBundle();
    if (bundle === this.#bundle) return;
    if (!bundle.equals(this.#bundle)) {
      this.#verified.clear();
      this.#authorities = parseAuthorities(bundle);
    }
    this.#bundle = bundle;
  }
}

/** The certificates in a PEM bundle, without those that cannot be parsed. */
export function parseAuthorities(bundle: Buffer): readonly X509Certificate[] {
  const pems = bundle
    .toString("latin1")
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END[^-]+-----/g);
  return (pems ?? []).flatMap((pem) => {
    try {
      const authority = new X509Certificate(pem);
      // The key is decoded only when it is read, which throws if it is damaged.
      return authority.publicKey.type === "public" ? [authority] : [];
    } catch {
      // A damaged authority is ignored, and the others remain valid.
      return [];
    }
  });
}

function verifyCredential(
  text: string,
  authorities: readonly X509Certificate[],
  nowMs: number,
  isVouched: Vouch,
): Verified | undefined {
  if (text.length > LENGTH_MAX || !/^[\w-]+\.[\w-]+\.[\w-]+$/.test(text)) return undefined;
  const [said, raw, signature] = text.split(".").map((part) => Buffer.from(part, "base64url"));
  if (said === undefined || raw === undefined || signature === undefined) return undefined;
  const [, cls, end] = /^(.{1,256})\/(\d{1,15})$/.exec(said.toString("utf8")) ?? [];
  if (cls === undefined || Number(end) <= nowMs) return undefined;
  try {
    const certificate = new X509Certificate(raw);
    if (certificate.validFromDate.getTime() > nowMs + SKEW_MS) return undefined;
    const authority = authorities.find(
      (one) =>
        endOf(one) > nowMs && certificate.checkIssued(one) && certificate.verify(one.publicKey),
    );
    if (authority === undefined || !isVouched(certificate)) return undefined;
    const endsMs = Math.min(Number(end), endOf(certificate), endOf(authority));
    if (endsMs <= nowMs || !verify("sha256", said, certificate.publicKey, signature))
      return undefined;
    return { cls, signers: uriNames(certificate.subjectAltName), endsMs };
  } catch {
    // Untrusted input: an invalid certificate identifies no caller.
    return undefined;
  }
}

function endOf(certificate: X509Certificate): number {
  return certificate.validToDate.getTime();
}

// Encodes certificates as Secret data, and decodes and validates that data. Any user with rights on
// the namespace can edit a Secret, so its content is not trusted until it has been parsed.
import { createPrivateKey, X509Certificate } from "node:crypto";

import { uriNames } from "./peer-names.ts";
import type { AuthorityState, KeyPair } from "./authority.ts";

type SecretData = Readonly<Record<string, string>>;

/** Encodes texts in base64, as the `data` of a Secret holds them. */
export function encodeValues(data: SecretData): Record<string, string> {
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString("base64")]),
  );
}

/** Decodes the `data` of a Secret into texts. */
export function decodeValues(data: SecretData | undefined): Record<string, string> {
  return Object.fromEntries(
    Object.entries(data ?? {}).map(([key, value]) => [
      key,
      Buffer.from(value, "base64").toString(),
    ]),
  );
}

/** Data of the Secret of a CA: tls (signs), next (trusted, signs later), previous (trusted). */
export function encodeAuthority(state: AuthorityState): SecretData {
  return {
    "tls.crt": state.current.certificatePem,
    "tls.key": state.current.privateKeyPem,
    ...(state.next === undefined
      ? {}
      : { "next.crt": state.next.certificatePem, "next.key": state.next.privateKeyPem }),
    ...(state.previousPem === undefined ? {} : { "previous.crt": state.previousPem }),
  };
}

/** The result of decoding the CA's Secret. */
export type AuthorityRead =
  | { readonly kind: "absent" }
  | { readonly kind: "known"; readonly state: AuthorityState }
  /** The Secret was edited: nothing is signed until it is restored or deleted. */
  | { readonly kind: "malformed"; readonly message: string };

/** Decodes the output of {@link encodeAuthority}, and validates every certificate and key. */
export function decodeAuthority(data: SecretData | undefined): AuthorityRead {
  if (data === undefined) return { kind: "absent" };
  const current = decodePair(data, "tls");
  if (typeof current === "string") return { kind: "malformed", message: current };
  const hasNext = data["next.crt"] !== undefined || data["next.key"] !== undefined;
  const next = hasNext ? decodePair(data, "next") : undefined;
  if (typeof next === "string") return { kind: "malformed", message: next };
  const previousPem = data["previous.crt"];
  if (previousPem !== undefined && parsed(previousPem) === undefined) {
    return { kind: "malformed", message: "key previous.crt holds no certificate" };
  }
  const state: AuthorityState = {
    current,
    ...(next === undefined ? {} : { next }),
    ...(previousPem === undefined ? {} : { previousPem }),
  };
  return { kind: "known", state };
}

/** A leaf certificate in the form in which a Secret stores it. */
export interface LeafFiles extends KeyPair {
  readonly caPem: string;
}

/**
 * Decodes the leaf in a Secret. Returns undefined unless all entries are present, the key matches
 * the certificate, and its only URI SAN is `identity`. Annotations alone prove nothing.
 */
export function decodeLeaf(data: SecretData | undefined, identity: string): LeafFiles | undefined {
  const caPem = data?.["ca.crt"];
  if (data === undefined || caPem === undefined) return undefined;
  const pair = decodePair(data, "tls");
  if (typeof pair === "string") return undefined;
  const names = uriNames(parsed(pair.certificatePem)?.subjectAltName ?? "");
  return names.length === 1 && names[0] === identity ? { ...pair, caPem } : undefined;
}

/** Decodes the certificate and key named `prefix`, or returns a description of the problem. */
function decodePair(data: SecretData, prefix: string): KeyPair | string {
  const [certificatePem, privateKeyPem] = [data[`${prefix}.crt`], data[`${prefix}.key`]];
  if (certificatePem === undefined) return `key ${prefix}.crt is missing`;
  if (privateKeyPem === undefined) return `key ${prefix}.key is missing`;
  const certificate = parsed(certificatePem);
  if (certificate === undefined) return `key ${prefix}.crt holds no certificate`;
  try {
    const matches = certificate.checkPrivateKey(createPrivateKey(privateKeyPem));
    return matches
      ? { certificatePem, privateKeyPem }
      : `${prefix}.key does not match ${prefix}.crt`;
  } catch {
    return `key ${prefix}.key holds no private key`;
  }
}

function parsed(pem: string): X509Certificate | undefined {
  try {
    return new X509Certificate(pem);
  } catch {
    return undefined;
  }
}

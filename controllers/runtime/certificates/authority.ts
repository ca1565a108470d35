// The certificate authority for connections between our own programs. Creates CA and leaf
// certificates (ECDSA P-256), and decides the next rotation step as a pure function of the stored
// state and the time.
//
// Rotation never cuts a connection. A new CA is first only trusted (`next`), and starts to sign
// after every program has had time to load the wider bundle. The old CA stays trusted (`previous`)
// until the last leaf that it signed has been replaced. Other clusters learn of a new CA through a
// hub that may be away, so with peers it also waits until they have acknowledged it.
import "reflect-metadata";
import { createHash, webcrypto } from "node:crypto";
import { isIP } from "node:net";

import * as x509 from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** A certificate with its private key, both PEM. */
export interface KeyPair {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
}

/** The certificates and keys in the CA's Secret. */
export interface AuthorityState {
  /** The CA that signs new leaves. */
  readonly current: KeyPair;
  /** The next CA, which is already trusted but does not sign yet. */
  readonly next?: KeyPair;
  /** The certificate of the previous CA, which is still trusted but no longer signs. */
  readonly previousPem?: string;
}

/** The lifetimes and delays of certificate rotation, in milliseconds. */
export interface AuthorityPolicy {
  readonly authorityLifetimeMs: number;
  readonly leafLifetimeMs: number;
  /**
   * How long a new CA is trusted before it signs. Must exceed the time a Secret takes to reach
   * pods.
   */
  readonly propagationMs: number;
}

const DAY_MS = 24 * 60 * 60 * 1000;

/**
 * A CA is valid for a year and a leaf for 30 days. A trust bundle gets 15 minutes to reach every
 * pod.
 */
export const defaultAuthorityPolicy: AuthorityPolicy = {
  authorityLifetimeMs: 365 * DAY_MS,
  leafLifetimeMs: 30 * DAY_MS,
  propagationMs: 15 * 60 * 1000,
};

/**
 * A CA that peers have not acknowledged signs this long before the old one expires. That leaves
 * time for an outage of the operator, and comes before the alert on expiring certificates.
 */
const RESERVE_MS = 7 * DAY_MS;

/** What a cluster with peers knows about their trust in its next CA. */
export interface PeerTrust {
  /** For how long all of them have trusted it; undefined while one has not acknowledged it. */
  readonly acknowledgedForMs: number | undefined;
}

/** The next rotation step. `keep` means that nothing changes before `recheckAtMs`. */
export type AuthorityStep =
  | { readonly kind: "keep"; readonly recheckAtMs: number }
  | { readonly kind: "add-next" }
  | { readonly kind: "promote-next" }
  | { readonly kind: "drop-previous" };

interface Validity {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** Validity of a PEM certificate. Throws if the text is no certificate. */
export function certificateValidity(pem: string): Validity {
  const certificate = new x509.X509Certificate(pem);
  return {
    notBeforeMs: certificate.notBefore.getTime(),
    notAfterMs: certificate.notAfter.getTime(),
  };
}

/** Returns the time to renew a certificate, which is two thirds into its lifetime. */
export function renewAtMs(validity: Validity): number {
  return validity.notBeforeMs + Math.floor(((validity.notAfterMs - validity.notBeforeMs) * 2) / 3);
}

/** First 16 hex digits of the SHA-256 over the PEM text: names a CA or a bundle in annotations. */
export function fingerprint(pem: string): string {
  return createHash("sha256").update(pem).digest("hex").slice(0, 16);
}

/** The CA certificates that a program must trust now, in one PEM text: signing one first. */
export function trustBundle(state: AuthorityState): string {
  return [state.current.certificatePem, state.next?.certificatePem, state.previousPem]
    .filter((pem) => pem !== undefined)
    .map((pem) => pem.trimEnd() + "\n")
    .join("");
}

/** Names each CA of a bundle, whatever its position and the white space around it. */
export function authorityIdsOf(bundle: string): readonly string[] {
  const pems = bundle.split(/(?<=-----END CERTIFICATE-----)/).map((pem) => pem.trim());
  return pems.filter((pem) => pem !== "").map(fingerprint);
}

/** When the next CA signs at the latest, whether or not peers have acknowledged it. */
export function promotionDeadlineMs(state: AuthorityState): number {
  const current = certificateValidity(state.current.certificatePem);
  return current.notAfterMs - Math.min(RESERVE_MS, phaseMsMax(current));
}

/**
 * A rotation has the last third of a CA's life. A short-lived CA divides that evenly among
 * acknowledgements, the way of the new bundle into pods, and that of the new leaves.
 */
function phaseMsMax({ notBeforeMs, notAfterMs }: Validity): number {
  return Math.floor((notAfterMs - notBeforeMs) / 9);
}

/** Decides the next rotation step. `peers` is undefined in a cluster that never had any. Pure. */
export function planAuthority(
  state: AuthorityState,
  policy: AuthorityPolicy,
  nowMs: number,
  peers?: PeerTrust,
): AuthorityStep {
  const current = certificateValidity(state.current.certificatePem);
  if (state.next !== undefined) {
    const next = certificateValidity(state.next.certificatePem);
    // It was made under a wrong clock, or has expired while no operator ran.
    if (nowMs < next.notBeforeMs || nowMs >= next.notAfterMs) return { kind: "add-next" };
    const madeAtMs = next.notBeforeMs + slackMs(policy.authorityLifetimeMs);
    const trustedForMs = peers === undefined ? nowMs - madeAtMs : peers.acknowledgedForMs;
    const waitMs = Math.min(policy.propagationMs, phaseMsMax(current), phaseMsMax(next));
    const loadedAtMs = trustedForMs === undefined ? Infinity : nowMs - trustedForMs + waitMs;
    // A CA that was made after the deadline must still reach the pods of its own cluster.
    const latestMs = Math.max(promotionDeadlineMs(state), madeAtMs + waitMs);
    return firstDue(nowMs, [
      // An expired CA validates no certificate, so switching to the next one at once loses nothing.
      ["promote-next", Math.min(loadedAtMs, latestMs, current.notAfterMs)],
      ["add-next", renewAtMs(next)],
    ]);
  }
  const renewal = ["add-next", renewAtMs(current)] as const;
  if (state.previousPem === undefined) return firstDue(nowMs, [renewal]);
  // No leaf outlives its CA. Without peers, the time of the promotion is known too, and the last
  // leaf of the old CA has expired one leaf lifetime later.
  const { notAfterMs } = certificateValidity(state.previousPem);
  const replacedAtMs =
    current.notBeforeMs + CLOCK_SLACK_MS + policy.propagationMs * 2 + policy.leafLifetimeMs;
  const dropAtMs = peers === undefined ? Math.min(replacedAtMs, notAfterMs) : notAfterMs;
  return firstDue(nowMs, [["drop-previous", dropAtMs], renewal]);
}

/** The first step whose time has come, or else the wait for the earliest one. */
function firstDue(
  nowMs: number,
  steps: readonly (readonly [kind: Exclude<AuthorityStep["kind"], "keep">, atMs: number])[],
): AuthorityStep {
  const due = steps.find(([, atMs]) => nowMs >= atMs);
  if (due !== undefined) return { kind: due[0] };
  return { kind: "keep", recheckAtMs: Math.min(...steps.map(([, atMs]) => atMs)) };
}

/** Carries out one rotation step. `keep` returns the state unchanged. */
export async function applyAuthorityStep(
  state: AuthorityState,
  step: AuthorityStep,
  policy: AuthorityPolicy,
  nowMs: number,
): Promise<AuthorityState> {
  switch (step.kind) {
    case "keep":
      return state;
    case "add-next":
      return { ...state, next: await createAuthority(policy, nowMs) };
    case "promote-next":
      if (state.next === undefined) return state;
      return { current: state.next, previousPem: state.current.certificatePem };
    case "drop-previous":
      return { current: state.current };
  }
}

/** Certificates are backdated by this much, to tolerate clock skew between nodes. */
const CLOCK_SLACK_MS = 5 * 60 * 1000;

/** How far a certificate is backdated. Limited, so that a short-lived one is not due at once. */
function slackMs(lifetimeMs: number): number {
  return Math.min(CLOCK_SLACK_MS, lifetimeMs / 10);
}

function newSerial(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16));
  bytes[0] = (bytes[0] ?? 0) & 0x7f;
  return Buffer.from(bytes).toString("hex");
}

async function exportPrivateKey(key: webcrypto.CryptoKey): Promise<string> {
  const pkcs8 = await webcrypto.subtle.exportKey("pkcs8", key);
  return x509.PemConverter.encode(pkcs8, "PRIVATE KEY");
}

/** Makes a new self-signed CA valid from now. */
export async function createAuthority(policy: AuthorityPolicy, nowMs: number): Promise<KeyPair> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: newSerial(),
    name: "CN=oaas-operator CA",
    notBefore: new Date(nowMs - slackMs(policy.authorityLifetimeMs)),
    notAfter: new Date(nowMs + policy.authorityLifetimeMs),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return {
    certificatePem: certificate.toString("pem"),
    privateKeyPem: await exportPrivateKey(keys.privateKey),
  };
}

/**
 * Issues a leaf for both sides of mTLS. `identity` is its only URI SAN
 * (`spiffe://<cluster uid>/ns/<namespace>/<kind>/<name>`); peers authorise by it, not by host name.
 * A server whose clients do check its DNS name or IP address gives that as `host` instead.
 */
export async function issueLeaf(
  authority: KeyPair,
  identity: string | { readonly host: string },
  policy: AuthorityPolicy,
  nowMs: number,
): Promise<KeyPair> {
  const signer = new x509.X509Certificate(authority.certificatePem);
  const signingKey = await webcrypto.subtle.importKey(
    "pkcs8",
    x509.PemConverter.decodeFirst(authority.privateKeyPem),
    ALGORITHM,
    false,
    ["sign"],
  );
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const lifetimeMs = Math.min(policy.leafLifetimeMs, signer.notAfter.getTime() - nowMs);
  // A leaf that its CA cuts short is backdated less, or it would be due for renewal at once.
  const backdatedMs = Math.min(slackMs(policy.leafLifetimeMs), Math.abs(lifetimeMs));
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: newSerial(),
    subject: "CN=oaas-operator leaf",
    issuer: signer.subject,
    notBefore: new Date(nowMs - backdatedMs),
    notAfter: new Date(nowMs + lifetimeMs),
    signingAlgorithm: ALGORITHM,
    publicKey: keys.publicKey,
    signingKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([
        x509.ExtendedKeyUsage.serverAuth,
        x509.ExtendedKeyUsage.clientAuth,
      ]),
      new x509.SubjectAlternativeNameExtension([
        typeof identity === "string"
          ? { type: "url", value: identity }
          : { type: isIP(identity.host) === 0 ? "dns" : "ip", value: identity.host },
      ]),
      await x509.AuthorityKeyIdentifierExtension.create(signer),
    ],
  });
  return {
    certificatePem: certificate.toString("pem"),
    privateKeyPem: await exportPrivateKey(keys.privateKey),
  };
}

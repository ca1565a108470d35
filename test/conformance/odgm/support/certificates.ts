// Certificates for tests: one authority, leaves with a URI SAN, in folders as Secrets are mounted.
import "reflect-metadata";

import { webcrypto } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import * as x509 from "@peculiar/x509";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

/** An authority that signs leaves. */
export interface Authority {
  readonly certificate: x509.X509Certificate;
  readonly keys: webcrypto.CryptoKeyPair;
}

/** A new self-signed authority. */
export async function makeAuthority(name: string, validMs = 3_600_000): Promise<Authority> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=${name}`,
    keys,
    signingAlgorithm: algorithm,
    notAfter: new Date(Date.now() + validMs),
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
    ],
  });
  return { certificate, keys };
}

/** Writes ca.crt, tls.crt and tls.key of a leaf with these SANs; `trusted` goes into ca.crt. */
export async function writeLeaf(
  folder: string,
  leaf: {
    readonly uri: string;
    readonly by: Authority;
    readonly trusted?: readonly Authority[];
    /** An IP address, for clients that verify the server by address. */
    readonly address?: string;
    /** Lifetime from now; an hour by default. */
    readonly validMs?: number;
  },
): Promise<void> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: "CN=leaf",
    issuer: leaf.by.certificate.subject,
    signingKey: leaf.by.keys.privateKey,
    publicKey: keys.publicKey,
    signingAlgorithm: algorithm,
    notAfter: new Date(Date.now() + (leaf.validMs ?? 3_600_000)),
    extensions: [
      new x509.SubjectAlternativeNameExtension([
        { type: "url", value: leaf.uri },
        ...(leaf.address === undefined ? [] : [{ type: "ip" as const, value: leaf.address }]),
      ]),
      new x509.ExtendedKeyUsageExtension([
        x509.ExtendedKeyUsage.serverAuth,
        x509.ExtendedKeyUsage.clientAuth,
      ]),
    ],
  });
  const privateKey = await webcrypto.subtle.exportKey("pkcs8", keys.privateKey);
  const trusted = leaf.trusted ?? [leaf.by];
  mkdirSync(folder, { recursive: true });
  const ca = trusted.map((authority) => authority.certificate.toString("pem")).join("\n");
  writeFileSync(join(folder, "ca.crt"), ca);
  writeFileSync(join(folder, "tls.crt"), certificate.toString("pem"));
  writeFileSync(join(folder, "tls.key"), x509.PemConverter.encode(privateKey, "PRIVATE KEY"));
}

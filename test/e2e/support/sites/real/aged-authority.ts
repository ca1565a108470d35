// Makes a CA due for rotation at once. With the shortest `--authority-lifetime-hours`, a test would
// wait for minutes, and CAs would keep rotating through its other faults.
import "reflect-metadata";
import { webcrypto } from "node:crypto";

import * as x509 from "@peculiar/x509";

import type { KeyPair } from "#controllers/runtime/certificates/authority.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/**
 * The certificate of the same CA, with `leftMs` as the last third of its life. Key and name stay,
 * so either certificate verifies the leaves of both.
 */
export async function ageAuthority(authority: KeyPair, leftMs: number): Promise<string> {
  const { subject, publicKey, extensions } = new x509.X509Certificate(authority.certificatePem);
  const key = x509.PemConverter.decodeFirst(authority.privateKeyPem);
  const aged = await x509.X509CertificateGenerator.create(
    {
      subject,
      issuer: subject,
      notBefore: new Date(Date.now() - 2 * leftMs),
      notAfter: new Date(Date.now() + leftMs),
      signingAlgorithm: ALGORITHM,
      signingKey: await webcrypto.subtle.importKey("pkcs8", key, ALGORITHM, false, ["sign"]),
      publicKey,
      extensions,
    },
    webcrypto,
  );
  return aged.toString("pem");
}

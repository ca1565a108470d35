// Self-signed server certificates for 127.0.0.1.
import "reflect-metadata";

import { KeyObject, webcrypto } from "node:crypto";

import * as x509 from "@peculiar/x509";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;

/** A certificate with its key, both PEM. A client trusts it by passing `cert` as its `ca`. */
export interface ServerCertificate {
  readonly cert: string;
  readonly key: string;
  readonly expiresAtMs: number;
}

/** Makes a certificate that is valid for the given number of days. */
export async function serverCertificate(days = 1): Promise<ServerCertificate> {
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: `CN=test server for ${days} days`,
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    extensions: [
      new x509.SubjectAlternativeNameExtension([
        { type: "ip", value: "127.0.0.1" },
        { type: "dns", value: "localhost" },
      ]),
    ],
  });
  return {
    cert: certificate.toString("pem"),
    key: KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" }).toString(),
    expiresAtMs: certificate.notAfter.getTime(),
  };
}

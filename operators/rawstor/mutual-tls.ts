// Mutual TLS with targets and S3 gateways, which are known by URI name and not by host name.
import type { HttpOptions } from "#api/node/index.ts";
import { uriNames } from "#controllers/runtime/certificates/peer-names.ts";
import type { LeafFiles } from "#controllers/runtime/certificates/secret-data.ts";

/** The options of a request that shows `leaf`, and accepts only a server with this identity. */
export function mutualTlsOf(leaf: LeafFiles, identity: string): HttpOptions {
  return {
    // With a new connection, a Service chooses a pod that is ready now.
    agent: false,
    ca: leaf.caPem,
    cert: leaf.certificatePem,
    key: leaf.privateKeyPem,
    checkServerIdentity: (_host, { subjectaltname = "" }) =>
      uriNames(subjectaltname).includes(identity)
        ? undefined
        : new Error(`the server is not ${identity} but ${subjectaltname}`),
  };
}

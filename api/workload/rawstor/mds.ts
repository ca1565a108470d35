// The ports, addresses and Secrets that the manifests, the clients and the mds image share.

/** Ports of mds: gRPC `rawstor.v1.Mds`, and HTTP for health and metrics. */
export const mdsPorts = { grpc: 7778, health: 9090 } as const;

/** The one address that a client in the cluster needs. */
export const MDS_ADDRESS = `rawstor-mds.rawstor-system.svc:${String(mdsPorts.grpc)}`;

/** Audience of the ServiceAccount tokens that mds takes. */
export const MDS_AUDIENCE = "rawstor-mds";
/** The path at which pods that use volumes mount their token for mds. */
export const MDS_TOKEN_FILE = "/var/run/secrets/rawstor-mds/token";

/**
 * Secret in the namespace of the operator with the key of all targets, and the name of its entry.
 * The operator makes it once; pods of targets and of mds mount it.
 */
export const rawstorKeySecret = { name: "rawstor-key", entry: "key", bytes: 32 } as const;

/**
 * Secrets with the certificates of mds and of its clients: ca.crt, tls.crt, tls.key, and in `peer`
 * the identity of the other side. The operator makes both in its own namespace and copies that of
 * the clients to theirs.
 */
export const mdsTls = {
  serverSecret: "rawstor-mds-tls",
  clientSecret: "rawstor-mds-client-tls",
  clientNamespace: "rawstor-csi",
  peer: "peer-identity",
} as const;
/** Where pods that use volumes have the clients' certificate mounted. */
export const MDS_TLS_FOLDER = "/var/run/secrets/rawstor-mds-tls";

/** URI SAN of mds. */
export function mdsIdentity(clusterUid: string): string {
  return `spiffe://${clusterUid}/ns/rawstor-system/mds`;
}

/** URI SAN of all clients of mds. */
export function mdsClientIdentity(clusterUid: string): string {
  return `spiffe://${clusterUid}/ns/${mdsTls.clientNamespace}/client`;
}

// The contract between the rawstor operator and the S3 gateway: ports, the configuration of a
// gateway, its mounted files, and how secret keys are derived. The admin API is in s3-admin.ts.
import type { StoragePolicy } from "../../rawstor/v1alpha1/index.ts";

/** Namespace of all gateways, indexes and segments. mds admits its account to every volume. */
export const S3_NAMESPACE = "rawstor-s3";
/** ServiceAccount of all gateways, from config/optional/s3. */
export const S3_ACCOUNT = "s3-gateway";
/** Value of the component label of gateways' pods. */
export const S3_COMPONENT = "s3-gateway";
/** The region in every key's Secret. Unlike with us-east-1, boto3 presigns with SigV4 here. */
export const S3_REGION = "rawstor";

/**
 * Ports of a gateway: S3 in plain text and with TLS, the admin API with mutual TLS, and health and
 * metrics. /readyz fails while the gateway has a problem (`S3GatewayReport`).
 */
export const s3Ports = { s3: 8080, tls: 8443, admin: 8082, health: 9090 } as const;

/** Environment variables of a gateway. `config` holds an {@link S3GatewayConfig} as JSON. */
export const s3Env = { config: "S3_GATEWAY_CONFIG", pod: "POD_NAME", node: "NODE_NAME" } as const;

/** The Secret from which a store's secret keys are derived. The operator generates it once. */
export const s3Master = { entry: "key", bytes: 32 } as const;

/**
 * The Secret with the certificate of all admin ports: ca.crt, tls.crt, tls.key, and in `peer` the
 * identity of the operator. The operator makes it in its own namespace and copies it.
 */
export const s3AdminTls = { secret: "rawstor-s3-tls", peer: "peer-identity" } as const;

/** URI SAN of all gateways' admin ports. */
export function s3GatewayIdentity(clusterUid: string): string {
  return `spiffe://${clusterUid}/ns/${S3_NAMESPACE}/gateway`;
}

/** The configuration of a gateway in a cluster. Folders hold ca.crt, tls.crt and tls.key. */
export interface S3GatewayConfig {
  /** Name of the S3Store: a DNS label of at most 32 characters. */
  readonly store: string;
  /** File with the master key, as raw bytes. */
  readonly masterKeyFile: string;
  /** Certificate of the admin port, with the file `peer-identity` of its only caller. */
  readonly adminTlsFolder: string;
  /** tls.crt and tls.key for the port `tls`; absent: that port stays closed. */
  readonly tlsFolder?: string;
  /** If true, the port `s3` stays closed. */
  readonly isTlsOnly?: boolean;
  /** A request to BUCKET.DOMAIN is virtual-hosted. */
  readonly domains: readonly string[];
  /** If true, the public prefixes of buckets are served without a signature. */
  readonly allowPublicReads?: boolean;
  readonly index: S3IndexConfig;
  readonly segments: S3SegmentsConfig;
  /** Least time between the scan that finds a segment unused and its deletion. */
  readonly reclaimDelayMs: number;
}

/** How a gateway reaches its index. */
export interface S3IndexConfig {
  /** Wire name of the collection. */
  readonly collection: string;
  /** host:port of the members' links. */
  readonly addresses: readonly string[];
  /** The certificate of the collection's clients, with the file `server-identity`. */
  readonly tlsDir: string;
}

/** How a gateway creates and opens segments. It calls Kubernetes as its ServiceAccount. */
export interface S3SegmentsConfig {
  /** Namespace of their RawstorVolumes. */
  readonly namespace: string;
  /** Policy of new segments, with the number of copies filled in. */
  readonly policy: StoragePolicy;
  /** File with the passphrase; present exactly if the policy has encryption. */
  readonly passphraseFile?: string;
  /** Asks for a change from the passphrase beside that file, with the suffix ".previous". */
  readonly passphraseChange?: string;
  /** host:port of mds, the token for it, and the clients' certificate. */
  readonly mds: {
    readonly address: string;
    readonly tokenFile: string;
    readonly tlsFolder: string;
  };
}

/** Entries of the Secret of an S3Key, named as the SDKs' environment variables. */
export const s3KeyEntries = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
  region: "AWS_REGION",
  /** The name that boto3 and aws-cli 1 read. */
  defaultRegion: "AWS_DEFAULT_REGION",
  endpoint: "AWS_ENDPOINT_URL",
  /** Only with TLS. No SDK reads it, so clients that do not trust the certificate keep working. */
  httpsEndpoint: "S3_HTTPS_ENDPOINT_URL",
} as const;

/**
 * The secret key of an access key: 40 hex digits. `hmac` computes HMAC-SHA256 of UTF-8 text under
 * the master key. Issued keys depend on this derivation, so it never changes.
 */
export function secretAccessKeyOf(accessKeyId: string, hmac: (text: string) => Uint8Array): string {
  const digest = hmac(`rawstor-s3/secret-key/1/${accessKeyId}`).subarray(0, 20);
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

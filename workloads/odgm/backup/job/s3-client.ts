// Creates the S3 client, with its addressing style, trusted authorities, credentials and checksums.
import { createHash, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { Agent } from "node:https";
import { rootCertificates } from "node:tls";

import { S3Client, type S3ClientConfig } from "@aws-sdk/client-s3";
import { fromHttp } from "@aws-sdk/credential-provider-http";
import { fromTokenFile } from "@aws-sdk/credential-provider-web-identity";

import type { JobTarget } from "#api/workload/oaas/programs/backup.ts";
import { S3_ENV, S3_SESSION_TOKEN_ENV } from "#api/workload/oaas/programs/backup.ts";

/** A bucket and how it is reached. */
export type S3Place = Extract<JobTarget, { kind: "s3" }>;
/** Keys, or a provider of keys that the client calls again before they expire. */
export type S3Credentials = NonNullable<S3ClientConfig["credentials"]>;

const ATTEMPTS_MAX = 5;
const CONNECT_MS = 10_000;
/** The timeout for a server that sends no bytes. */
const SILENCE_MS = 120_000;

/** Creates an S3 client. Throws if the CA bundle cannot be used. */
export function createS3Client(place: S3Place, credentials: S3Credentials): S3Client {
  const { region, endpoint } = place;
  const client = new S3Client({
    region,
    ...(endpoint === undefined ? {} : { endpoint }),
    credentials,
    forcePathStyle: place.isVirtualHosted !== true,
    // Many compatible servers lack the newer checksums.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    maxAttempts: ATTEMPTS_MAX,
    requestHandler: httpOptions(place),
  });
  // Object Lock requires a checksum on every upload, and all servers accept Content-MD5.
  client.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { method: string; body: unknown; headers: object };
      if (request.method === "PUT" && request.body instanceof Uint8Array) {
        const digest = createHash("md5").update(request.body).digest("base64");
        request.headers = { ...request.headers, "content-md5": digest };
      }
      return next(args);
    },
    { step: "build", name: "contentMd5" },
  );
  return client;
}

/**
 * The credentials that the environment names: keys, a web identity token (IRSA), or an agent (EKS
 * Pod Identity). The SDK's default chain is not used, because it falls back to the node's role.
 */
export function credentialsOf(
  place: S3Place,
  env: Readonly<Record<string, string | undefined>>,
): S3Credentials {
  const {
    [S3_ENV.accessKeyId]: accessKeyId,
    [S3_ENV.secretAccessKey]: secretAccessKey,
    [S3_SESSION_TOKEN_ENV]: sessionToken,
    AWS_ROLE_ARN: roleArn,
    AWS_WEB_IDENTITY_TOKEN_FILE: webIdentityTokenFile,
    AWS_ENDPOINT_URL_STS: endpoint,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: agent,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: agentTokenFile,
  } = env;
  if (accessKeyId && secretAccessKey) {
    return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
  }
  if (roleArn && webIdentityTokenFile) {
    const sts = { region: place.region, requestHandler: httpOptions(place) };
    const clientConfig = endpoint ? { ...sts, endpoint } : sts;
    return fromTokenFile({ roleArn, webIdentityTokenFile, clientConfig });
  }
  if (agent && agentTokenFile) {
    return fromHttp({
      awsContainerCredentialsFullUri: agent,
      awsContainerAuthorizationTokenFile: agentTokenFile,
    });
  }
  throw new Error(
    `there are no credentials for S3: the Secret of s3.secretRef needs ${S3_ENV.accessKeyId} and ` +
      `${S3_ENV.secretAccessKey}, or the account of s3.serviceAccountName needs a role`,
  );
}

function httpOptions({ caFile }: S3Place) {
  const timeouts = { connectionTimeout: CONNECT_MS, socketTimeout: SILENCE_MS };
  if (caFile === undefined) return timeouts;
  const ca = [...rootCertificates, readAuthorities(caFile)];
  return { ...timeouts, httpsAgent: new Agent({ keepAlive: true, ca }) };
}

/** TLS ignores a bundle that it cannot parse, which would look like a wrong certificate. */
function readAuthorities(file: string): string {
  const text = readFileSync(file, "utf8").trim();
  try {
    new X509Certificate(text);
  } catch (cause: unknown) {
    throw new Error("s3.caRef: the key holds no PEM certificate", { cause });
  }
  return text;
}

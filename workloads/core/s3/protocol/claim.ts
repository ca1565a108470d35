// Verification of a signed request, in two steps, because the caller must look up the secret in
// between. `parseClaim` reads the Authorization header or the presigned query and checks the time;
// `verifyClaim` checks the signature. Any region is accepted, because a store has only one.
import type { FormFields } from "./form-fields.ts";
import { HEADER_NAME } from "./headers.ts";
import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import type { SigningHashes } from "./signature.ts";
import {
  computeSignature,
  isSameSignature,
  PRESIGNED_SECONDS_MAX,
  SIGNATURE_ALGORITHM,
  timestampOf,
  UNSIGNED_PAYLOAD,
} from "./signature.ts";
import { uriEncodePath, type RequestHead } from "./target.ts";

/** How far a client's clock may differ from the gateway's. */
export const CLOCK_SKEW_MS_MAX = 15 * 60_000;

/** The signature that a request claims to have; not yet verified. */
export interface Claim {
  readonly presigned: boolean;
  readonly accessKeyId: string;
  readonly scope: string;
  readonly timestamp: string;
  readonly signedHeaders: readonly string[];
  readonly signature: string;
  /** The value of `x-amz-content-sha256`. */
  readonly payloadHash: string;
}

interface ClaimFields {
  readonly place: keyof typeof MALFORMED;
  readonly credential: string | undefined;
  readonly timestamp: string | undefined;
  readonly signedHeaders: string | undefined;
  readonly signature: string | undefined;
  readonly payloadHash: string;
}

const CREDENTIAL = /^([\w.+=@-]{1,128})\/((\d{8})\/[\w.-]{0,64}\/s3\/aws4_request)$/;
const TIMESTAMP = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
const MALFORMED = {
  header: ["AuthorizationHeaderMalformed", "Authorization header"],
  query: ["AuthorizationQueryParametersError", "presigned query"],
  form: ["InvalidArgument", "form"],
} as const;
const MISMATCH = refuse(
  "SignatureDoesNotMatch",
  "The signature does not match. Check the secret key, and that no proxy changes the request.",
);
const ONLY_VERSION_4 = refuse(
  "NotImplemented",
  `Only Signature Version 4 (${SIGNATURE_ALGORITHM}) is implemented. ` +
    "Set the client's region to rawstor, or its signature version to s3v4.",
);

/** The refusal of a request without any signature. It does not tell whether the bucket exists. */
export const NOT_SIGNED: Refusal = refuse(
  "AccessDenied",
  "The request is not signed. Only objects under a bucket's publicPrefixes can be read that way.",
);

/**
 * Parses the signature that a request claims, and checks its time. An unsigned request is refused
 * with {@link NOT_SIGNED}.
 */
export function parseClaim(head: RequestHead, nowMs: number): Claim | Refusal {
  const authorization = head.headers.get("authorization");
  const presigned = head.query.has("X-Amz-Algorithm");
  if (presigned && authorization !== undefined) {
    return refuse("InvalidArgument", "Sign with the Authorization header or the query, not both.");
  }
  if (presigned) return parseQueryClaim(head, nowMs);
  if (authorization !== undefined) return parseHeaderClaim(head, authorization, nowMs);
  if (head.query.has("AWSAccessKeyId")) return ONLY_VERSION_4;
  return NOT_SIGNED;
}

function parseHeaderClaim(
  { headers }: RequestHead,
  authorization: string,
  nowMs: number,
): Claim | Refusal {
  if (!authorization.startsWith(`${SIGNATURE_ALGORITHM} `)) return ONLY_VERSION_4;
  const parts = authorization.slice(SIGNATURE_ALGORITHM.length).split(",");
  if (parts.length !== 3) {
    return malformed("header", "It must have a Credential, SignedHeaders and a Signature.");
  }
  const field = (start: string): string | undefined =>
    parts
      .map((part) => part.trim())
      .find((part) => part.startsWith(start))
      ?.slice(start.length);
  const payloadHash = headers.get("x-amz-content-sha256");
  if (payloadHash === undefined) {
    return refuse("InvalidRequest", "The header x-amz-content-sha256 is required.");
  }
  const dateMs = Date.parse(headers.get("date") ?? "");
  const claim = parseFields({
    place: "header",
    credential: field("Credential="),
    timestamp:
      headers.get("x-amz-date") ?? (Number.isNaN(dateMs) ? undefined : timestampOf(dateMs)),
    signedHeaders: field("SignedHeaders="),
    signature: field("Signature="),
    payloadHash,
  });
  if (isRefusal(claim)) return claim;
  if (Math.abs(timeOf(claim.timestamp) - nowMs) <= CLOCK_SKEW_MS_MAX) return claim;
  return refuse(
    "RequestTimeTooSkewed",
    `The request's time ${claim.timestamp} is more than 15 minutes from ${timestampOf(nowMs)}.`,
  );
}

function parseQueryClaim({ query, headers }: RequestHead, nowMs: number): Claim | Refusal {
  if (query.get("X-Amz-Algorithm") !== SIGNATURE_ALGORITHM) return ONLY_VERSION_4;
  const claim = parseFields({
    place: "query",
    credential: query.get("X-Amz-Credential"),
    timestamp: query.get("X-Amz-Date"),
    signedHeaders: query.get("X-Amz-SignedHeaders"),
    signature: query.get("X-Amz-Signature"),
    payloadHash:
      query.get("X-Amz-Content-Sha256") ?? headers.get("x-amz-content-sha256") ?? UNSIGNED_PAYLOAD,
  });
  if (isRefusal(claim)) return claim;
  const expires = query.get("X-Amz-Expires") ?? "";
  if (!/^-?\d{1,10}$/.test(expires) || Number(expires) > PRESIGNED_SECONDS_MAX) {
    return malformed("query", `X-Amz-Expires must be at most ${PRESIGNED_SECONDS_MAX} seconds.`);
  }
  const signedMs = timeOf(claim.timestamp);
  if (signedMs > nowMs + CLOCK_SKEW_MS_MAX) {
    return refuse("AccessDenied", "The presigned URL is not valid yet.");
  }
  if (nowMs > signedMs + Number(expires) * 1000) {
    return refuse("AccessDenied", "The presigned URL has expired.");
  }
  return claim;
}

/** Parses the signature that a POST form claims. Its policy says how long it is valid. */
export function parseFormClaim(fields: FormFields): Claim | Refusal {
  if (fields.has("awsaccesskeyid")) return ONLY_VERSION_4;
  const policy = fields.get("policy");
  if (policy === undefined) {
    return refuse("AccessDenied", "The form needs a signed policy, in a field before its file.");
  }
  if (!/^[A-Za-z0-9+/=\r\n]+$/.test(policy)) return malformed("form", "The policy must be base64.");
  if (fields.get("x-amz-algorithm") !== SIGNATURE_ALGORITHM) {
    return malformed("form", `x-amz-algorithm must be ${SIGNATURE_ALGORITHM}.`);
  }
  return parseFields({
    place: "form",
    credential: fields.get("x-amz-credential"),
    timestamp: fields.get("x-amz-date"),
    signedHeaders: undefined,
    signature: fields.get("x-amz-signature"),
    payloadHash: UNSIGNED_PAYLOAD,
  });
}

function parseFields(fields: ClaimFields): Claim | Refusal {
  const { place, timestamp = "", signature = "", payloadHash } = fields;
  const [, accessKeyId, scope, day] = CREDENTIAL.exec(fields.credential ?? "") ?? [];
  if (accessKeyId === undefined || scope === undefined) {
    return malformed(place, "The credential must be KEY/YYYYMMDD/REGION/s3/aws4_request.");
  }
  if (Number.isNaN(timeOf(timestamp))) {
    return malformed(place, "X-Amz-Date must be a time of the form YYYYMMDDTHHMMSSZ.");
  }
  if (timestamp.slice(0, 8) !== day) {
    return malformed(place, "The credential's date must be the date of X-Amz-Date.");
  }
  const signedHeaders = fields.signedHeaders?.split(";") ?? [];
  const isListed = signedHeaders.every((name) => HEADER_NAME.test(name));
  const isDistinct = new Set(signedHeaders).size === signedHeaders.length;
  if (!isListed || !isDistinct || (place !== "form" && !signedHeaders.includes("host"))) {
    return malformed(place, "SignedHeaders must be distinct lower-case names, including host.");
  }
  if (!/^[0-9a-f]{64}$/.test(signature)) {
    return malformed(place, "The signature must be 64 lower-case hexadecimal digits.");
  }
  const presigned = place === "query";
  return { presigned, accessKeyId, scope, timestamp, signedHeaders, signature, payloadHash };
}

/** Parses a timestamp. Returns NaN if it is not a valid time. */
function timeOf(timestamp: string): number {
  if (!TIMESTAMP.test(timestamp)) return NaN;
  return Date.parse(timestamp.replace(TIMESTAMP, "$1-$2-$3T$4:$5:$6Z"));
}

function malformed(place: ClaimFields["place"], reason: string): Refusal {
  const [code, subject] = MALFORMED[place];
  return refuse(code, `The ${subject} is malformed. ${reason}`);
}

/**
 * Undefined if the holder of `key` signed this request. Every `x-amz-` header must be signed;
 * otherwise the holder of a presigned PUT could add `x-amz-copy-source` and read other objects.
 */
export function verifyClaim(
  head: RequestHead,
  claim: Claim,
  key: Uint8Array,
  hashes: SigningHashes,
): Refusal | undefined {
  const { method, headers } = head;
  const { signedHeaders, payloadHash, timestamp, scope } = claim;
  for (const name of headers.keys()) {
    // The payload hash has its own line in the canonical request.
    if (!name.startsWith("x-amz-") || name === "x-amz-content-sha256") continue;
    if (!signedHeaders.includes(name)) {
      return refuse("AccessDenied", `The header ${name} must be signed.`);
    }
  }
  const query = [...head.query].filter(([name]) => !claim.presigned || name !== "X-Amz-Signature");
  // Some clients sign the path as they send it, others its canonical encoding. Both name one key.
  for (const encodedPath of new Set([uriEncodePath(head.path), head.rawPath])) {
    const parts = { method, encodedPath, query, headers, signedHeaders, payloadHash };
    const computed = computeSignature(parts, { key, timestamp, scope }, hashes);
    if (isSameSignature(claim.signature, computed)) return undefined;
  }
  return MISMATCH;
}

/** Undefined if the holder of `key` signed the form's policy. */
export function verifyFormClaim(
  fields: FormFields,
  claim: Claim,
  key: Uint8Array,
  hashes: SigningHashes,
): Refusal | undefined {
  const computed = hashes.hmacHex(key, fields.get("policy") ?? "");
  return isSameSignature(claim.signature, computed) ? undefined : MISMATCH;
}

// The bodies of the admin API. They are checked before they reach the index, because every gateway
// reads them from there with each request.
import type { S3BackupRecord, S3BucketSettings, S3KeySettings } from "#api/workload/s3/s3-admin.ts";
import type { S3RecoveryRequest } from "#api/workload/s3/s3-journal.ts";

/** Returns the path of the first value that is wrong. */
type Check = (value: unknown, path: string) => string | undefined;

const where =
  (isValid: (value: unknown) => boolean): Check =>
  (value, path) =>
    isValid(value) ? undefined : path;

const text = where((value) => typeof value === "string");
const count = where((value) => Number.isSafeInteger(value) && Number(value) >= 0);
const days = where((value) => Number.isSafeInteger(value) && Number(value) > 0);
const flag = where((value) => typeof value === "boolean");

function optional(check: Check): Check {
  return (value, path) => (value === undefined ? undefined : check(value, path));
}

function listOf(check: Check): Check {
  return (value, path) =>
    Array.isArray(value)
      ? value.map((item, at) => check(item, `${path}[${at}]`)).find(Boolean)
      : path;
}

/** Unknown fields are refused, so that a newer operator's setting is never ignored. */
function recordOf(fields: Readonly<Record<string, Check>>): Check {
  return (value, path) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return path;
    const given = new Map<string, unknown>(Object.entries(value));
    const unknown = [...given.keys()].find((name) => !Object.hasOwn(fields, name));
    if (unknown !== undefined) return `${path}.${unknown}`;
    return Object.entries(fields)
      .map(([name, check]) => check(given.get(name), `${path}.${name}`))
      .find(Boolean);
  };
}

const CHECKS = {
  backups: recordOf({ required: flag, lastGoodStartMs: optional(count) }),
  recovery: recordOf({ journal: optional(text) }),
  bucket: recordOf({
    owner: text,
    cors: listOf(
      recordOf({
        allowedOrigins: listOf(text),
        allowedMethods: listOf(text),
        allowedHeaders: listOf(text),
        exposeHeaders: listOf(text),
        maxAgeSeconds: optional(count),
      }),
    ),
    quotaBytes: optional(count),
    expiryDays: optional(days),
    versioning: optional(where((value) => value === "Enabled" || value === "Suspended")),
    noncurrentExpiryDays: optional(days),
    publicPrefixes: optional(listOf(text)),
  }),
  key: recordOf({
    owner: text,
    protectVersions: optional(flag),
    grants: listOf(
      recordOf({
        bucket: text,
        bucketId: text,
        access: where((value) => value === "Read" || value === "ReadWrite"),
      }),
    ),
  }),
} as const;

interface Bodies {
  readonly backups: S3BackupRecord;
  readonly recovery: S3RecoveryRequest;
  readonly bucket: S3BucketSettings;
  readonly key: S3KeySettings;
}

/** A request that is answered with status 400. */
export class BadRequest extends Error {}

/** Parses a request body. Throws BadRequest, which names the invalid field. */
export function parseBody<Kind extends keyof Bodies>(kind: Kind, json: string): Bodies[Kind] {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (cause: unknown) {
    throw new BadRequest("the body is not JSON", { cause });
  }
  const path = CHECKS[kind](value, "body");
  if (path !== undefined) throw new BadRequest(`${path} is missing, invalid or unknown`);
  return value as Bodies[Kind];
}

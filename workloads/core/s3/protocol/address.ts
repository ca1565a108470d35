// The bucket and key that a request names, in path style or virtual-hosted, and a copy's source.
import { utf8Encode } from "#api/base/index.ts";

import { isRefusal, refuse, type Refusal } from "./refusal.ts";
import { uriDecode, type RequestHead } from "./target.ts";

/** The longest key, prefix or marker, in bytes of UTF-8. */
export const KEY_BYTES_MAX = 1024;

/**
 * The bucket and key of a request. The key is empty in a request for a bucket, and both are empty
 * in a request for the service.
 */
export interface Address {
  readonly bucket: string;
  readonly key: string;
}

const BUCKET_NAME = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;

/**
 * Parses the bucket and key of a request. A request to BUCKET.DOMAIN is virtual-hosted, and the
 * longest matching entry of `domains` is used.
 */
export function parseAddress(head: RequestHead, domains: readonly string[]): Address | Refusal {
  const host = (head.headers.get("host") ?? "").toLowerCase().replace(/:\d+$/, "");
  const [domain] = domains
    .filter((each) => host === each || host.endsWith(`.${each}`))
    .sort((left, right) => right.length - left.length);
  if (domain !== undefined && domain !== host) {
    return checked(host.slice(0, -domain.length - 1), head.path.slice(1));
  }
  return head.path === "/" ? { bucket: "", key: "" } : split(head.path.slice(1));
}

/**
 * The value of x-amz-copy-source: `[/]BUCKET/KEY[?versionId=ID]`, percent-encoded. As in a query,
 * a plus sign is a space: s5cmd sends it so, and clients send a key's own plus sign as `%2B`.
 */
export function parseCopySource(value: string): (Address & { versionId?: string }) | Refusal {
  const [, encoded = value, versionId] = /^([^?]*)\?versionId=([^?&]*)$/.exec(value) ?? [];
  if (encoded.includes("?")) {
    return refuse("NotImplemented", "x-amz-copy-source may have no parameter but versionId.");
  }
  const path = uriDecode(encoded.replaceAll("+", " "));
  const source = path === undefined ? undefined : split(path.replace(/^\//, ""));
  if (isRefusal(source)) return source;
  if (source !== undefined && source.key !== "") {
    return versionId === undefined ? source : { ...source, versionId };
  }
  return refuse("InvalidArgument", "x-amz-copy-source must be BUCKET/KEY, percent-encoded.");
}

/** Returns a refusal if `key` is too long. `name` says where the key stands in the request. */
export function checkKeyLength(key: string, name: string): Refusal | undefined {
  if (key.length * 3 <= KEY_BYTES_MAX || utf8Encode(key).length <= KEY_BYTES_MAX) return undefined;
  return refuse("KeyTooLongError", `${name} may have at most ${KEY_BYTES_MAX} bytes of UTF-8.`);
}

function split(path: string): Address | Refusal {
  const slash = path.indexOf("/");
  return slash < 0 ? checked(path, "") : checked(path.slice(0, slash), path.slice(slash + 1));
}

function checked(bucket: string, key: string): Address | Refusal {
  if (BUCKET_NAME.test(bucket)) return checkKeyLength(key, "A key") ?? { bucket, key };
  return refuse(
    "InvalidBucketName",
    "A bucket's name has 3 to 63 lower-case letters, digits, dots and hyphens.",
  );
}

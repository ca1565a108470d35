// The S3 requests with which unused blobs are deleted. They are sent to presigned URLs, so a data
// pod needs no S3 client for them.
import { readText, sendRequest } from "#api/node/index.ts";
import type { FileStore } from "#api/oaas/v1alpha1/index.ts";

import type { AccessKeys } from "./secrets.ts";
import { signedUrlOf, type BucketRequest } from "./urls.ts";

/**
 * The keys of a bucket below one prefix. Keys are given without that prefix. All methods may throw.
 */
export interface BlobFolder {
  /**
   * Yields the keys that begin with `start`, in byte order. Throws if the listing is incomplete.
   */
  list(start: string): AsyncIterable<string>;
  /** Creates an empty object. */
  touch(key: string): Promise<void>;
  /** Removes an object. Also succeeds if the object does not exist. */
  remove(key: string): Promise<void>;
}

/** A folder that can be summarized without listing every key. */
export interface GroupedFolder extends BlobFolder {
  /** The distinct beginnings of the keys, up to and including the first "-" after `start`. */
  groups(start: string): AsyncIterable<string>;
}

/** The location and keys of the folder, and the signal that aborts its requests. */
export interface FolderPlace {
  readonly store: FileStore;
  readonly prefix: string;
  readonly keys: () => AccessKeys;
  /** Signs the requests. The server refuses them unless this time is close to its own. */
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

const REQUEST_MS = 60_000;
/** A page has 1,000 keys of at most 1,024 bytes. */
const ANSWER_BYTES_MAX = 8 * 1024 * 1024;
const HEADERS = { "user-agent": "oaas-odgm" };
const PAGES_MAX = 10_000;

/** The folder in the bucket of a class. */
export function blobFolderOf(place: FolderPlace): GroupedFolder {
  const { prefix } = place;
  return {
    list: (start) => listed(place, start, "Key"),
    groups: (start) => listed(place, start, "Prefix"),
    touch: async (key) => void (await send(place, { method: "PUT", key: prefix + key })),
    remove: async (key) => void (await send(place, { method: "DELETE", key: prefix + key })),
  };
}

async function* listed(
  place: FolderPlace,
  start: string,
  element: "Key" | "Prefix",
): AsyncGenerator<string> {
  const prefix = place.prefix + start;
  const query: Record<string, string> = { "list-type": "2", prefix };
  if (element === "Prefix") query["delimiter"] = "-";
  let token = "";
  for (let pages = 0; pages < PAGES_MAX; pages += 1) {
    if (token !== "") query["continuation-token"] = token;
    const page = await send(place, { method: "GET", key: "", query });
    if (!page.includes("<ListBucketResult")) throw new Error("the bucket has sent no listing");
    for (const text of textsOf(page, element)) {
      const isEcho = element === "Prefix" && text === prefix;
      if (text.startsWith(prefix) && !isEcho) yield text.slice(place.prefix.length);
    }
    if (textsOf(page, "IsTruncated")[0] === "false") return;
    const [next = ""] = textsOf(page, "NextContinuationToken");
    if (next === "" || next === token) throw new Error("the bucket's listing has broken off");
    token = next;
  }
  throw new Error(`the bucket's listing has more than ${PAGES_MAX} pages`);
}

/**
 * XML entities are not decoded, because neither the relevant keys nor the continuation tokens
 * contain any.
 */
function textsOf(xml: string, element: string): readonly string[] {
  const pattern = new RegExp(`<${element}>([^<]*)</${element}>`, "g");
  return [...xml.matchAll(pattern)].map(([, text = ""]) => text);
}

async function send(
  { store, keys, nowMs, signal }: FolderPlace,
  request: Pick<BucketRequest, "method" | "key" | "query">,
): Promise<string> {
  const { method } = request;
  const url = signedUrlOf(store, keys(), { ...request, headers: {}, nowMs: nowMs() });
  const limited = AbortSignal.any([signal, AbortSignal.timeout(REQUEST_MS)]);
  const response = await sendRequest(url, { method, headers: HEADERS, signal: limited });
  const { statusCode: status = 0 } = response;
  const text = await readText(response, ANSWER_BYTES_MAX, "the answer of the bucket is too long");
  if (status >= 200 && status < 300) return text;
  const [code = ""] = textsOf(text, "Code");
  const answer = `${status} ${code.slice(0, 64)}`.trimEnd();
  throw new Error(`bucket ${store.bucket} has answered ${method} with ${answer}`);
}

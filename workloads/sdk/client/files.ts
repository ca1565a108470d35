// Uploads to the bucket of a class, and the File entries of an object.
import type { Upload } from "../classes/api/upload.ts";
import { exchange, recovering } from "./call.ts";
import { CallError } from "./errors.ts";
import { segment, type Gateway } from "./gateway.ts";
import { pause } from "./pause.ts";
import type { Recovery } from "./recovery.ts";

/** Settings of a request for a file. */
export interface FileOptions {
  /** Stops the request and rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Settings of an upload. */
export interface UploadOptions extends FileOptions {
  /** Replaces the global `fetch`. */
  readonly fetch?: typeof fetch | undefined;
}

/** The entries of type File of one object. All methods reject with a {@link CallError}. */
export interface RemoteFiles {
  /** Uploads a file and sets the entry to it. Needs `allow.write`. */
  put(key: string, file: Blob, options?: FileOptions): Promise<void>;
  /** A URL that reads the file for 15 minutes; undefined if there is none. Needs `allow.read`. */
  url(key: string, options?: FileOptions): Promise<string | undefined>;
  /** Sets the entry to null. Needs `allow.write`. */
  remove(key: string, options?: FileOptions): Promise<void>;
}

const ATTEMPTS_MAX = 4;

/**
 * Sends a file to the bucket, with the request that a method has made by `this.files.upload`, and
 * resolves to the name of the blob. Temporary failures are retried. Rejects with a
 * {@link CallError} whose code is `NETWORK` or `UPLOAD_REFUSED`.
 *
 * @example
 * ```ts
 * import { connect, upload, type Upload } from "oaas/client";
 *
 * interface Profile {
 *   beginUpload(wish: { size: number; contentType: string }): Upload;
 *   finishUpload(name: string): void;
 * }
 *
 * const profile = connect({ url: "/" }).object<Profile>("app.Profile", "anna");
 *
 * export async function setPicture(file: Blob) {
 *   const request = await profile.beginUpload({ size: file.size, contentType: file.type });
 *   await profile.finishUpload(await upload(request, file));
 * }
 * ```
 */
export async function upload(to: Upload, file: Blob, options: UploadOptions = {}): Promise<string> {
  const { signal, fetch: send = fetch } = options;
  const request = { method: "PUT", headers: to.headers, body: file, signal: signal ?? null };
  for (let attempts = 1; ; attempts += 1) {
    let error: CallError;
    try {
      const response = await send(to.url, request);
      const body = await response.text();
      // The blob exists, so an earlier attempt has stored it and its answer was lost.
      if (response.ok || (response.status === 412 && attempts > 1)) return to.name;
      error = refusalOf(response.status, body);
    } catch (cause: unknown) {
      signal?.throwIfAborted();
      const advice = "check files.endpoint and, for a web page, the CORS rules of the bucket";
      const message = `${new URL(to.url).origin} has not answered the upload; ${advice}`;
      error = new CallError({ status: 0, code: "NETWORK", message, cause });
    }
    // S3 answers 409 while another attempt is being written.
    const isPassing = error.status === 0 || error.status === 409 || error.status >= 500;
    if (!isPassing || attempts === ATTEMPTS_MAX) throw error;
    await pause(attempts, undefined, signal);
  }
}

function refusalOf(status: number, body: string): CallError {
  const code = /<Code>(\w{1,64})<\/Code>/.exec(body)?.[1] ?? "";
  const message = `the bucket has refused the upload: ${status} ${code}`.trimEnd();
  return new CallError({ status, code: "UPLOAD_REFUSED", message });
}

/** The files of the object at `path`. */
export function remoteFilesOf(gateway: Gateway, path: string): RemoteFiles {
  const pathOf = (part: string, key: string): string => `${path}/${part}/${segment(key, "key")}`;
  const set = async (key: string, name: string | null, recovery: Recovery): Promise<void> => {
    const headers = { "content-type": "application/octet-stream" };
    const body = JSON.stringify(name);
    const request = { method: "PUT", path: pathOf("entries", key), headers, body } as const;
    await exchange(gateway, request, recovery);
  };
  return {
    put: async (key, file, { signal } = {}) => {
      const headers = { "content-type": "application/json" };
      const body = JSON.stringify({ size: file.size, content_type: file.type });
      const request = { method: "POST", path: pathOf("files", key), headers, body } as const;
      await recovering(gateway, signal, path, async (recovery) => {
        const to = JSON.parse(await exchange(gateway, request, recovery)) as Upload;
        const options = { signal: recovery.begin().signal, fetch: gateway.fetch };
        await set(key, await upload(to, file, options), recovery);
      });
    },
    url: async (key, { signal } = {}) => {
      const at = `${pathOf("files", key)}?redirect=false`;
      const get = { method: "GET", path: at, headers: {} } as const;
      try {
        const answer = await recovering(gateway, signal, path, (one) =>
          exchange(gateway, get, one),
        );
        return (JSON.parse(answer) as { readonly url: string }).url;
      } catch (cause: unknown) {
        if (cause instanceof CallError && cause.code === "NO_ENTRY") return undefined;
        throw cause;
      }
    },
    remove: (key, { signal } = {}) =>
      recovering(gateway, signal, path, (one) => set(key, null, one)),
  };
}

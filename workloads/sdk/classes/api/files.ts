// `this.files`: the files of an object, for a field that its package declares as a key of type
// File. The field holds the name of a blob, or null. A method hands out URLs and never sees bytes.
import { FILE_COMMIT_MS, parseBlobName } from "#api/workload/oaas/classes/files.ts";

import { OaaSError } from "../errors.ts";
import type { ObjectRef } from "./object-ref.ts";
import type { Upload, UploadWish } from "./upload.ts";
import type { World } from "./world.ts";

/**
 * The type of `this.files`. In each method, `key` is the name of a field that the package declares
 * as a key of type File. All methods reject with an Error if the class has no field of that name.
 */
export interface Files {
  /**
   * Returns the request with which the caller uploads one file, for `upload` of `oaas/client`. The
   * field stays unchanged. Rejects with {@link OaaSError} if the class does not accept the size or
   * the content type.
   */
  upload(key: string, wish: UploadWish): Promise<Upload>;
  /**
   * Sets the field to the name of an upload. Rejects with {@link OaaSError} if the name belongs to
   * another field or object, or is older than an hour. It does not check whether the caller has
   * finished the upload.
   */
  set(key: string, name: string): Promise<void>;
  /** Returns a URL that reads the field's file for 15 minutes; undefined if there is no file. */
  url(key: string): Promise<string | undefined>;
}

/** Creates `this.files` for `object`, whose address is `ref`. */
export function filesOf(object: object, ref: ObjectRef, world: World): Files {
  const fields = object as Record<string, unknown>;
  const requireField = (key: string): void => {
    if (Object.hasOwn(fields, key)) return;
    throw new Error(`there is no field ${key}: declare it as ${key}: string | null = null`);
  };
  // The name is checked first, because an empty one would request the URL of the stored blob.
  const urlOf = async (key: string, name: unknown): Promise<string | undefined> =>
    typeof name === "string" && parseBlobName(name) !== undefined
      ? await world.signDownload(ref, key, name)
      : undefined;
  return {
    upload: async (key, { size, contentType = "" }) => {
      requireField(key);
      if (!Number.isSafeInteger(size) || size < 0) {
        throw new OaaSError("size must be the length of the file in bytes");
      }
      if (typeof contentType !== "string") throw new OaaSError("contentType must be a string");
      return await world.signUpload(ref, key, { size, contentType });
    },
    set: async (key, name) => {
      requireField(key);
      if ((await urlOf(key, name)) === undefined) {
        throw new OaaSError(`the name is not from an upload for field ${key} of this object`);
      }
      const ageMs = Date.now() - (parseBlobName(name)?.issuedAtMs ?? 0);
      if (fields[key] !== name && ageMs > FILE_COMMIT_MS) {
        throw new OaaSError(`the upload for field ${key} is older than an hour: upload it again`);
      }
      fields[key] = name;
    },
    url: async (key) => {
      requireField(key);
      return await urlOf(key, fields[key]);
    },
  };
}

// Requests signed URLs of files from the data service of the running class.
import { create } from "@bufbuild/protobuf";

import {
  Files,
  SignDownloadRequestSchema,
  SignUploadRequestSchema,
} from "#api/gen/oaas-files_pb.ts";
import type { ClientCallOptions, GrpcClient } from "#workloads/platform/grpc/index.ts";
import {
  type ChannelTarget,
  createGrpcClient,
  GrpcFailure,
} from "#workloads/platform/grpc/index.ts";

import { throwAsObjectError } from "../../object-client.ts";
import { OaaSError } from "../errors.ts";
import type { ObjectRef } from "../api/object-ref.ts";
import type { Upload, UploadWish } from "../api/upload.ts";

/** Makes each request once; `World` describes the methods. Other failures throw ObjectError. */
export class GridFiles {
  readonly #client: GrpcClient<typeof Files>;

  constructor(dataPods: ChannelTarget) {
    this.#client = createGrpcClient(Files, dataPods);
  }

  async signUpload(
    ref: ObjectRef,
    key: string,
    { size, contentType = "" }: UploadWish,
    options: ClientCallOptions,
  ): Promise<Upload> {
    const wish = { ...entryOf(ref, key), size: BigInt(size), contentType };
    try {
      const request = create(SignUploadRequestSchema, wish);
      const { name, url, headers } = await this.#client.signUpload(request, options);
      return { name, url, headers };
    } catch (cause: unknown) {
      if (isFailure(cause, "INVALID_REQUEST")) throw new OaaSError(cause.message);
      return throwAsObjectError(cause);
    }
  }

  async signDownload(
    ref: ObjectRef,
    key: string,
    name: string,
    options: ClientCallOptions,
  ): Promise<string | undefined> {
    try {
      const request = create(SignDownloadRequestSchema, { ...entryOf(ref, key), name });
      return (await this.#client.signDownload(request, options)).url;
    } catch (cause: unknown) {
      return isFailure(cause, "NO_ENTRY") ? undefined : throwAsObjectError(cause);
    }
  }

  close(): void {
    this.#client.close();
  }
}

function entryOf(ref: ObjectRef, key: string) {
  return { clsId: ref.cls, partitionId: ref.partition, objectId: ref.id, key };
}

function isFailure(cause: unknown, code: string): cause is GrpcFailure {
  return cause instanceof GrpcFailure && cause.code === code;
}

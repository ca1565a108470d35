// Implements grpc.reflection v1 and v1alpha, with which tools such as grpcurl list a server's
// services.
import type { DescFile, MessageInitShape } from "@bufbuild/protobuf";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";

import type { ServerReflectionRequest } from "#api/gen/grpc-reflection_pb.ts";
import {
  ServerReflection,
  ServerReflectionRequestSchema,
  ServerReflectionResponseSchema,
} from "#api/gen/grpc-reflection_pb.ts";
import { errorMessage } from "#api/base/index.ts";

import type { GrpcServices, ServerCall } from "./call.ts";
import { methodPath } from "./definition.ts";
import { GrpcFailure } from "./failure.ts";
import { status } from "./status.ts";

type Answer = NonNullable<
  MessageInitShape<typeof ServerReflectionResponseSchema>["messageResponse"]
>;

/** Adds both versions of the reflection service, which describe these files. */
export function addReflection(services: GrpcServices, files: readonly DescFile[]): void {
  const catalog = new Catalog(files);
  const path = methodPath(ServerReflection.method.serverReflectionInfo);
  for (const version of ["v1", "v1alpha"]) {
    services.add(path.replace(".v1.", `.${version}.`), (call) => ({
      message: (bytes) => answer(call, bytes, catalog),
      end: () => call.finish(),
    }));
  }
}

function answer(call: ServerCall, bytes: Buffer, catalog: Catalog): void {
  try {
    const request = fromBinary(ServerReflectionRequestSchema, bytes);
    const response = create(ServerReflectionResponseSchema, {
      validHost: request.host,
      originalRequest: request,
      messageResponse: catalog.answer(request),
    });
    call.write(toBinary(ServerReflectionResponseSchema, response));
  } catch (cause: unknown) {
    const text = errorMessage(cause);
    call.fail(new GrpcFailure(status.INVALID_ARGUMENT, "MALFORMED", text, { cause }));
  }
}

class Catalog {
  readonly #services: readonly string[];
  readonly #files = new Map<string, DescFile>();
  readonly #symbols = new Map<string, DescFile>();

  constructor(files: readonly DescFile[]) {
    for (const file of files) this.#add(file);
    this.#services = files.flatMap((file) => file.services.map((service) => service.typeName));
  }

  answer(request: ServerReflectionRequest): Answer {
    const { messageRequest: asked } = request;
    switch (asked.case) {
      case "listServices": {
        const service = [...this.#services].sort().map((name) => ({ name }));
        return { case: "listServicesResponse", value: { service } };
      }
      case "fileByFilename":
        return describe(this.#files.get(asked.value), asked.value);
      case "fileContainingSymbol":
        return describe(this.#symbols.get(asked.value), asked.value);
      case "allExtensionNumbersOfType":
        return {
          case: "allExtensionNumbersResponse",
          value: { baseTypeName: asked.value, extensionNumber: [] },
        };
      case "fileContainingExtension":
        return describe(undefined, asked.value.containingType);
      case undefined:
        return failure(status.INVALID_ARGUMENT, "nothing was asked");
    }
  }

  #add(file: DescFile): void {
    this.#files.set(file.proto.name, file);
    for (const service of file.services) {
      this.#symbols.set(service.typeName, file);
      for (const method of service.methods) {
        this.#symbols.set(`${service.typeName}.${method.name}`, file);
      }
    }
    const types = [...file.messages];
    for (let type = types.pop(); type !== undefined; type = types.pop()) {
      this.#symbols.set(type.typeName, file);
      for (const nested of type.nestedEnums) this.#symbols.set(nested.typeName, file);
      types.push(...type.nestedMessages);
    }
    for (const type of file.enums) this.#symbols.set(type.typeName, file);
  }
}

function describe(file: DescFile | undefined, name: string): Answer {
  if (file === undefined) return failure(status.NOT_FOUND, `"${name}" is not here`);
  const all = [file, ...file.dependencies];
  const fileDescriptorProto = all.map((each) => toBinary(FileDescriptorProtoSchema, each.proto));
  return { case: "fileDescriptorResponse", value: { fileDescriptorProto } };
}

function failure(errorCode: status, errorMessage: string): Answer {
  return { case: "errorResponse", value: { errorCode, errorMessage } };
}

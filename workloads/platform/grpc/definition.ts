// Computes the method paths of protoc-gen-es services, and encodes their messages as Node buffers.
import { toBinary, type DescMessage, type DescMethod, type MessageShape } from "@bufbuild/protobuf";

import { bufferOf } from "../bytes/index.ts";

/** The encoded message as a Buffer over the same memory. */
export function encodeMessage<D extends DescMessage>(schema: D, value: MessageShape<D>): Buffer {
  return bufferOf(toBinary(schema, value));
}

/** Path of a method on the wire, `/package.Service/Method`. */
export function methodPath(method: DescMethod): string {
  return `/${method.parent.typeName}/${method.name}`;
}

/** The identity function, used as the serializer of messages that are already bytes. */
export function same(bytes: Buffer): Buffer {
  return bytes;
}

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import {
  ObjDataSchema,
  SetObjectRequestSchema,
  SingleObjectRequestSchema,
} from "#api/gen/oprc-data_pb.ts";

import { encodeObjectRequest, encodeSetRequest } from "./requests.ts";

const place = { cls: "p.Ç", partition: 300, object: "o", tag: undefined };
const tag = { version: 7n, digest: Uint8Array.of(1, 2) };

describe("requests of the REST edge", () => {
  it("are what the schema says", () => {
    const named = { clsId: "p.Ç", partitionId: 300, objectId: "o" };
    const expected = { expectedObjectVersion: 7n, expectedObjectDigest: tag.digest };
    const asked = fromBinary(SingleObjectRequestSchema, encodeObjectRequest(place));
    expect(asked).toEqual(create(SingleObjectRequestSchema, named));
    const object = create(ObjDataSchema, { entries: { a: { data: Uint8Array.of(3), type: 1 } } });
    const set = encodeSetRequest({ ...place, tag }, toBinary(ObjDataSchema, object));
    expect(fromBinary(SetObjectRequestSchema, set)).toEqual(
      create(SetObjectRequestSchema, { ...named, ...expected, object }),
    );
  });
});

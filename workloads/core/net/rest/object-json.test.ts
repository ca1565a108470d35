import { create, fromBinary, toBinary, type MessageInitShape } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import {
  ObjDataSchema,
  ObjectResponseSchema,
  SetObjectRequestSchema,
  ValType,
} from "#api/gen/oprc-data_pb.ts";

import type { Base64 } from "./json.ts";
import { readObjectResponse, renderObject, withMetadata } from "./object-json.ts";
import { encodeJsonSetRequest } from "./requests.ts";

const base64: Base64 = {
  encode: (bytes) => Buffer.from(bytes).toString("base64"),
  decode: (text) => {
    const bytes = Buffer.from(text, "base64");
    return bytes.toString("base64") === text ? new Uint8Array(bytes) : undefined;
  },
};
const place = { cls: "p.C", partition: 2, object: "a", tag: undefined };

function objectOf(fields: MessageInitShape<typeof ObjDataSchema>): Uint8Array {
  return toBinary(ObjDataSchema, create(ObjDataSchema, fields));
}

/** The object that a JSON text is encoded to, or the message if the text is invalid. */
function sent(text: string): Uint8Array | string {
  const result = encodeJsonSetRequest(place, text, base64);
  if (result.kind === "invalid") return result.message;
  const { object } = fromBinary(SetObjectRequestSchema, result.value);
  return objectOf(object ?? {});
}

describe("an object as JSON", () => {
  it("is upstream's serde form: snake_case, base64, integer enums, null for absent", () => {
    const metadata = { clsId: "p.D", partitionId: 3, objectId: "b" };
    const odd = { data: new Uint8Array(0), type: -5 as ValType };
    const entries = { k: { data: new Uint8Array([1, 2, 255]), type: ValType.CRDT_MAP }, odd };
    expect(renderObject(objectOf({ metadata, entries }), place, base64)).toBe(
      '{"metadata":{"cls_id":"p.D","partition_id":3,"object_id":"b"},"event":null,' +
        '"entries":{"k":{"data":"AQL/","type":1},"odd":{"data":"","type":-5}}}',
    );
  });

  it("always has metadata, encoded or not", () => {
    const bare = objectOf({ entries: {} });
    const metadata = { clsId: "p.C", partitionId: 2, objectId: "a" };
    const whole = withMetadata(bare, place);
    expect(fromBinary(ObjDataSchema, whole)).toEqual(create(ObjDataSchema, { metadata }));
    expect(withMetadata(whole, { ...place, object: "other" })).toBe(whole);
    expect(renderObject(bare, place, base64)).toBe(renderObject(whole, place, base64));
  });

  it("comes back as it went, with events and keys that look like object internals", () => {
    const text =
      '{"metadata":{"cls_id":"c","partition_id":0,"object_id":null},"event":{"func_trigger":{},' +
      '"data_trigger":{"k":{"on_create":[{"cls_id":"c","partition_id":1,"fn_id":"f",' +
      '"req_options":{"a":"b"},"object_id":null}],"on_update":[],"on_delete":[]}}},' +
      '"entries":{"__proto__":{"data":"AA==","type":0},"\\"é":{"data":"AQ==","type":-1}}}';
    const object = sent(text);
    if (typeof object === "string") throw new Error(object);
    expect(renderObject(object, place, base64)).toBe(text);
  });

  it.each([
    ["{}", "entries: must be an object"],
    ["[]", "object: must be an object"],
    ["{", "JSON"],
    ['{"entries":{"k":{"type":0}}}', "entries.k.data: must be a string"],
    ['{"entries":{"k":{"data":"AA=="}}}', "entries.k.type: must be an integer"],
    ['{"entries":{"k":{"data":"AA==","type":"BYTE"}}}', "entries.k.type: must be an integer"],
    ['{"entries":{"k":{"data":"A","type":0}}}', "entries.k.data: must be base64"],
    ['{"entries":{},"event":{"data_trigger":{"k":{"on_create":[1]}}}}', "on_create[0]: must be an"],
    ['{"entries":{},"metadata":{"cls_id":1}}', "metadata.cls_id: must be a string"],
  ])("is refused if it is %s", (text, want) => {
    expect(sent(text)).toContain(want);
  });

  it("may have unknown fields, and null for absent ones", () => {
    const text = '{"entries":{},"more":1,"metadata":null,"event":null}';
    expect(sent(text)).toEqual(objectOf({}));
  });
});

describe("readObjectResponse", () => {
  it("reads the object and its tag", () => {
    const obj = { entries: { k: { data: Uint8Array.of(1) } } };
    const objectDigest = Uint8Array.of(7);
    const response = create(ObjectResponseSchema, { obj, objectVersion: 9n, objectDigest });
    expect(readObjectResponse(toBinary(ObjectResponseSchema, response))).toEqual({
      object: objectOf(obj),
      tag: { version: 9n, digest: objectDigest },
    });
    expect(readObjectResponse(new Uint8Array(0))).toBeUndefined();
  });

  it("throws on malformed bytes, as do the readers of the object", () => {
    const broken = Uint8Array.of(10, 200);
    expect(() => readObjectResponse(broken)).toThrow("malformed");
    expect(() => renderObject(broken, place, base64)).toThrow("malformed");
    expect(() => withMetadata(broken, place)).toThrow("malformed");
    // The entry has its declared length, but the field inside it does not.
    const brokenEntry = Uint8Array.of(34, 2, 18, 9);
    expect(() => renderObject(brokenEntry, place, base64)).toThrow("malformed");
  });
});

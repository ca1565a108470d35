// Messages as upstream's clients before October 2025 write and read them, by field numbers.
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { ObjDataSchema, ObjectEventSchema } from "#api/gen/oprc-data_pb.ts";
import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import {
  eventWithNumbers,
  invocationWithNumber,
  responseWithNumbers,
  withNumbers,
} from "./numbers.ts";
import { encodeObjectResponse } from "./replies.ts";
import {
  decodeInvokeRequest,
  decodeKeyRequest,
  decodeObjectRequest,
  decodeSetKeyRequest,
  decodeSetRequest,
} from "./requests.ts";
import { WireReader, WireWriter } from "#workloads/core/net/protobuf/index.ts";

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);
const value = (text: string) => (to: WireWriter) => to.bytes(1, utf8(text));
const valData = (text: string) => new WireWriter().bytes(1, utf8(text)).finish();
/** 2^63 + 1 as a varint. */
const LARGE = Uint8Array.of(0x81, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x01);
const LARGE_ID = "9223372036854775809";

/** The entries with numeric keys in a message, as an older client finds them. */
function numbersIn(object: Uint8Array): Record<string, string> {
  const found: Record<string, string> = {};
  const fields = new WireReader(object);
  while (fields.next()) {
    if (fields.number !== 2) continue;
    const entry = fields.message();
    let [key, text] = ["0", ""];
    while (entry.next()) {
      if (entry.number === 1) key = entry.digits() ?? "";
      else text = new TextDecoder().decode(entry.bytes().subarray(2));
    }
    found[key] = text;
  }
  expect(fields.isWhole).toBe(true);
  return found;
}

describe("requests with numeric ids and keys", () => {
  const place = () => new WireWriter().text(1, "p.C").varint(2, 3);

  it("name the object by its decimal text, with all digits", () => {
    const request = place().raw(Uint8Array.of(0x18)).raw(LARGE).finish();
    expect(decodeObjectRequest(request)).toMatchObject({ id: LARGE_ID, isNumbered: true });
  });

  it("bring entries, of which key 0 is left out", () => {
    const object = (to: WireWriter) =>
      to
        .message(1, (meta) => meta.text(1, "p.C").varint(3, 42))
        .message(2, (entry) => entry.varint(1, 4_294_967_295).message(2, value("last")))
        .message(2, (entry) => entry.message(2, value("first")));
    const decoded = decodeSetRequest(place().varint(3, 42).message(4, object).finish());
    expect(decoded?.id).toBe("42");
    expect(decoded?.object?.entries).toEqual([
      { key: "4294967295", value: valData("last") },
      { key: "0", value: valData("first") },
    ]);
  });

  it("name an entry; without a number it is the first", () => {
    const about = () => place().varint(3, 42);
    expect(decodeKeyRequest(about().varint(4, 7).finish())).toMatchObject({ id: "42", key: "7" });
    expect(decodeKeyRequest(about().finish())).toMatchObject({ key: "0" });
    expect(decodeKeyRequest(place().text(6, "x").finish())?.key).toBeUndefined();
    const set = about().varint(4, 7).message(5, value("x")).finish();
    expect(decodeSetKeyRequest(set)).toMatchObject({ id: "42", key: "7", value: valData("x") });
  });

  it("prefer the text field if both are set", () => {
    const both = (to: WireWriter) =>
      to
        .message(4, (entry) => entry.text(1, "7").message(2, value("new")))
        .message(2, (entry) => entry.varint(1, 7).message(2, value("old")));
    const decoded = decodeSetRequest(place().text(5, "x").varint(3, 42).message(4, both).finish());
    expect(decoded).toMatchObject({ id: "x", isNumbered: undefined });
    expect(decoded?.object?.entries.at(-1)).toEqual({ key: "7", value: valData("new") });
  });

  it("are refused if a value has its bytes where the type is now", () => {
    const crdt = (to: WireWriter) =>
      to.message(2, (entry) => entry.varint(1, 7).message(2, (of) => of.bytes(2, utf8("map"))));
    expect(decodeSetRequest(place().varint(3, 42).message(4, crdt).finish())).toBeUndefined();
  });
});

describe("responses for clients that may know only numbers", () => {
  const object = toBinary(
    ObjDataSchema,
    create(ObjDataSchema, {
      entries: { "7": { data: utf8("seven") }, "07": { data: utf8("x") }, a: { data: utf8("a") } },
    }),
  );

  it("carry entry keys and the id both as numbers and as text", () => {
    const both = withNumbers(object, "42");
    expect(numbersIn(both)).toEqual({ "7": "seven" });
    expect(Object.keys(fromBinary(ObjDataSchema, both).entries).sort()).toEqual(["07", "7", "a"]);
    const metadata = new WireReader(both);
    while (metadata.next() && metadata.number !== 1);
    const id = metadata.message();
    expect([id.next(), id.number, id.digits()]).toEqual([true, 3, "42"]);
  });

  it("are left alone if the object has no number for an id", () => {
    for (const id of ["lamp", "042", "18446744073709551616", ""]) {
      expect(withNumbers(object, id)).toBe(object);
    }
  });

  it("carry the numbers once, however many members they pass", () => {
    const entries = [{ key: "7", value: valData("seven") }];
    const about = { cls: "p.C", partition: 0, id: "42", version: 1, event: undefined };
    const once = responseWithNumbers(encodeObjectResponse({ ...about, entries }), "42");
    expect(responseWithNumbers(once, "42")).toBe(once);
  });
});

describe("calls of functions", () => {
  it("carry the object id in both forms, from either kind of caller", () => {
    const named = create(ObjectInvocationRequestSchema, { clsId: "p.C", objectId: LARGE_ID });
    const toOlder = new WireReader(
      invocationWithNumber(toBinary(ObjectInvocationRequestSchema, named)),
    );
    while (toOlder.next() && toOlder.number !== 2);
    expect(toOlder.digits()).toBe(LARGE_ID);
    const numbered = new WireWriter().raw(Uint8Array.of(0x10)).raw(LARGE).text(3, "p.C").finish();
    expect(decodeInvokeRequest(numbered)?.id).toBe(LARGE_ID);
    const toNewer = fromBinary(ObjectInvocationRequestSchema, invocationWithNumber(numbered));
    expect(toNewer.objectId).toBe(LARGE_ID);
  });
});

describe("triggers of an object", () => {
  it("keep entries and objects that are numbers", () => {
    const target = (to: WireWriter) => to.text(1, "p.C").varint(3, 9).text(4, "run");
    const event = new WireWriter()
      .message(1, (entry) => entry.text(1, "fn").message(2, (of) => of.message(1, target)))
      .message(2, (entry) => entry.varint(1, 5).message(2, (of) => of.message(2, target)))
      .finish();
    const both = eventWithNumbers(event);
    const { dataTrigger, funcTrigger } = fromBinary(ObjectEventSchema, both);
    expect(dataTrigger["5"]?.onUpdate).toMatchObject([{ objectId: "9", fnId: "run" }]);
    expect(funcTrigger["fn"]?.onComplete).toMatchObject([{ objectId: "9" }]);
    expect(eventWithNumbers(both)).toEqual(both);
  });
});

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import {
  InvocationResponseSchema,
  ObjectInvocationRequestSchema,
  ResponseStatus,
} from "#api/gen/oprc-invoke_pb.ts";

import { httpFunctionAnswer, httpFunctionRequest } from "./http-function.ts";

describe("the request of a function over HTTP", () => {
  const call = (options: Record<string, string>, objectId?: string): Uint8Array =>
    toBinary(
      ObjectInvocationRequestSchema,
      create(ObjectInvocationRequestSchema, {
        clsId: "shop.Cart",
        fnId: "add",
        partitionId: 3,
        payload: Buffer.from("{}"),
        options,
        ...(objectId === undefined ? {} : { objectId }),
      }),
    );

  it("has the payload, its type, and says what is called on which object", () => {
    const options = { "content-type": "application/json", unit: "box" };
    const { headers, payload } = httpFunctionRequest(
      call(options, "c1"),
      { traceparent: "t" },
      9.5,
    );
    expect(Buffer.from(payload).toString()).toBe("{}");
    expect(headers).toEqual({
      "content-type": "application/json",
      traceparent: "t",
      "x-oprc-class": "shop.Cart",
      "x-oprc-function": "add",
      "x-oprc-object": "c1",
      "x-oprc-opt-unit": "box",
      "x-oprc-partition": "3",
      "x-oprc-timeout-ms": "9",
    });
    expect(httpFunctionRequest(call({}), {}, 1).headers).not.toHaveProperty("x-oprc-object");
  });

  it("has the principal unchanged, and no option replaces it or the credential", () => {
    const handedOn = { "x-oprc-principal": '{"id":"login:a%b"}', "x-oprc-caller": "a.b.c" };
    const forged = call({ "x-oprc-principal": "forged", "x-oprc-caller": "forged" });
    expect(httpFunctionRequest(forged, handedOn, 1).headers).toMatchObject(handedOn);
    const { headers } = httpFunctionRequest(forged, {}, 1);
    expect(Object.keys(headers).filter((name) => name in handedOn)).toEqual([]);
  });

  it.each([
    ["50 %", "50 %25"],
    ["Grüße\r\nx: y", "Gr%C3%BC%C3%9Fe%0D%0Ax: y"],
    [" kept ", "%20kept%20"],
    ["\u{1F600}", "%F0%9F%98%80"],
    ["", ""],
  ])("keeps the text %j", (text, header) => {
    const { headers } = httpFunctionRequest(call({ "a b": text }, "o"), {}, 1);
    expect(headers["x-oprc-opt-a%20b"]).toBe(header);
    expect(decodeURIComponent(header)).toBe(text);
  });
});

describe("the answer of a function over HTTP", () => {
  const answered = (status: number) =>
    fromBinary(
      InvocationResponseSchema,
      httpFunctionAnswer({
        status,
        headers: { "content-type": "text/plain", server: "x", "set-cookie": ["a=1", "b=2"] },
        body: Buffer.from("text"),
      }),
    );

  it.each([
    [200, ResponseStatus.OKAY],
    [204, ResponseStatus.OKAY],
    [302, ResponseStatus.SYSTEM_ERROR],
    [404, ResponseStatus.APP_ERROR],
    [503, ResponseStatus.SYSTEM_ERROR],
  ])("with the status %s is one of %s", (status, want) => {
    expect(answered(status).status).toBe(want);
  });

  it("has its body and its headers, but for those of the connection", () => {
    const { payload, headers } = answered(200);
    expect(Buffer.from(payload ?? []).toString()).toBe("text");
    expect(headers).toEqual({ "content-type": "text/plain", "set-cookie": "a=1, b=2" });
  });
});

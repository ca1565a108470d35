import { expect, it } from "@jest/globals";

import { methodRequestHeaders, methodResponseHeaders } from "./http-method.ts";

it("a method sees no cookie, bearer token, internal header or header of the connection", () => {
  const headers = methodRequestHeaders({
    ":path": "/",
    "stripe-signature": "t=1,v1=a",
    accept: ["a/b", "c/d"],
    cookie: "session=1",
    authorization: "bEaReR secret",
    "proxy-authorization": "Basic eA==",
    "x-oprc-caller": "credential",
    connection: "close, X-Hop",
    "x-hop": "1",
  });
  expect(headers).toEqual([
    { name: "stripe-signature", value: "t=1,v1=a" },
    { name: "accept", value: "a/b, c/d" },
  ]);
  expect(methodRequestHeaders({ authorization: "Basic eA==" })).toHaveLength(1);
});

it("a method sets nothing for the whole origin, and cannot leave the sandbox", () => {
  const given = {
    location: "/thanks",
    "set-cookie": "a=1",
    "clear-site-data": '"*"',
    "access-control-allow-origin": "*",
    "content-length": "1",
    "transfer-encoding": "chunked",
    "x-oprc-status": "OKAY",
    "x-accel-redirect": "/internal",
    "x-split": "a\r\nset-cookie: a=1",
    "x-content-type-options": "",
    "content-security-policy": "sandbox allow-scripts",
  };
  expect(
    methodResponseHeaders(Object.entries(given).map(([name, value]) => ({ name, value }))),
  ).toEqual({
    location: "/thanks",
    "content-security-policy": "sandbox allow-forms; frame-ancestors 'none', sandbox allow-scripts",
    "x-content-type-options": "nosniff",
  });
});

import { expect, it } from "@jest/globals";

import { CollectionFunctionSchema } from "../../../gen/oaas-admin_pb.ts";
import { encodeOptions, parseOptions, ROUTE_OPTION_NAMES } from "./method-options.ts";

it.each([
  ["s", { stateless: true }],
  ["r", { readonly: true }],
  ["d", { durable: true }],
  ["h", { hold: true }],
  ["i", { hold: false }],
  ["a12", { attempts: 12 }],
  ["w", { workflow: true }],
  ["x", { interruptible: true }],
  ["v7", { http: ["GET", "HEAD", "POST"] }],
  ["n", { access: "Internal" }],
  ["p", { access: "Private" }],
] as const)("the released flag %s means %j and nothing else", (flags, options) => {
  expect(encodeOptions(options)).toBe(flags);
  expect(parseOptions(flags)).toStrictEqual(options);
});

it("every option of a route has a protobuf field, without which it would be dropped", () => {
  const fields = CollectionFunctionSchema.fields.map(({ localName }) => localName);
  expect(fields).toEqual(expect.arrayContaining([...ROUTE_OPTION_NAMES]));
});

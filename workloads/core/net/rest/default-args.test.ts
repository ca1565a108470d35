import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { ObjectInvocationRequestSchema } from "#api/gen/oprc-invoke_pb.ts";

import { encodeDefaultArgs, withDefaultArgs } from "./default-args.ts";

const optionsOf = fc.dictionary(fc.string({ minLength: 1, maxLength: 2 }), fc.string());

it("gives a request the options that it lacks and changes nothing else", async () => {
  await fc.assert(
    fc.property(optionsOf, optionsOf, fc.uint8Array(), (args, options, payload) => {
      const fields = { clsId: "p.C", partitionId: 3, fnId: "f", objectId: "o", payload };
      const request = create(ObjectInvocationRequestSchema, { ...fields, options });
      const bytes = toBinary(ObjectInvocationRequestSchema, request);
      const whole = withDefaultArgs(encodeDefaultArgs(args), bytes);
      expect(fromBinary(ObjectInvocationRequestSchema, whole)).toEqual(
        create(ObjectInvocationRequestSchema, { ...fields, options: { ...args, ...options } }),
      );
    }),
  );
});

it("hands a request on as it is if there are none", () => {
  const request = new Uint8Array([1]);
  expect(withDefaultArgs(encodeDefaultArgs({}), request)).toBe(request);
});

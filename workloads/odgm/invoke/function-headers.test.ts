import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionFunctionSchema, CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { CALLER_HEADER } from "#workloads/core/grid/call-metadata/index.ts";

import { functionHeaders } from "./function-headers.ts";

it.each([
  [false, "of shop.Cart"],
  [true, undefined],
])("in an open class, a function with external %s gets the credential %s", (external, want) => {
  const headers = functionHeaders(
    { issue: (cls) => `of ${cls}` },
    {
      call: { headers: { [CALLER_HEADER]: "of its caller" } },
      fn: create(CollectionFunctionSchema, { external }),
      spec: create(CollectionSpecSchema, { collection: "shop.Cart" }),
    },
  );
  expect(headers[CALLER_HEADER]).toBe(want);
});

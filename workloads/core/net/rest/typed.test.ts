import { expect, it } from "@jest/globals";

import { utf8Decode, utf8Encode } from "#api/base/index.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import { typedRequest, typedWrapping } from "./typed.ts";

const JSON_TYPE = { "content-type": "application/json" };

function unwrapped(type: string, body: string) {
  const request = typedRequest({ "content-type": type }, utf8Encode(body));
  if (request.kind === "invalid") return request.fault.code;
  return [utf8Decode(request.payload), request.options];
}

it.each([
  ["text/plain", '{"value":1}', ['{"value":1}', { "content-type": "text/plain" }]],
  [TYPED_JSON, '{"value":{"a":1}}', ['{"a":1}', JSON_TYPE]],
  [`${TYPED_JSON.toUpperCase()}; charset=utf-8`, '{"value":null}', ["null", JSON_TYPE]],
  [TYPED_JSON, "{}", ["", JSON_TYPE]],
  [
    TYPED_JSON,
    '{"value":"1","types":"bigint"}',
    ['"1"', { ...JSON_TYPE, "oaas-types": '"bigint"' }],
  ],
  [TYPED_JSON, '{"cents":1}', "DECODE_ERROR"],
  [TYPED_JSON, "[1]", "DECODE_ERROR"],
  [TYPED_JSON, "", "DECODE_ERROR"],
])("a body of type %s: %s", (type, body, want) => {
  expect(unwrapped(type, body)).toEqual(want);
});

it("wraps only JSON, and only for a caller that accepts it", () => {
  const payload = utf8Encode('"1"');
  const headers = { ...JSON_TYPE, "oaas-types": '"bigint"' };
  expect(typedWrapping(TYPED_JSON, { headers, payload })).toEqual({
    before: '{"value":',
    after: ',"types":"bigint"}',
  });
  expect(typedWrapping("*/*", { headers, payload })).toBeUndefined();
  expect(typedWrapping(TYPED_JSON, { headers: {}, payload })).toBeUndefined();
});

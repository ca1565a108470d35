import { fromBinary } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { joined } from "#api/base/index.ts";
import { GroupMessageSchema } from "#api/gen/oaas-stream_pb.ts";

import { decodeGroupMessage, encodeGroupMessage } from "./group-message.ts";

it.each([
  { collection: "", partition: 0xffff_ffff, from: "a", to: "b", payload: [new Uint8Array(0)] },
  {
    collection: "shöp.Cart",
    partition: 0,
    from: "",
    to: "é",
    payload: [new Uint8Array(70_000), new Uint8Array(3).fill(7)],
  },
])("is decoded as by the protobuf library", (message) => {
  const bytes = joined(encodeGroupMessage(message));
  const payload = joined(message.payload);
  expect(fromBinary(GroupMessageSchema, bytes)).toMatchObject({ ...message, payload });
  expect(decodeGroupMessage(bytes)).toEqual({ ...message, payload });
  expect(decodeGroupMessage(bytes.subarray(0, -1))).toBeUndefined();
});

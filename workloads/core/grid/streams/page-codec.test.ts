import { expect, it } from "@jest/globals";

import { ReadStreamsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";

import { decodePages, encodePages, type StreamPage } from "./index.ts";

const EVENTS = [
  { kind: "chunk", cursor: "a.1", data: JSON.stringify("ü😀".repeat(9_000)) },
  { kind: "reset", cursor: "a.2", data: "{}" },
];
const PAGES: readonly StreamPage[] = [
  { id: 1, events: EVENTS, hasEnded: false, isRefused: false },
  { id: 2 ** 40, events: [], hasEnded: true, isRefused: false },
  { id: 3, events: [], hasEnded: false, isRefused: true },
];

it("writes and reads the bytes of the generated codec", () => {
  const pages = PAGES.map((page) => ({ ...page, id: BigInt(page.id), events: [...page.events] }));
  const bytes = encoded(ReadStreamsResponseSchema, { pages });
  expect(Buffer.from(encodePages(PAGES)).equals(bytes)).toBe(true);
  expect(decodePages(bytes)).toEqual(PAGES);
});

it("rejects a response that is cut off", () => {
  expect(decodePages(encodePages(PAGES).subarray(0, 100))).toBeUndefined();
});

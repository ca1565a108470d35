// Tags beside a release without them, which knows seven fields and passes `headers` on unread.
import { expect, it } from "@jest/globals";

import { plainCodec } from "./codec.ts";
import { OBJECT, objectWithChunks, UPLOAD } from "./objects.ts";

const RELEASED = plainCodec<readonly unknown[]>("object");
const headers = [["content-type", "text/plain"]] as const;
const tags = [["team", "ü"]] as const;
const released = (stored: unknown) =>
  RELEASED.encode(["v", 0, 1, "e", null, stored, ["c", [[], []]]]);

it("reads and writes an object without tags as before", () => {
  const object = OBJECT.decode(released(headers));
  expect([object.headers, object.tags]).toEqual([headers, undefined]);
  expect(OBJECT.encode({ ...object, tags: [] })).toEqual(released(headers));
});

it("keeps tags through the compaction of either release", () => {
  const tagged = OBJECT.encode({ ...OBJECT.decode(released(headers)), tags });
  const moved = OBJECT.encode(objectWithChunks(OBJECT.decode(tagged), []));
  expect(OBJECT.decode(released(RELEASED.decode(moved)[5]))).toMatchObject({ headers, tags });
});

it("keeps the tags of an upload that the older release completes", () => {
  const value = UPLOAD.encode({ createdMs: 1, headers, tags });
  const upload = plainCodec<{ headers: [string, string][] }>("upload").decode(value);
  expect(new Map(upload.headers).get("x-amz-tagging-count")).toBe("1");
  expect(OBJECT.decode(released(upload.headers))).toMatchObject({ headers, tags });
});

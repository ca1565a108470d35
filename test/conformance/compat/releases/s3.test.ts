// The store that s3.ts has recorded, under today's gateway.
import { afterEach, expect, it } from "@jest/globals";

import { LATER_RELEASES } from "#test/support/releases.ts";
import { startStandalone } from "#workloads/s3/standalone.ts";

import { clearAll, scratch } from "../../odgm/support/odgm-process.ts";
import { unpack } from "./archives.ts";
import { BUCKET, HEADERS, OBJECTS, withStore } from "./s3.ts";

afterEach(clearAll);

it.each(LATER_RELEASES)(
  "the S3 store of %s has every object, and takes a new one",
  async (release) => {
    const folder = unpack(release, "s3", scratch());
    const today = Buffer.alloc(200_000, "today");
    for (const objects of [OBJECTS, { ...OBJECTS, today }]) {
      await withStore(startStandalone, folder, async (s3) => {
        const { Contents = [] } = await s3.listObjectsV2(BUCKET);
        expect(Contents.map(({ Key }) => Key)).toEqual(Object.keys(objects));
        for (const [Key, want] of Object.entries(objects)) {
          const { Body, ContentType, Metadata } = await s3.getObject({ ...BUCKET, Key });
          expect({ ContentType, Metadata }).toEqual(HEADERS);
          expect(want.equals((await Body?.transformToByteArray()) ?? new Uint8Array())).toBe(true);
        }
        await s3.putObject({ ...BUCKET, ...HEADERS, Key: "today", Body: today });
      });
    }
  },
);

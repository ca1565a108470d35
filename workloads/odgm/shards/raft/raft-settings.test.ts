import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { raftSettings } from "./raft-settings.ts";

it("counts the functions of any site, so that the level rises before the first call", () => {
  const functions = [{ name: "add" }];
  const found = [{}, { functions }, { sites: [{}, { functions }] }].map((fields) => {
    const spec = create(CollectionSpecSchema, { partitions: [{ partition: 0 }], ...fields });
    return raftSettings(spec, 0, "a").hasFunctions;
  });
  expect(found).toEqual([false, true, true]);
});

import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";

import { mstSettings, SYNC_INTERVAL_MS } from "./mst-settings.ts";

describe("mst_sync_interval", () => {
  it.each([
    [{}, SYNC_INTERVAL_MS],
    [{ mst_sync_interval: "5000" }, 5_000],
  ])("of %j is an interval of %d ms", (options, want) => {
    const spec = create(CollectionSpecSchema, { options });
    expect(mstSettings(spec).syncIntervalMs).toBe(want);
  });
});

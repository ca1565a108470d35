import { expect, it } from "@jest/globals";

import { LABELS, REASONS } from "#api/meta/index.ts";

import { SegmentVolumes } from "./segment-volumes.ts";

it.each([
  [REASONS.Unschedulable, "NO_SPACE"],
  [REASONS.Unreachable, "UNAVAILABLE"],
])("a volume that is %s fails with %s at the first look", async (reason, code) => {
  const allocated = { type: "Allocated", status: "False", reason, message: "the cause" };
  const metadata = { labels: { [LABELS.s3Store]: "main" } };
  const answers = [{ metadata, status: { conditions: [allocated] } }];
  const kube = () => Promise.resolve(answers.shift());
  const volumes = new SegmentVolumes({ kube, namespace: "s3", store: "main", policy: {} });
  await expect(
    volumes.allocated("main-1", Infinity, new AbortController().signal),
  ).rejects.toMatchObject({ code, message: "RawstorVolume main-1: the cause" });
});

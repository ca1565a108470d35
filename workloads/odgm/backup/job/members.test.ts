import { create } from "@bufbuild/protobuf";
import { afterEach, expect, it, jest } from "@jest/globals";

import { CollectionSpecSchema } from "#api/gen/oaas-admin_pb.ts";
import { GrpcFailure, status } from "#workloads/platform/index.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import { Members } from "./members.ts";

afterEach(() => void jest.restoreAllMocks());

it("asks again after a long call has lost its leader", async () => {
  let nowMs = 0;
  jest.spyOn(performance, "now").mockImplementation(() => nowMs);
  // No call is sent, so nothing connects to the address.
  const linkAddress = "127.0.0.1:1";
  const job = { name: "index", collection: "s3.main", members: [linkAddress] };
  const members = new Members(job, undefined, silentLogger);
  const spec = create(CollectionSpecSchema, {
    members: [{ linkAddress }],
  });
  const partitions = [{ partition: 0, members: spec.members.map(({ id }) => id) }];
  const placed = create(CollectionSpecSchema, { members: spec.members, partitions });
  const answer = members.lead(placed, 0, () => {
    if (nowMs > 0) return Promise.resolve("emptied");
    nowMs = 600_000;
    return Promise.reject(new GrpcFailure(status.UNAVAILABLE, "NO_LEADER", "an election runs"));
  });
  await expect(answer.finally(() => members.close())).resolves.toBe("emptied");
});

import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";

import { EmitRequestSchema, EmitResponseSchema, type EmitRequest } from "#api/gen/oaas-steps_pb.ts";

import { RequestBatches } from "./request-batches.ts";

/**
 * Posts a request for each id. The member refuses "moved", and fails a batch that "stale" leads.
 */
async function postAll(ids: readonly string[], bytes = 1) {
  const batches = new RequestBatches<EmitRequest>();
  const sent: string[] = [];
  const send = async ({ objectId, others }: EmitRequest) => {
    const named = others.map((one) => one.objectId);
    sent.push([objectId, ...named].join());
    if (objectId === "stale") throw new Error("the attempt has ended");
    const refused = named.flatMap((id, at) => (id === "moved" ? [at] : []));
    return await Promise.resolve(create(EmitResponseSchema, { refused }));
  };
  const posts = ids.map((objectId) => {
    const fields = { objectId, partitionId: objectId === "far" ? 1 : 0 };
    return batches.post({ request: create(EmitRequestSchema, fields), bytes, send });
  });
  return { taken: await Promise.all(posts), sent };
}

it("sends the first request at once, and those behind it together, by partition", async () => {
  expect(await postAll(["a", "b", "far", "moved", "c"])).toEqual({
    taken: [true, true, true, false, true],
    sent: ["a", "far", "b,moved,c"],
  });
});

it("hands back every request of a batch that has failed", async () => {
  expect((await postAll(["a", "stale", "b"])).taken).toEqual([true, false, false]);
});

it("limits the size of a batch", async () => {
  const { sent } = await postAll([..."abcdefghijklmnopqrst"], 16_000);
  expect(sent.map((batch) => batch.split(",").length)).toEqual([1, 16, 3]);
});

it("hands back a large request, so that it waits for no other", async () => {
  expect(await postAll(["a", "b"], 100_000)).toEqual({ taken: [false, false], sent: [] });
});

it.each([
  [0, "a b,c d e"],
  [15, "a b,c d,e"],
])("with an interval of %i ms, sends %s", async (intervalMs, want) => {
  const batches = new RequestBatches<EmitRequest>(intervalMs);
  const sent: string[] = [];
  const send = ({ objectId, others }: EmitRequest) => {
    sent.push([objectId, ...others.map((one) => one.objectId)].join());
    return Promise.resolve({ refused: [] });
  };
  const post = (objectId: string) =>
    batches.post({ request: create(EmitRequestSchema, { objectId }), bytes: 1, send });
  await Promise.all(["a", "b", "c"].map(post));
  await Promise.all(["d", "e"].map(post));
  expect(sent.join(" ")).toBe(want);
});

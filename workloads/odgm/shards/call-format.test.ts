import { describe, expect, it } from "@jest/globals";

import { basicShard, raftShard } from "./testing/single-shards.ts";

const HEAD = { id: "a", fingerprint: "f", slot: 1, fn: "pay", object: "o", ttlMs: 1, depth: 0 };
const work = { onObject: true, request: Uint8Array.of(1) };

describe.each([
  ["Basic", basicShard],
  ["Raft", raftShard],
])("a %s partition", (_name, open) => {
  it("keeps the features of format 2, and stores a seed only once format 3 is allowed", async () => {
    const { shard, settle } = await open(2);
    const { invocations } = shard;
    const accept = async (id: string, seed?: string): Promise<unknown[]> => {
      const command = {
        ...HEAD,
        kind: "accept" as const,
        id,
        work,
        begins: false,
        hold: true,
        seed,
      };
      let heard = "";
      invocations.run(
        { command, place: "o" },
        (one) => (heard = "code" in one ? one.code : one.kind),
      );
      await settle();
      return [heard, invocations.format.used];
    };
    expect(await accept("a")).toEqual(["queued", 2]);
    expect(await accept("b", "seed")).toEqual(["SHARD_NOT_READY", 2]);
    expect([invocations.format.has("indexes"), invocations.format.has("seeds")]).toEqual([
      true,
      false,
    ]);
    invocations.format.allow(3);
    expect(await accept("b", "seed")).toEqual(["queued", 3]);
  });
});

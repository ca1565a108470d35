// One member alone, told by hand what the others say. Whole groups are in group.test.ts.
import { describe, expect, it } from "@jest/globals";

import { wordDocuments } from "../merge/testing/replicas.ts";
import type { RootReply, RootRequest } from "./index.ts";
import { HybridClock, MST_TIMES, MstReplica } from "./index.ts";
import { shaDigest } from "./testing/group.ts";

const NOW = { wallMs: 1_800_000_000_000, monotonicMs: 1 };

/** One of two members, which has acknowledged 100. */
function member(times = MST_TIMES): MstReplica {
  const replica = new MstReplica({
    clock: new HybridClock({ node: "b", highWater: 1_000 }),
    digest: shaDigest,
    documents: wordDocuments,
    bytesOf: () => undefined,
    mark: { ack: 100, cut: 0, joined: true },
    times,
  });
  replica.setGeneration(1, ["a", "b"]);
  return replica;
}

describe("a member that hears of a cut with the end of its pull", () => {
  function asked(): MstReplica {
    const replica = member();
    replica.pull("a", NOW);
    return replica;
  }

  const header = { generation: 1, ack: 100, cut: 100, clockMs: NOW.wallMs };
  const last: RootReply = {
    kind: "root-reply",
    pull: 1,
    header,
    promise: 200,
    digest: "",
    page: undefined,
  };

  it("keeps both, though the purge ends before the ack is persisted", () => {
    const replica = asked();
    const effects = replica.receive("a", last, NOW);
    expect(effects).toEqual([{ kind: "purge", cut: 100 }, { kind: "persist" }]);
    expect(replica.purged(100)).toEqual([{ kind: "persist" }]);
    expect(replica.wanted).toEqual({ ack: 200, cut: 100, joined: true });
  });
});

describe("a member that learns everything anew", () => {
  /** What it is told of the cut when it begins to pull, having acknowledged so much. */
  function told(replica: MstReplica, ack: number): unknown {
    const header = { generation: 1, ack, cut: 0, clockMs: NOW.wallMs };
    const ask: RootRequest = { kind: "root", pull: 1, header, digest: "" };
    const answer = replica.receive("a", ask, NOW).find((effect) => effect.kind === "send");
    return answer?.message.kind === "refused" ? "refused" : answer?.message.header.cut;
  }

  /** `a` had acknowledged 100, too. */
  function teacher(): MstReplica {
    const replica = member({ ...MST_TIMES, cutStepMs: 0.001 });
    expect(told(replica, 100)).toBe(0);
    return replica;
  }

  it("is taught once a purge has ended, or it would bring back what that has removed", () => {
    const replica = teacher();
    expect(replica.tick(NOW)).toContainEqual({ kind: "purge", cut: 100 });
    expect(told(replica, 0)).toBe("refused");
    replica.purged(100);
    expect(told(replica, 0)).toBe("refused");
    replica.persisted(replica.wanted);
    expect(told(replica, 0)).toBe(100);
  });

  it("has acknowledged nothing any more: no purge begins before it has learned", () => {
    const replica = teacher();
    expect(told(replica, 0)).toBe(0);
    expect(replica.tick(NOW).filter(({ kind }) => kind === "purge")).toEqual([]);
  });
});

// Tests one member against scripted messages. group.test.ts tests whole groups.
import { describe, expect, it } from "@jest/globals";

import { wordDocuments } from "../merge/testing/replicas.ts";
import { HybridClock, MST_TIMES, MstReplica, type RootReply, type RootRequest } from "./index.ts";
import { shaDigest } from "./testing/group.ts";

const NOW = { wallMs: 1_800_000_000_000, monotonicMs: 1 };

/** Creates one of two members. The member has acknowledged the cut 100. */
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

describe("a member that resyncs", () => {
  /** The cut that the replica reports to a member that begins a pull with this ack. */
  function told(replica: MstReplica, ack: number): unknown {
    const header = { generation: 1, ack, cut: 0, clockMs: NOW.wallMs };
    const ask: RootRequest = { kind: "root", pull: 1, header, digest: "" };
    const answer = replica.receive("a", ask, NOW).find((effect) => effect.kind === "send");
    return answer?.message.kind === "refused" ? "refused" : answer?.message.header.cut;
  }

  /** Creates a replica which knows that `a` has also acknowledged the cut 100. */
  function teacher(): MstReplica {
    const replica = member({ ...MST_TIMES, cutStepMs: 0.001 });
    expect(told(replica, 100)).toBe(0);
    return replica;
  }

  it("is served only after a running purge, or it would bring back purged data", () => {
    const replica = teacher();
    expect(replica.tick(NOW)).toContainEqual({ kind: "purge", cut: 100 });
    expect(told(replica, 0)).toBe("refused");
    replica.purged(100);
    expect(told(replica, 0)).toBe("refused");
    replica.persisted(replica.wanted);
    expect(told(replica, 0)).toBe(100);
  });

  it("has its ack reset, so that no purge begins before it has resynced", () => {
    const replica = teacher();
    expect(told(replica, 0)).toBe(0);
    expect(replica.tick(NOW).filter(({ kind }) => kind === "purge")).toEqual([]);
  });
});

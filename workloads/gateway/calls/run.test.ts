import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { Method } from "#api/gen/oaas-stream_pb.ts";
import { RETRIED_BY_HEADER } from "#api/workload/oaas/calls/durable.ts";
import { GrpcCode, REASON_ROWS } from "#api/workload/reasons.ts";
import type { CallHeaders, CallIdentity } from "#workloads/core/grid/call-metadata/index.ts";
import { MARKS_MAX, NO_DEMAND } from "#workloads/core/grid/call-metadata/index.ts";
import type { CallFault } from "#workloads/core/net/rest/index.ts";
import { ByteBudget } from "#workloads/platform/bytes/index.ts";
import type { StreamCall, WireReply } from "#workloads/platform/stream/index.ts";

import type { MemberDestination } from "../routing/resolve.ts";
import type { SiteMember } from "../routing/sites.ts";
import type { ReplyAbout } from "./call.ts";
import type { DispatcherOptions } from "./options.ts";
import { Leaders } from "./leaders.ts";
import { CallRun, type RunHost } from "./run.ts";
import { ClientSessions } from "./sessions.ts";

type Said = "ok" | keyof typeof REASON_ROWS | { readonly leads: string };

interface Sent {
  readonly address: string;
  readonly identity: CallIdentity | undefined;
}

const MEMBERS = ["a:1", "b:1", "c:1"];
const SITE_MEMBERS = new Map<string, SiteMember>(
  MEMBERS.map((address) => [address, { identity: address, distance: address === "b:1" ? 0 : 2 }]),
);

/** Runs a call against scripted replies of the members. The last reply repeats. */
function play(options: {
  readonly says: readonly Said[];
  readonly method?: Method;
  readonly headers?: Partial<CallHeaders>;
  readonly hasLeader?: boolean;
  readonly timeoutMs?: number;
  /** After the first attempt, the clock moves this far before any timer fires. */
  readonly stallsMs?: number;
  /** Members that hold the partition; all by default. */
  readonly replicas?: readonly string[];
  /** Members that are not connected. */
  readonly away?: readonly string[];
  /** The member that owns the slot after it has moved to partition 1. */
  readonly newOwner?: string;
  /** The address that resolves to any member. */
  readonly any?: string;
  /** Requests to open a session get no reply. */
  readonly isMute?: boolean;
  /** The memory budget for waiting calls. */
  readonly waitingBytesMax?: number;
  /** "b:1" is in the gateway's site, the others are in other clusters. */
  readonly hasSites?: boolean;
  /** The fault that the routing table returns after the first attempt. */
  readonly laterRoute?: CallFault;
  /** The caller. If absent, the gateway has no certificates. */
  readonly from?: "a class" | "a stranger" | "a client";
}) {
  const { says, method = Method.SET, headers, hasLeader = true, away = [] } = options;
  const sent: Sent[] = [];
  const canFailOver: (boolean | undefined)[] = [];
  const wantsHint: (boolean | undefined)[] = [];
  const retriedBy: (string | undefined)[] = [];
  const ends: (CallFault | "ok")[] = [];
  const counted: (CallFault | "ok")[] = [];
  let about: ReplyAbout | undefined;
  const destination: MemberDestination = {
    kind: "member",
    name: "p.C",
    namespace: "",
    partition: 0,
    address: "a:1",
    identity: "",
    generation: 1n,
    anyAddress: options.any ?? "",
    siteMembers: options.hasSites === true ? SITE_MEMBERS : new Map(),
    replicas: (options.replicas ?? MEMBERS).map((address, at) => {
      return { member: BigInt(at + 1), address };
    }),
    hasLeader,
    exactIds: false,
    reroute: options.newOwner === undefined ? undefined : "a:1",
    fn: undefined,
  };
  let names = 0;
  const host: RunHost = {
    guard: { clientOf: () => "" },
    // The scripted `send` replaces functions and members; no other option is used.
    options: {
      requestTimeoutMs: options.timeoutMs ?? 5_000,
      retryAttempts: 2,
      retryBackoffMs: 10,
      random: () => 0,
      callerOf: options.from && (() => undefined),
      waiting: new ByteBudget(options.waitingBytesMax ?? 1_000_000),
    } as unknown as DispatcherOptions,
    leaders: new Leaders(),
    sessions: new ClientSessions(
      (_at, _session, done) => options.isMute === true || done(undefined),
      () => `s${(names += 1)}`,
    ),
    resolve: ({ moved }) => {
      const { laterRoute: fault } = options;
      if (fault !== undefined && sent.length > 0) return { kind: "fault", fault };
      return moved === undefined
        ? destination
        : { ...destination, partition: moved, address: options.newOwner ?? "", replicas: [] };
    },
    isDisconnected: (address, identity) => {
      expect(identity).toBe(options.hasSites === true ? address : "");
      return away.includes(address);
    },
    send: (member, call: StreamCall, onReply) => {
      expect(member.identity).toBe(options.hasSites === true ? member.address : "");
      sent.push({ address: member.address, identity: call.identity });
      canFailOver.push(call.canFailOver);
      wantsHint.push(call.wantsHint);
      retriedBy.push(call.headers?.[RETRIED_BY_HEADER]);
      const said = says[Math.min(sent.length, says.length) - 1] ?? "ok";
      onReply(replyOf(said));
      return () => undefined;
    },
  };
  const said = { idempotencyKey: undefined, demand: NO_DEMAND, session: undefined };
  const run = new CallRun(
    host,
    {
      method,
      cls: "p.C",
      partition: 0,
      zeroIsNone: false,
      object: "o",
      fn: "",
      request: new Uint8Array(0),
      timeoutMs: undefined,
      ...(options.from === undefined || options.from === "a client"
        ? {}
        : { caller: { cls: "q.D", namespace: "other", isTrusted: options.from === "a class" } }),
      ...(headers === undefined
        ? {}
        : { headers: { ...said, token: undefined, respondAsync: false, ...headers } }),
    },
    {
      reply: (_response, _more, told) => {
        about = told;
        ends.push("ok");
      },
      fail: (fault) => ends.push(fault),
    },
    { answered: (fault) => counted.push(fault ?? "ok"), left: () => undefined },
  );
  run.start();
  if (options.stallsMs !== undefined) {
    jest.spyOn(performance, "now").mockReturnValue(performance.now() + options.stallsMs);
  }
  jest.advanceTimersByTime(60_000);
  return { sent, canFailOver, wantsHint, retriedBy, ends, counted, about: () => about, host };
}

function replyOf(said: Said): WireReply {
  const base = { id: 1, response: new Uint8Array(0), more: false };
  const place = { rightPartition: said === "WRONG_PARTITION" ? 1 : 0, generation: 0n };
  if (said === "ok") return { ...base, ...place, code: GrpcCode.ok, reason: "", message: "" };
  if (typeof said === "object") {
    const member = BigInt(MEMBERS.indexOf(said.leads) + 1);
    const leader = { member, address: said.leads };
    const { code } = REASON_ROWS.NOT_LEADER;
    return { ...base, ...place, code, reason: "NOT_LEADER", message: "not here", leader };
  }
  return { ...base, ...place, code: REASON_ROWS[said].code, reason: said, message: `says ${said}` };
}

function reasonOf(end: CallFault | "ok" | undefined): string {
  return end === undefined || end === "ok" ? String(end) : end.reason;
}

const session = (name: string, sequence: number) => {
  return { kind: "session", session: name, sequence, settledBelow: sequence };
};

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick"] });
});

afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

describe("a hint", () => {
  it("is followed at once, and the leader is remembered", () => {
    const { sent, ends, host } = play({ says: [{ leads: "c:1" }, "ok"] });
    expect(sent.map(({ address }) => address)).toEqual(["a:1", "c:1"]);
    expect(ends).toEqual(["ok"]);
    expect(host.leaders.get("p.C", 0)).toBe("c:1");
    const read = play({ says: [{ leads: "b:1" }, "ok"], method: Method.GET });
    expect(read.host.leaders.get("p.C", 0)).toBe("b:1");
  });

  it("is not followed endlessly in a circle", () => {
    const says = Array.from({ length: 400 }, (_, at): Said => ({
      leads: MEMBERS[(at + 1) % 3] ?? "",
    }));
    const { sent, ends } = play({ says, timeoutMs: 500 });
    expect(reasonOf(ends[0])).toBe("NO_LEADER");
    expect(sent.length).toBeLessThan(80);
  });
});

describe("with several sites", () => {
  const sites = { hasSites: true, replicas: ["b:1", "a:1", "c:1"] };
  const askedIn = (options: Omit<Parameters<typeof play>[0], keyof typeof sites>) =>
    play({ ...sites, ...options }).sent.map(({ address }) => address);

  it("has members forward a write to a leader in a site that the route lacks", () => {
    const { sent, wantsHint, ends } = play({
      ...sites,
      says: [{ leads: "new:1" }, "LINK_DOWN", "ok"],
    });
    expect(sent).toEqual(
      ["a:1", "a:1", "b:1"].map((address) => ({ address, identity: session("s1", 1) })),
    );
    expect([wantsHint, ends]).toEqual([[true, false, false], ["ok"]]);
  });

  it.each([
    ["a write goes to the leader", Method.SET, { session: [] }, "a:1"],
    ["a read goes to the leader", Method.GET, {}, "a:1"],
    ["a read with a session stays in the site", Method.GET, { session: [] }, "b:1"],
    ["a watch polls the leader", Method.AWAIT_VERSION, { session: [] }, "a:1"],
  ])("%s", (_name, method, headers, want) => {
    expect(askedIn({ says: ["ok"], method, headers })).toEqual([want]);
  });

  it("the own site is asked first when the leader's is cut off", () => {
    const says: readonly Said[] = [{ leads: "a:1" }, "NO_LEADER", { leads: "c:1" }, "ok"];
    expect(askedIn({ says, away: ["a:1"] })).toEqual(["b:1", "c:1", "b:1", "c:1"]);
  });

  it("an Mst write that another site may have done is not sent to the own one", () => {
    const { sent, ends } = play({ ...sites, says: ["LINK_LOST", "ok"], hasLeader: false });
    expect([sent.length, reasonOf(ends[0])]).toEqual([1, "OUTCOME_UNKNOWN"]);
  });
});

describe("the call observer", () => {
  it.each<[string, readonly Said[]]>([
    ["went well", ["ok"]],
    ["went well at last", ["LINK_DOWN", "ok"]],
    ["failed", ["KEY_REUSED"]],
  ])("gets the caller's answer once for a call that %s", (_how, says) => {
    const { ends, counted } = play({ says });
    expect(counted).toHaveLength(1);
    expect(counted).toEqual(ends);
  });
});

describe("a call that was certainly not executed", () => {
  it("is tried at the other members until one takes it", () => {
    const says: readonly Said[] = ["NO_LEADER", "SHARD_NOT_READY", "LINK_DOWN", "NO_LEADER", "ok"];
    const { sent, ends } = play({ says });
    expect(sent.map(({ address }) => address)).toEqual(["a:1", "b:1", "c:1", "a:1", "b:1"]);
    expect(ends).toEqual(["ok"]);
  });

  it("is retried at the same member while the slot is moving there", () => {
    const says: readonly Said[] = [...Array<Said>(5).fill("SLOT_MOVING"), "ok"];
    const { sent, ends } = play({ says, hasLeader: false });
    expect(sent.map(({ address }) => address)).toEqual(Array(6).fill("a:1"));
    expect(ends).toEqual(["ok"]);
  });

  it("fails at the deadline as not executed", () => {
    const { ends } = play({ says: ["NO_LEADER"], timeoutMs: 1_000 });
    expect(ends.map(reasonOf)).toEqual(["NO_LEADER"]);
  });

  it("is not sent again by a process that has stalled past the deadline", () => {
    const headers = { idempotencyKey: "k" };
    const { sent, ends } = play({ says: ["LINK_LOST", "ok"], headers, stallsMs: 86_400_000 });
    expect([sent.length, ends.map(reasonOf)]).toEqual([1, ["DEADLINE_EXCEEDED"]]);
  });

  it("reports the members' refusal rather than a connection failure", () => {
    const { ends } = play({ says: ["NO_LEADER", "LINK_DOWN"], timeoutMs: 1_000 });
    expect(ends).toMatchObject([{ reason: "NO_LEADER", message: "says NO_LEADER" }]);
    const lost = play({ says: ["NO_LEADER", "LINK_LOST"], method: Method.GET, timeoutMs: 1_000 });
    expect(lost.ends.map(reasonOf)).toEqual(["NO_LEADER"]);
    const { ends: silent } = play({ says: ["LINK_DOWN"], timeoutMs: 1_000 });
    expect(silent.map(reasonOf)).toEqual(["LINK_DOWN"]);
  });

  it("includes a write that gets no session because there is no leader", () => {
    const { sent, ends } = play({ says: ["ok"], isMute: true, timeoutMs: 1_000 });
    expect([sent, ends.map(reasonOf)]).toEqual([[], ["NO_LEADER"]]);
  });

  it("is tried no more often than configured where waiting does not help", () => {
    const { sent } = play({ says: ["STORE_REFUSED"], hasLeader: false });
    expect(sent.length).toBe(3);
  });

  it.each(["LINK_DOWN", "SHUTTING_DOWN", "STORE_EMPTY", "NO_GENERATION"] as const)(
    "waits for the only replica to start after %s",
    (said) => {
      const only = { hasLeader: false, replicas: ["a:1"], timeoutMs: 30_000 };
      const { sent, ends } = play({ says: [...Array<Said>(90).fill(said), "ok"], ...only });
      expect([sent.length, ends]).toEqual([91, ["ok"]]);
    },
  );

  it("does not wait once the memory budget for waiting calls is used up", () => {
    const { sent, ends } = play({ says: ["LINK_DOWN"], hasLeader: false, waitingBytesMax: 100 });
    expect([sent.length, ends.map(reasonOf)]).toEqual([3, ["LINK_DOWN"]]);
  });
});

describe("a disconnected member", () => {
  it("is not waited for while another member is connected", () => {
    const { sent } = play({ says: ["NO_LEADER", "NO_LEADER", "ok"], away: ["a:1"] });
    expect(sent.map(({ address }) => address)).toEqual(["b:1", "c:1", "b:1"]);
  });

  it("is ignored when a stale hint names it as leader", () => {
    const says = [{ leads: "a:1" }, "NO_LEADER", { leads: "c:1" }, "ok"] as const;
    const { sent, ends, host } = play({ says, away: ["a:1"] });
    expect(sent.map(({ address }) => address)).toEqual(["b:1", "c:1", "b:1", "c:1"]);
    expect([ends, host.leaders.get("p.C", 0)]).toEqual([["ok"], "c:1"]);
  });

  it("may be behind the any-member address, which is tried last, after an election", () => {
    const play_ = (timeoutMs: number) =>
      play({ says: ["NO_LEADER"], away: ["a:1"], any: "any:1", timeoutMs }).sent;
    expect(new Set(play_(2_000).map(({ address }) => address))).toEqual(new Set(["b:1", "c:1"]));
    expect(play_(4_000).map(({ address }) => address)).toContain("any:1");
  });

  it("may be behind the any-member address, tried soon if the others are no group", () => {
    const says = ["SHARD_NOT_READY"] as const;
    const { sent } = play({ says, away: ["a:1"], any: "any:1", timeoutMs: 1_000 });
    const asked = sent.map(({ address }) => address);
    expect(asked.slice(0, 5)).toEqual(["b:1", "c:1", "b:1", "c:1", "any:1"]);
  });

  it("is still tried, last, if no other member can lead in its place", () => {
    const { sent } = play({ says: ["STORE_REFUSED"], hasLeader: false, away: ["a:1"] });
    expect(sent.map(({ address }) => address)).toEqual(["b:1", "c:1", "a:1"]);
  });

  it("is tried if there is no other member", () => {
    const { sent, ends } = play({ says: ["ok"], away: MEMBERS });
    expect([sent.map(({ address }) => address), ends]).toEqual([["a:1"], ["ok"]]);
  });
});

describe("a slot that has moved", () => {
  it("is requested from its new owner, even a disconnected one, not the old owner", () => {
    const says = ["WRONG_PARTITION", "ok"] as const;
    const moved = { newOwner: "b:1", any: "a:1", away: ["b:1"], hasLeader: false };
    expect(play({ says, ...moved }).sent.map(({ address }) => address)).toEqual(["a:1", "b:1"]);
  });
});

describe("a member that is silent", () => {
  it("is abandoned for another member if the call is safe to resend", () => {
    const read = play({ says: ["ok"], method: Method.GET });
    const numbered = play({ says: ["ok"] });
    const key = { idempotencyKey: "k" };
    const keyed = play({ says: ["ok"], headers: key, hasLeader: false });
    const handedOn = play({ says: ["ok"], method: Method.GET, replicas: ["a:1"], any: "any:1" });
    for (const { canFailOver } of [read, numbered, keyed, handedOn])
      expect(canFailOver).toEqual([true]);
  });

  it("is waited for if the call has no identity or there is no other member", () => {
    const write = play({ says: ["ok"], hasLeader: false });
    const invocation = play({ says: ["ok"], method: Method.INVOKE_OBJ });
    const lonely = play({ says: ["ok"], method: Method.GET, replicas: ["a:1"], any: "a:1" });
    for (const { canFailOver } of [write, invocation, lonely]) expect(canFailOver).toEqual([false]);
  });
});

describe("a call that may have been executed", () => {
  it.each(["LINK_LOST", "OUTCOME_UNKNOWN"] as const)(
    "is sent again under the same identity after %s",
    (lost) => {
      const { sent, ends } = play({ says: [lost, "ok"] });
      expect(sent.map(({ identity }) => identity)).toEqual([session("s1", 1), session("s1", 1)]);
      expect(ends).toEqual(["ok"]);
    },
  );

  it("and has no identity is never sent again", () => {
    const { sent, ends } = play({ says: ["LINK_LOST", "ok"], hasLeader: false });
    expect([sent.length, ends.map(reasonOf)]).toEqual([1, ["OUTCOME_UNKNOWN"]]);
  });

  it("keeps its unknown outcome when the next attempt is refused", () => {
    for (const next of ["NO_LEADER", "LINK_DOWN", "OVERLOADED", "SESSION_EXPIRED"] as const) {
      const { ends } = play({ says: ["LINK_LOST", next], timeoutMs: 500 });
      expect(ends.map(reasonOf)).toEqual(["OUTCOME_UNKNOWN"]);
    }
  });

  it.each(["NO_CLASS", "NO_PARTITION", "NO_FUNCTION", "ACCESS_DENIED", "UNSUPPORTED"] as const)(
    "keeps its unknown outcome when a member then replies %s",
    (next) => {
      const call = { method: Method.INVOKE_OBJ, headers: { idempotencyKey: "k" } };
      const endsOf = (says: readonly Said[]) => play({ ...call, says }).ends.map(reasonOf);
      expect([endsOf(["LINK_LOST", next]), endsOf([next])]).toEqual([["OUTCOME_UNKNOWN"], [next]]);
    },
  );

  it.each(["NO_CLASS", "INVALID_OBJECT_ID"] as const)(
    "keeps its unknown outcome when its route then gives %s",
    (reason) => {
      const laterRoute = { code: REASON_ROWS[reason].code, reason, message: "no" };
      const call = { method: Method.INVOKE_OBJ, headers: { idempotencyKey: "k" }, laterRoute };
      const endsOf = (says: readonly Said[]) => play({ ...call, says }).ends.map(reasonOf);
      expect([endsOf(["LINK_LOST"]), endsOf(["NO_LEADER"])]).toEqual([
        ["OUTCOME_UNKNOWN"],
        [reason],
      ]);
    },
  );

  it("under a session that has expired meanwhile is not sent under another one", () => {
    const { sent, ends } = play({ says: ["LINK_LOST", "SESSION_EXPIRED", "ok"] });
    expect([sent.length, ends.map(reasonOf)]).toEqual([2, ["OUTCOME_UNKNOWN"]]);
  });

  it("takes the partition's verdict on a retry with the same identity", () => {
    const { ends } = play({ says: ["LINK_LOST", "VERSION_MISMATCH"] });
    expect(ends.map(reasonOf)).toEqual(["VERSION_MISMATCH"]);
    const headers = { idempotencyKey: "k" };
    const reused = play({ says: ["LINK_LOST", "KEY_REUSED"], headers, hasLeader: false });
    expect(reused.ends.map(reasonOf)).toEqual(["KEY_REUSED"]);
  });

  it("is simply retried if it is a read", () => {
    const { sent, ends } = play({ says: ["LINK_LOST", "ok"], method: Method.GET });
    expect(sent).toEqual([
      { address: "a:1", identity: undefined },
      { address: "b:1", identity: undefined },
    ]);
    expect(ends).toEqual(["ok"]);
  });

  it("is not sent again if it is an invocation without a key", () => {
    const { sent, ends } = play({ says: ["LINK_LOST"], method: Method.INVOKE_OBJ });
    expect([sent.length, ends.map(reasonOf)]).toEqual([1, ["OUTCOME_UNKNOWN"]]);
  });
});

describe("a session", () => {
  it("that has expired before anything was sent under it is replaced", () => {
    const { sent, ends } = play({ says: ["SESSION_EXPIRED", "ok"] });
    expect(sent.map(({ identity }) => identity)).toEqual([session("s1", 1), session("s2", 1)]);
    expect(ends).toEqual(["ok"]);
  });

  it("releases the write's sequence number when the write ends in any way", () => {
    const { host } = play({ says: ["LINK_LOST", "NO_LEADER"], timeoutMs: 300 });
    const found: unknown[] = [];
    host.sessions.acquireSequence({ cls: "p.C", partition: 0, timeoutMs: 1 }, (turn) => {
      if (!("code" in turn)) found.push(turn.identity());
    });
    expect(found).toEqual([session("s1", 2)]);
  });

  it("of a client that has written to too many partitions is refused before the write", () => {
    const marks = Array.from({ length: MARKS_MAX }, (_, partition) => {
      return { cls: "p.Other", partition, incarnation: "i", index: 1 };
    });
    const { sent, ends } = play({ says: ["ok"], headers: { session: marks } });
    expect([sent.length, ends.map(reasonOf)]).toEqual([0, ["INVALID_SESSION_TOKEN"]]);
  });
});

it.each([
  ["a class", "durable"],
  ["a stranger", undefined],
  ["a client", undefined],
  [undefined, "durable"],
] as const)("of %s, a member is told that the call is retried by %s", (from, want) => {
  const headers = { retriedBy: "durable" as const };
  const call = { says: ["ok" as const], method: Method.INVOKE_OBJ, headers };
  expect(play(from === undefined ? call : { ...call, from }).retriedBy).toEqual([want]);
});

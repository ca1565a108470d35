import { describe, expect, it } from "@jest/globals";

import { parseOdgmEnv } from "#api/workload/oaas/programs/odgm.ts";

import { fixedSpecOf, layoutOf } from "../meta/fixed-layout.ts";
import { membershipOf } from "./membership.ts";
import { parseCollections, placeCollections } from "./standalone.ts";

const RAFT = { name: "a", partition_count: 2, replica_count: 2, shard_type: "raft" };
const NODES = ["5", "7", "9"].map((id) => ({ id, address: `host-${id}:1` }));

function membership(env: Readonly<Record<string, string>>, storedOwner?: string) {
  const base = { ODGM_DATA_DIR: "d", ODGM_NODE_ID: "2", ODGM_COLLECTION: JSON.stringify([RAFT]) };
  const parsed = parseOdgmEnv({ ...base, ...env });
  if (parsed.kind !== "ok" || parsed.config.role.kind !== "standalone") throw new Error("invalid");
  const owner = storedOwner === undefined ? undefined : { collection: storedOwner, ordinal: 0 };
  return membershipOf(parsed.config.role, owner);
}

const place = (more: object) => placeCollections(JSON.stringify([{ ...RAFT, ...more }]), NODES);

describe("ODGM_MEMBERS", () => {
  it("without addresses means loopback, in the order of the ids", () => {
    expect(membership({ ODGM_MEMBERS: "10, 2" })).toMatchObject({
      nodes: [
        { id: "2", address: "127.0.0.1:18081" },
        { id: "10", address: "127.0.0.1:18082" },
      ],
      position: 0,
      linkListen: { host: "127.0.0.1", port: 18081 },
    });
  });

  it("without addresses and replicas leaves a program alone, unless its store is a member's", () => {
    const env = { ODGM_MEMBERS: "1,2", ODGM_COLLECTION: '[{"name":"a"}]' };
    expect(membership(env)).toBeUndefined();
    expect(membership(env, "*")).toBeUndefined();
    expect(membership(env, "node 2")).toMatchObject({ position: 1 });
  });

  it("on several hosts listens on all addresses, with TLS", () => {
    expect(membership({ ODGM_MEMBERS: "1=a:1,2=b:2", ODGM_TLS_DIR: "t" })).toMatchObject({
      linkListen: { host: "::", port: 2 },
      tls: { folder: "t", identity: "spiffe://odgm/member" },
    });
  });

  const refused: readonly { env: Record<string, string>; want: RegExp }[] = [
    { env: { ODGM_MEMBERS: "1=a:1,2=127.0.0.1:2" }, want: /a:1 is not a loopback.*ODGM_TLS_DIR/ },
    { env: { ODGM_MEMBERS: "1,2", ODGM_LINK_LISTEN: ":9" }, want: /set ODGM_TLS_DIR/ },
    { env: { ODGM_MEMBERS: "1,3" }, want: /ODGM_NODE_ID: must be one of 1, 3/ },
    { env: { ODGM_MEMBERS: "2" }, want: /2 replicas need as many members/ },
    { env: { ODGM_MEMBERS: "2,2" }, want: /2 is named twice/ },
    { env: { ODGM_MEMBERS: "1=a:1,2=a:1" }, want: /a:1 is named twice/ },
    { env: { ODGM_MEMBERS: "1=a:1,2" }, want: /for every member, or for none/ },
    { env: { ODGM_MEMBERS: "1=a,2=b:2" }, want: /"a" of node 1 is not HOST:PORT/ },
    { env: { ODGM_MEMBERS: "1,,2" }, want: /"" is not ID or ID=HOST:PORT/ },
  ];
  it.each(refused)("is refused: $want", ({ env, want }) => {
    expect(() => membership(env)).toThrow(want);
  });
});

describe("the collections of fixed members", () => {
  it("have a layout whose stored wording stays", () => {
    expect(layoutOf(NODES, place({}))).toEqual([
      "members 5,7,9",
      "collection a: Raft, 2 partitions, 2 replicas, placement ac58130a2cf9",
    ]);
  });

  it("follow shard_assignments, whose primary is the id of a shard", () => {
    const given = [{ replica: [5, 9], shard_ids: [1, 2], primary: 2 }, { replica: [7, 5] }];
    expect(place({ shard_assignments: given })[0]?.holders).toEqual([
      [2, 0],
      [1, 0],
    ]);
  });

  it("keep their founders when a store is replaced", () => {
    const invocations = { fn_routes: { f: { url: "http://f/path", active_group: [9] } } };
    const roster = [["a"], ["b", "b2"], ["c"]];
    const [spec] = place({ invocations }).map((one) => fixedSpecOf(one, NODES, roster));
    expect(spec).toMatchObject({
      generation: 2n,
      members: [{ ordinal: 5 }, { ordinal: 7, incarnation: "b2" }, { id: 3n, ordinal: 9 }],
      partitions: [{ founders: ["a", "b"] }, { founders: ["b", "c"] }],
      functions: [{ url: "http://f", activeGroup: [3n] }],
    });
  });

  it.each([
    { given: [{ replica: [5, 7] }], want: /one entry per partition/ },
    { given: [{ replica: [5, 6] }, {}], want: /\[0\]\.replica: 6 is not in ODGM_MEMBERS/ },
    { given: [{ replica: [5, 5] }, {}], want: /must name 2 different members/ },
    { given: [{ replica: [5, 7], primary: 5 }, {}], want: /primary: is not in shard_ids/ },
  ])("are refused: $want", ({ given, want }) => {
    expect(() => place({ shard_assignments: given })).toThrow(want);
  });

  it("are refused by a program that runs alone", () => {
    expect(() => parseCollections(JSON.stringify([RAFT]))).toThrow(/need as many members/);
  });
});

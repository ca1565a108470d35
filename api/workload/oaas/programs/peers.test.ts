import { describe, expect, it } from "@jest/globals";

import type { Peer } from "./peers.ts";
import { encodePeers, mayAdminister, mayLink, parsePeers, wayToMember } from "./peers.ts";

function peer(cluster: string, more: Partial<Peer> = {}): Peer {
  const reached = { caBundle: `CA of ${cluster}`, relay: `${cluster}.example:8444` };
  return { cluster, namespace: "system", ...reached, isHub: false, isRevoked: false, ...more };
}

const PEERS = [
  peer("edge"),
  peer("hidden", { relay: "" }),
  peer("hub", { isHub: true }),
  peer("lost", { isRevoked: true }),
];
const member = (cluster: string): string => `spiffe://${cluster}/ns/shop/odgm/cart`;
const program = (cluster: string, name: string): string => `spiffe://${cluster}/ns/system/${name}`;

describe("the peers document", () => {
  it("is the same in any order, and reads back", () => {
    expect(encodePeers(PEERS.toReversed())).toBe(encodePeers(PEERS));
    expect(parsePeers(encodePeers(PEERS))).toEqual({ kind: "ok", peers: PEERS });
  });

  const listing = (...peers: unknown[]): string => JSON.stringify({ version: 1, peers });

  it("may have fields of a later release", () => {
    const text = listing({ ...peer("a"), later: 1 });
    expect(parsePeers(text)).toEqual({ kind: "ok", peers: [peer("a")] });
  });

  it.each([
    ["{", "is not JSON"],
    ['{"version":2,"peers":[]}', "version must be 1"],
    ['{"version":1}', "peers must be a list"],
    [listing(null), "peers[0].cluster must be"],
    [listing(peer("a/ns")), "peers[0].cluster must be"],
    [listing(peer("a", { namespace: "" })), "peers[0].namespace must be"],
    [listing(peer("a", { relay: "host" })), "peers[0].relay must be HOST:PORT"],
    [listing({ ...peer("a"), isRevoked: "yes" }), "peers[0].isRevoked must be true or false"],
    [listing(peer("a"), peer("a")), "peers[1].cluster: a is listed twice"],
    [listing(peer("a", { isHub: true }), peer("b", { isHub: true })), "peers[1].isHub: only one"],
  ])("is refused as %s", (text, want) => {
    expect(parsePeers(text)).toEqual({ kind: "invalid", problem: expect.stringContaining(want) });
  });
});

describe("the way to a member", () => {
  const way = (cluster: string, address = "cart-256.peers.shop.svc:8081") =>
    wayToMember(
      { ownCluster: "own", peers: [...PEERS, peer("own")] },
      { address, identity: member(cluster) },
    );

  it("is direct in the own cluster, whatever the document says", () => {
    expect(way("own")).toEqual({ kind: "local" });
  });

  it("leads through the relay of another cluster", () => {
    expect(way("edge")).toEqual({
      kind: "relayed",
      relay: "edge.example:8444",
      serverName: "p8081.cart-256.peers.shop.svc",
      caBundle: "CA of edge",
    });
  });

  it.each([
    ["unknown", undefined, "is not a peer"],
    ["lost", undefined, "is revoked"],
    ["hidden", undefined, "has no peerAddress"],
    ["edge", "[::1]:8081", "cannot be reached through a relay"],
  ])("does not exist in %s at %s", (cluster, address, want) => {
    const problem = expect.stringContaining(want);
    expect(way(cluster, address)).toEqual({ kind: "refused", problem });
  });
});

describe("a program of another cluster", () => {
  const READING = ["GetStatus", "WatchStatus", "GetServed"];
  const METHODS = [...READING, "Propose", "Apply", "Adopt", "Format", "Resign"];

  it.each([
    [program("hub", "operator"), [...READING, "Propose", "Apply", "Adopt"]],
    [program("edge", "operator"), READING],
    [program("lost", "operator"), []],
    [program("unknown", "operator"), []],
    [program("hub", "gateway"), []],
    ["spiffe://hub/ns/shop/operator", []],
  ])("as %s may administer %j", (identity, want) => {
    expect(METHODS.filter((method) => mayAdminister(PEERS, identity, method))).toEqual(want);
  });

  it.each([
    [member("edge"), true],
    [program("edge", "gateway"), true],
    [program("edge", "operator"), false],
    ["spiffe://edge/ns/shop/odgm/other", false],
    [member("hub"), false],
    [program("hub", "gateway"), false],
    [member("lost"), false],
    [program("lost", "gateway"), false],
  ])("as %s may link to a class in edge and lost: %s", (identity, want) => {
    expect(mayLink(PEERS, identity, [member("edge"), member("lost")])).toBe(want);
  });
});

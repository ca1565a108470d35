// Tests when a peer counts as reachable, with one case per rule.
import { expect, it } from "@jest/globals";

import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import { FailureDetector } from "./failure-detector.ts";

const PEER = "peer" as MemberId;
const NOTE = { isResigned: false, disk: "room" } as const;

function detector(): FailureDetector {
  const made = new FailureDetector();
  made.setPeers(new Set([PEER]), 0);
  return made;
}

it("every member is asked at least every 250 ms, and one that is down every 500 ms", () => {
  const seen = detector();
  const asked: number[] = [];
  for (let atMs = 0; atMs <= 3_000; atMs += 50) {
    if (seen.check(atMs, 0).toPing.includes(PEER)) asked.push(atMs);
  }
  expect(asked).toEqual([0, 250, 500, 750, 1_250, 1_750, 2_250, 2_750]);
});

it("a peer that is silent for a second is down until it is heard again", () => {
  const seen = detector();
  expect(seen.check(999, 0).down).toEqual([]);
  expect(seen.check(1_000, 0).down).toEqual([PEER]);
  expect(seen.check(1_050, 0).down).toEqual([]);
  expect(seen.isDown(PEER) && !seen.canSendTo(PEER)).toBe(true);
  expect(seen.recordReceived(PEER, NOTE, 1_060)).toEqual({
    wasDown: true,
    hasStatusChanged: false,
  });
  expect(seen.isDown(PEER)).toBe(false);
});

it("silence during a stall of our own event loop does not count", () => {
  const seen = detector();
  expect(seen.check(5_000, 4_950).down).toEqual([]);
  expect(seen.check(6_000, 0).down).toEqual([PEER]);
});

it("a peer is pinged after one lost message, and is down after two in a row", () => {
  const seen = detector();
  seen.recordReceived(PEER, NOTE, 100);
  expect(seen.recordLost(PEER, 120, 130)).toBe(true);
  expect(seen.check(140, 0).down).toEqual([]);
  // This message was sent before the first loss was noticed, so its loss proves no more.
  expect(seen.recordLost(PEER, 125, 141)).toBe(false);
  expect(seen.check(150, 0).down).toEqual([]);
  expect(seen.recordLost(PEER, 131, 151)).toBe(false);
  expect(seen.check(160, 0).down).toEqual([PEER]);
});

it("the loss of a message sent before the peer was last heard is ignored", () => {
  const seen = detector();
  seen.recordReceived(PEER, NOTE, 1_000);
  expect(seen.recordLost(PEER, 999, 1_100)).toBe(false);
  seen.recordReceived(PEER, NOTE, 1_200);
  expect(seen.recordLost(PEER, 1_201, 1_300)).toBe(true);
  seen.recordReceived(PEER, NOTE, 1_310);
  expect(seen.recordLost(PEER, 1_302, 1_320)).toBe(false);
  expect(seen.check(1_330, 0).down).toEqual([]);
});

it("a member that takes nothing is sent nothing more", () => {
  const seen = detector();
  seen.recordSent(PEER, 9 << 20, 0);
  expect(seen.canSendTo(PEER)).toBe(false);
  expect(seen.unansweredBytes).toBe(9 << 20);
  seen.recordSent(PEER, -(9 << 20), 1);
  expect(seen.canSendTo(PEER)).toBe(true);
});

it("that it has resigned is news once, and an unknown member may be written to", () => {
  const seen = detector();
  expect(seen.recordReceived(PEER, { ...NOTE, isResigned: true }, 1).hasStatusChanged).toBe(true);
  expect(seen.recordReceived(PEER, { ...NOTE, isResigned: true }, 2).hasStatusChanged).toBe(false);
  expect(seen.isResigned(PEER)).toBe(true);
  expect(seen.canSendTo("stranger" as MemberId)).toBe(true);
});

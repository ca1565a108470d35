import type { MemberId } from "#workloads/core/grid/raft/index.ts";

import type { DiskRoom } from "../storage/disk-guard.ts";
import type { PeerStatus } from "./frames.ts";

/** A peer is pinged when nothing has been sent to it for this long. */
const PING_MS = 250;
/** The ping interval for a peer that is down. */
const PING_DOWN_MS = 500;
/** A peer is declared down when nothing has been received from it for this long. */
const DOWN_AFTER_MS = 1_000;
/** A tick later than this means that this process stalled; the delay is not counted as silence. */
const STALL_MS = 100;
/** Backpressure limit: no Raft messages go to a peer with this many unanswered bytes. */
const UNANSWERED_BYTES_MAX = 8 << 20;

interface Peer {
  /**
   * When the peer's last message arrived. `check` moves it forward by any stall of this process.
   */
  heardAtMs: number;
  /** When a message was last sent to the peer, or a ping was last requested by `check`. */
  sentAtMs: number;
  /**
   * When a message was first found lost since the peer was last heard. Set by `recordLost` and
   * reset by `recordReceived`.
   */
  lostAtMs: number | undefined;
  /**
   * Set by `recordLost` when a message sent after `lostAtMs` is lost too, and reset by
   * `recordReceived`. It makes the next `check` declare the peer down.
   */
  hasLostTwice: boolean;
  /** Set by `check`, which reports each such change once; reset by `recordReceived`. */
  isDown: boolean;
  /** When the peer last came back from being down. Set by `recordReceived`. */
  backAtMs: number;
  /** The status (resignation and disk space) that the peer reported in its last message. */
  status: PeerStatus;
  unansweredBytes: number;
}

/** The result of {@link FailureDetector.check}: peers that just went down, and peers to ping. */
export interface PeerChanges {
  readonly down: readonly MemberId[];
  readonly toPing: readonly MemberId[];
}

/**
 * Tracks which other members are reachable, for all groups at once. Each live peer is sent a
 * message about every 250 ms, and a peer that is silent for a second is down. After a lost message
 * the peer is pinged at once, and is down if the ping is lost too. A crashed leader is therefore
 * detected without waiting for an election timeout.
 */
export class FailureDetector {
  private readonly peers = new Map<MemberId, Peer>();

  /** Replaces the set of monitored peers. A new peer starts as reachable. */
  setPeers(members: ReadonlySet<MemberId>, nowMs: number): void {
    for (const member of this.peers.keys()) {
      if (!members.has(member)) this.peers.delete(member);
    }
    for (const member of members) {
      if (this.peers.has(member)) continue;
      this.peers.set(member, {
        heardAtMs: nowMs,
        sentAtMs: nowMs - PING_MS,
        lostAtMs: undefined,
        hasLostTwice: false,
        isDown: false,
        backAtMs: Number.NEGATIVE_INFINITY,
        status: { isResigned: false, disk: "room" },
        unansweredBytes: 0,
      });
    }
  }

  /**
   * Records a message from a peer. Returns whether the peer was down until now, and whether its
   * reported status has changed.
   */
  recordReceived(
    member: MemberId,
    status: PeerStatus,
    nowMs: number,
  ): { readonly wasDown: boolean; readonly hasStatusChanged: boolean } {
    const peer = this.peers.get(member);
    if (peer === undefined) return { wasDown: false, hasStatusChanged: false };
    const wasDown = peer.isDown;
    const hasStatusChanged =
      peer.status.isResigned !== status.isResigned || peer.status.disk !== status.disk;
    if (wasDown) peer.backAtMs = nowMs;
    peer.heardAtMs = nowMs;
    peer.lostAtMs = undefined;
    peer.hasLostTwice = false;
    peer.isDown = false;
    peer.status = status;
    return { wasDown, hasStatusChanged };
  }

  /**
   * Records that the message sent at `sentAtMs` got no reply. Returns true if the peer should be
   * pinged at once. The loss is ignored if the peer has been heard since the message was sent.
   */
  recordLost(member: MemberId, sentAtMs: number, nowMs: number): boolean {
    const peer = this.peers.get(member);
    if (peer === undefined || peer.isDown || sentAtMs < peer.heardAtMs) return false;
    if (peer.lostAtMs === undefined) {
      peer.lostAtMs = nowMs;
      return true;
    }
    if (sentAtMs >= peer.lostAtMs) peer.hasLostTwice = true;
    return false;
  }

  /** Adds to a peer's unanswered bytes: positive on sending, negative on a reply or a loss. */
  recordSent(member: MemberId, bytes: number, nowMs: number): void {
    const peer = this.peers.get(member);
    if (peer === undefined) return;
    if (bytes > 0) peer.sentAtMs = nowMs;
    peer.unansweredBytes += bytes;
  }

  /** False if the peer is down or has too many unanswered bytes. True for an unmonitored member. */
  canSendTo(member: MemberId): boolean {
    const peer = this.peers.get(member);
    return peer === undefined || (!peer.isDown && peer.unansweredBytes < UNANSWERED_BYTES_MAX);
  }

  /** The monitored peers. */
  get members(): Iterable<MemberId> {
    return this.peers.keys();
  }

  isDown(member: MemberId): boolean {
    return this.peers.get(member)?.isDown ?? true;
  }

  /** True if the peer is down, or has been down at some time since `sinceMs`. */
  wasDownSince(member: MemberId, sinceMs: number): boolean {
    const peer = this.peers.get(member);
    return peer === undefined || peer.isDown || peer.backAtMs > sinceMs;
  }

  isResigned(member: MemberId): boolean {
    return this.peers.get(member)?.status.isResigned ?? false;
  }

  isSlow(member: MemberId): boolean {
    return this.peers.get(member)?.status.isSlow === true;
  }

  diskOf(member: MemberId): DiskRoom {
    return this.peers.get(member)?.status.disk ?? "room";
  }

  /** True if any peer's disk is full. */
  get isAnyFull(): boolean {
    for (const { status } of this.peers.values()) if (status.disk !== "room") return true;
    return false;
  }

  /** Total size of the messages to all peers that still await a reply. */
  get unansweredBytes(): number {
    let bytes = 0;
    for (const peer of this.peers.values()) bytes += peer.unansweredBytes;
    return bytes;
  }

  /**
   * Finds the peers that have gone down and those that are due a ping; called on every tick.
   * `stalledMs` is how late the tick is, since no message is received while this process stalls.
   */
  check(nowMs: number, stalledMs: number): PeerChanges {
    const down: MemberId[] = [];
    const toPing: MemberId[] = [];
    for (const [member, peer] of this.peers) {
      if (stalledMs > STALL_MS) peer.heardAtMs += stalledMs;
      if (!peer.isDown && (peer.hasLostTwice || nowMs - peer.heardAtMs >= DOWN_AFTER_MS)) {
        peer.isDown = true;
        down.push(member);
      }
      const dueMs = peer.isDown ? PING_DOWN_MS : PING_MS;
      if (nowMs - peer.sentAtMs >= dueMs) {
        peer.sentAtMs = nowMs;
        toPing.push(member);
      }
    }
    return { down, toPing };
  }
}

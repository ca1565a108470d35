// The time limits of a lane's connection attempts. A connection takes three round trips (TCP, TLS,
// SETTINGS), which is 600 ms between clusters at the longest supported round trip, so those links
// wait longer.
import { isRemote, type DialTarget } from "../http2/index.ts";

/** A peer that is silent for this long is considered dead. */
export const DEAD_AFTER_MS = 7_000;

interface LaneLimits {
  /**
   * The default silence after which a second connection is dialled. It is short between clusters,
   * where a load balancer or a relay can lose a connection unannounced while the peer is well.
   */
  readonly silentMs: number;
  /**
   * How long calls wait for a connection before they fail with LINK_DOWN. The connection attempt
   * itself continues, so a later call can use it.
   */
  readonly connectWaitMs: number;
  /**
   * Timeout of the first connection attempt. The next attempt resolves the peer's name again and
   * gets twice the time, because the slow side may be this machine.
   */
  readonly reconnectMs: number;
  /**
   * A silent stream is dropped if it stays silent this long after a new connection to the peer
   * became ready. A running peer would answer on both connections, so the old one is broken.
   */
  readonly reconnectGraceMs: number;
  /** A peer counts as away once calls have waited this long for a connection to it. */
  readonly awayAfterMs: number;
}

const LOCAL: LaneLimits = {
  silentMs: DEAD_AFTER_MS,
  connectWaitMs: 1_000,
  reconnectMs: 1_500,
  reconnectGraceMs: 500,
  awayAfterMs: 250,
};

const REMOTE: LaneLimits = {
  silentMs: 1_000,
  connectWaitMs: 2_000,
  reconnectMs: 3_000,
  reconnectGraceMs: 1_000,
  awayAfterMs: 1_000,
};

/** The limits for this peer. */
export function limitsOf(target: DialTarget): LaneLimits {
  return isRemote(target) ? REMOTE : LOCAL;
}

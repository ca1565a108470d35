// The gateway's client sessions with Raft partitions. A session is opened through the partition's
// log and gives each write a sequence number, so that a write whose reply was lost can be resent
// and is still executed only once.
import { randomUUID } from "node:crypto";

import type { CallIdentity } from "#workloads/core/grid/call-metadata/index.ts";
import { GrpcCode, type CallFault } from "#workloads/core/net/rest/index.ts";

/** A partition of a class. */
export interface PartitionName {
  readonly cls: string;
  /** Empty if the namespace is unknown. */
  readonly namespace?: string;
  readonly partition: number;
}

/** A partition, and how long the caller can wait for a session of it. */
export interface SessionRequest extends PartitionName {
  readonly timeoutMs: number;
}

/** Sends OPEN_SESSION for a session of this name; calls back once. */
export type OpenSession = (
  at: SessionRequest,
  session: string,
  done: (fault: CallFault | undefined) => void,
) => void;

/** A sequence number in a session. The holder must call `end` on every outcome of the write. */
export interface SessionSequence {
  /** The write's identity. Call it for each attempt, because `settledBelow` advances. */
  identity(): CallIdentity;
  /** Releases the number, once the write has its answer or will not be retried. */
  end(): void;
  /** Retires a session that the partition no longer knows, so that no new write uses it. */
  expire(): void;
}

/** How far sequence numbers may run ahead of the oldest unanswered write. Partitions keep 1,024. */
const WINDOW = 1000;
/** Maximum number of sessions per partition. */
const SESSIONS_MAX = 16;

interface Session {
  readonly name: string;
  state: "opening" | "open" | "gone";
  next: number;
  readonly unanswered: Set<number>;
  readonly waiting: ((outcome: Session | CallFault) => void)[];
}

/** Sessions of one gateway. */
export class ClientSessions {
  readonly #open: OpenSession;
  readonly #sessions = new Map<string, Session[]>();
  readonly #newName: () => string;

  constructor(open: OpenSession, newName: () => string = () => `gw-${randomUUID()}`) {
    this.#open = open;
    this.#newName = newName;
  }

  /** Assigns a sequence number. Calls back once, synchronously if an open session has room. */
  acquireSequence(at: SessionRequest, done: (sequence: SessionSequence | CallFault) => void): void {
    this.#withSession(at, (session) => {
      if ("code" in session) done(session);
      else done(this.#nextSequenceOf(session));
    });
  }

  #withSession(at: SessionRequest, done: (session: Session | CallFault) => void): void {
    const key = `${at.partition}/${at.namespace ?? ""}/${at.cls}`;
    const sessions = (this.#sessions.get(key) ?? []).filter(({ state }) => state !== "gone");
    this.#sessions.set(key, sessions);
    const ready = sessions.find((session) => session.state === "open" && hasRoom(session));
    if (ready !== undefined) {
      done(ready);
      return;
    }
    const opening = sessions.find(({ state }) => state === "opening");
    if (opening !== undefined) {
      opening.waiting.push((outcome) => {
        if ("code" in outcome) done(outcome);
        else this.#withSession(at, done);
      });
      return;
    }
    if (sessions.length >= SESSIONS_MAX) {
      const message = `too many writes to partition ${at.partition} of ${at.cls} have no answer`;
      done({ code: GrpcCode.resourceExhausted, reason: "WINDOW_FULL", message });
      return;
    }
    this.#begin(at, sessions, done);
  }

  #begin(
    at: SessionRequest,
    sessions: Session[],
    done: (session: Session | CallFault) => void,
  ): void {
    const session: Session = {
      name: this.#newName(),
      state: "opening",
      next: 1,
      unanswered: new Set(),
      waiting: [done],
    };
    sessions.push(session);
    this.#open(at, session.name, (fault) => {
      session.state = fault === undefined ? "open" : "gone";
      const outcome = fault ?? session;
      for (const waiting of session.waiting.splice(0)) waiting(outcome);
    });
  }

  #nextSequenceOf(session: Session): SessionSequence {
    const sequence = session.next;
    session.next += 1;
    session.unanswered.add(sequence);
    return {
      identity: () => ({
        kind: "session",
        session: session.name,
        sequence,
        settledBelow: oldest(session),
      }),
      end: () => session.unanswered.delete(sequence),
      expire: () => {
        session.state = "gone";
      },
    };
  }
}

/** The lowest unanswered sequence number. The set iterates in the order of assignment. */
function oldest(session: Session): number {
  for (const sequence of session.unanswered) return sequence;
  return session.next;
}

function hasRoom(session: Session): boolean {
  return session.next - oldest(session) < WINDOW;
}

// Tests the session state machine against a minimal router that uses the same codec.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { utf8Encode } from "#api/base/index.ts";

import { BatchCutter, withLength } from "./batches.ts";
import { encodeMessage, type NetworkMessage } from "./network.ts";
import type { SessionEffect, SessionInput, SessionState } from "./session.ts";
import { startSession, stepSession } from "./session.ts";
import type { ReadTransport, TransportMessage } from "./transport.ts";
import { decodeBatch, encodeTransport } from "./transport.ts";

const cookie = utf8Encode("cookie");
const settings = {
  node: new Uint8Array(16).fill(7),
  leaseMs: 10_000,
  openingMs: 5_000,
  messageBytesMax: 1000,
};
const init: Extract<TransportMessage, { kind: "init" }> = {
  kind: "init",
  cookie,
  version: 9,
  role: "router",
  node: new Uint8Array([1]),
  sequenceBits: 32,
  batchBytesMax: 100,
  marksFragments: true,
};

/** A session under test, with the messages it has written and its other effects. */
class Bed {
  readonly said: SessionEffect[] = [];
  readonly written: ReadTransport[] = [];
  readonly #cutter = new BatchCutter();
  readonly #state: SessionState;
  nowMs = 0;

  constructor() {
    const { state, effects } = startSession(settings, 0);
    this.#state = state;
    this.#keep(effects);
  }

  /** Creates a session that has completed its handshake. */
  static open(answer: Partial<typeof init> = {}): Bed {
    const bed = new Bed();
    bed.hears({ ...init, ...answer });
    bed.hears({ kind: "open", cookie: undefined, leaseMs: 8_000, firstSequence: 5 });
    bed.written.length = 0;
    bed.said.length = 0;
    return bed;
  }

  hears(message: TransportMessage): void {
    this.step({ kind: "received", bytes: withLength(encodeTransport(message)) });
  }

  hearsFrame(...messages: readonly NetworkMessage[]): void {
    const payload = Buffer.concat(messages.map(encodeMessage));
    this.hears({ kind: "frame", isReliable: true, sequence: 5, payload });
  }

  step(input: SessionInput): void {
    this.#keep(stepSession(this.#state, input, this.nowMs));
  }

  #keep(effects: readonly SessionEffect[]): void {
    for (const effect of effects) {
      if (effect.kind !== "write") this.said.push(effect);
      else {
        const batches = this.#cutter.push(effect.bytes);
        this.written.push(...batches.flatMap((batch) => decodeBatch(batch) ?? []));
      }
    }
  }
}

const key = { scope: 0, suffix: "a/b", isSenders: true };

describe("the handshake", () => {
  it("hands the router's cookie back and is open with its consent", () => {
    const bed = new Bed();
    expect(bed.written).toMatchObject([{ kind: "init", role: "client", cookie: undefined }]);
    bed.hears(init);
    expect(bed.written[1]).toMatchObject({ kind: "open", cookie, leaseMs: 10_000 });
    expect(bed.said).toEqual([]);
    bed.hears({ kind: "open", cookie: undefined, leaseMs: 8_000, firstSequence: 5 });
    expect(bed.said).toEqual([{ kind: "open" }]);
  });

  it.each([
    { name: "another protocol", answer: { version: 8 } },
    { name: "longer numbers than were offered", answer: { sequenceBits: 64 } },
    { name: "batches without room", answer: { batchBytesMax: 3 } },
  ])("refuses $name", ({ answer }) => {
    const bed = new Bed();
    bed.hears({ ...init, ...answer });
    expect(bed.written.at(-1)).toEqual({ kind: "close", reason: 2 });
    expect(bed.said).toMatchObject([{ kind: "end" }]);
  });

  it("does not wait forever", () => {
    const bed = new Bed();
    bed.nowMs = 4_999;
    bed.step({ kind: "tick" });
    expect(bed.said).toEqual([]);
    bed.nowMs = 5_000;
    bed.step({ kind: "tick" });
    expect(bed.said).toMatchObject([{ kind: "end" }]);
  });
});

describe("an open session", () => {
  it("gives a sign of life when it has been silent for a quarter of its lease", () => {
    const bed = Bed.open();
    bed.nowMs = 2_499;
    bed.step({ kind: "tick" });
    expect(bed.written).toEqual([]);
    bed.nowMs = 2_500;
    bed.step({ kind: "tick" });
    bed.step({ kind: "tick" });
    expect(bed.written).toEqual([{ kind: "keep-alive" }]);
  });

  it("ends when the router was silent for its own lease", () => {
    const bed = Bed.open();
    bed.nowMs = 5_000;
    bed.hears({ kind: "keep-alive" });
    bed.nowMs = 12_999;
    bed.step({ kind: "tick" });
    expect(bed.said).toEqual([]);
    bed.nowMs = 13_000;
    bed.step({ kind: "tick" });
    expect(bed.said).toMatchObject([{ kind: "end" }]);
  });

  it("knows what the router's numbers stand for, until they are taken back", () => {
    const bed = Bed.open();
    const of = (suffix: string) => ({ scope: 3, suffix, isSenders: true });
    bed.hearsFrame(
      { kind: "declare", what: "key", id: 3, key },
      { kind: "delete", key: of("/c") },
      { kind: "undeclare", what: "key", id: 3 },
      { kind: "delete", key: of("/d") },
    );
    expect(bed.said).toEqual([
      { kind: "event", event: { kind: "delete", key: "a/b/c" } },
      { kind: "passed-over", why: "a key that was not declared" },
    ]);
  });

  it("writes what is larger than a batch in fragments, which come together again", () => {
    const bed = Bed.open();
    const payload = new Uint8Array(500).map((_, at) => at);
    bed.step({ kind: "send", message: { kind: "reply", id: 9, key: "a/b", payload } });
    const fragments = bed.written.filter((message) => message.kind === "fragment");
    expect(fragments.map(({ isFirst }) => isFirst)).toEqual(fragments.map((_, at) => at === 0));
    expect(fragments.map(({ hasMore }) => hasMore).indexOf(false)).toBe(fragments.length - 1);

    const put = encodeMessage({ kind: "put", key, payload });
    const other = Bed.open();
    for (let at = 0; at < put.byteLength; at += 90) {
      const part = put.subarray(at, at + 90);
      const hasMore = at + 90 < put.byteLength;
      const marks = { isFirst: at === 0, isDropped: false, hasMore };
      const sequence = 5 + at / 90;
      other.hears({ kind: "fragment", isReliable: true, sequence, ...marks, payload: part });
    }
    expect(other.said).toEqual([{ kind: "event", event: { kind: "put", key: "a/b", payload } }]);
  });

  it.each([true, false])(
    "passes over what is too large and hears what follows (marks: %s)",
    (marks) => {
      const bed = Bed.open({ marksFragments: marks });
      const send = (payload: Uint8Array, from: number): void => {
        const bytes = encodeMessage({ kind: "put", key, payload });
        for (let at = 0; at < bytes.byteLength; at += 400) {
          bed.hears({
            kind: "fragment",
            isReliable: true,
            sequence: from + at / 400,
            isFirst: marks && at === 0,
            isDropped: false,
            hasMore: at + 400 < bytes.byteLength,
            payload: bytes.subarray(at, at + 400),
          });
        }
      };
      send(new Uint8Array(3000), 10);
      send(new Uint8Array(500), 50);
      expect(bed.said.map(({ kind }) => kind)).toEqual(["passed-over", "event"]);
    },
  );

  it("forgets a message that the router gives up", () => {
    const bed = Bed.open();
    const bytes = encodeMessage({ kind: "delete", key });
    const part = { kind: "fragment", isReliable: true } as const;
    const first = { ...part, isFirst: true, isDropped: false, hasMore: true };
    bed.hears({ ...first, sequence: 5, payload: bytes });
    bed.hears({
      ...first,
      sequence: 6,
      isFirst: false,
      isDropped: true,
      payload: new Uint8Array(0),
    });
    bed.hears({ ...first, sequence: 7, hasMore: false, payload: bytes });
    expect(bed.said).toEqual([{ kind: "event", event: { kind: "delete", key: "a/b" } }]);
  });

  it("ends at bytes that make no sense, and says so to the router", () => {
    const bed = Bed.open();
    bed.step({ kind: "received", bytes: withLength(new Uint8Array([0xff, 0xff])) });
    expect(bed.written).toEqual([{ kind: "close", reason: 2 }]);
    expect(bed.said).toMatchObject([{ kind: "end" }]);
    bed.hearsFrame({ kind: "delete", key });
    expect(bed.said).toHaveLength(1);
  });

  it("never throws, whatever comes", async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 20 }), (batches) => {
        const bed = Bed.open();
        for (const batch of batches) bed.step({ kind: "received", bytes: withLength(batch) });
        expect(bed.said.filter(({ kind }) => kind === "end").length).toBeLessThanOrEqual(1);
      }),
      { numRuns: 500 },
    );
  });
});

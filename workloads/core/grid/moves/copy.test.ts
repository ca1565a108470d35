import { expect, it } from "@jest/globals";

import { compareBytes, type StoreRange } from "#workloads/core/grid/store/index.ts";

import { SlotCopy } from "./copy.ts";
import { recordKeyOf, type RecordReader } from "./machine.ts";

/** The value of a record is its slot. */
const [MOVING, STAYING] = [Uint8Array.of(1), Uint8Array.of(2)];
const [TOKEN, EVENT, CALL] = [7, 9, 16];

function newCopy(): SlotCopy {
  return new SlotCopy(
    () => 0n,
    (slot) => slot === 1,
    {
      slotOfRecord: (key, value) => (key[5] === TOKEN ? value[0] : { last: value[0] ?? 0 }),
      earlyKinds: [TOKEN],
      mirrored: { hasKind: (kind) => kind === CALL, slotOf: (_, value) => value[0] ?? 0 },
    },
  );
}

/** A shard in which every key has this value. Scans find `keys`, and count what they read. */
function readerOf(value: Uint8Array, keys: readonly Uint8Array[] = []) {
  const reader = {
    number: 0,
    scanned: 0,
    get: () => ({ value, index: 0 }),
    *scan({ start }: StoreRange) {
      for (const key of keys) {
        if (compareBytes(key, start) < 0) continue;
        reader.scanned += 1;
        yield { key, value, index: 0 };
      }
    },
  };
  return reader;
}

function keysOf(kind: number, count: number): readonly Uint8Array[] {
  return Array.from({ length: count }, (_, at) => recordKeyOf(0, kind, `${1_000_000 + at}`));
}

function drain(reader: RecordReader, step: SlotCopy["next"]): number {
  let sent = 0;
  for (let isDone = false; !isDone;) {
    const { parts, more } = step(reader);
    sent += parts.flat().length;
    isDone = !more;
  }
  return sent;
}

it("a copy tracks only the records of its slots, and fails when it has too many", () => {
  const copy = newCopy();
  const reader = readerOf(MOVING);
  copy.recordChanged(recordKeyOf(0, CALL, "stays"), STAYING, reader);
  copy.recordChanged(recordKeyOf(0, CALL, "stayed"), undefined, readerOf(STAYING));
  copy.recordChanged(recordKeyOf(0, TOKEN, "deleted"), undefined, reader);
  expect(copy.changes).toBe(0);
  for (const key of keysOf(CALL, 250_000)) copy.recordChanged(key, MOVING, reader);
  expect(copy.hasFailed).toBe(false);
  copy.recordChanged(recordKeyOf(0, CALL, "one more"), MOVING, reader);
  expect([copy.hasFailed, copy.changes]).toEqual([true, 250_000]);
  copy.queueChanges();
  expect(drain(reader, (from) => copy.next(from))).toBe(250_000);
});

it("a copy resends changes before its scan has ended", () => {
  const copy = newCopy();
  const reader = readerOf(MOVING, keysOf(TOKEN, 10_000));
  copy.next(reader);
  for (const key of keysOf(CALL, 10_000)) copy.recordChanged(key, MOVING, reader);
  expect(copy.needsRound).toBe(true);
  copy.queueChanges();
  expect(copy.next(reader).parts[0]?.[0]).toMatchObject({ key: { 1: CALL } });
  expect(copy.hasScanned).toBe(false);
});

it("after the cut-over, a copy reads neither tokens nor mirrored calls", () => {
  const copy = newCopy();
  const keys = [...keysOf(TOKEN, 500), ...keysOf(EVENT, 3), ...keysOf(CALL, 500)];
  const reader = readerOf(MOVING, keys);
  expect(drain(reader, (from) => copy.last(from))).toBe(3);
  expect(reader.scanned).toBe(5);
});

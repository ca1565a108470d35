// Keeps the dead letters of a partition's calls within their limits. A letter that is the only
// trace of a failure is never deleted to make room: further calls stay pending instead. The letters
// that clients can cause have a separate quota of the same size, and displace only each other.
import { assert } from "#api/base/index.ts";
import { ANONYMOUS } from "#api/workload/oaas/access/principal.ts";
import type { Invocation } from "#workloads/core/grid/invocations/index.ts";
import {
  DEAD_PREFIX,
  deadCallOf,
  findInvocation,
  INVOCATION_KINDS,
  isLetterRecord,
  parseLetterId,
  queuedRequestOf,
  SEND_FUNCTION,
  slotOfInvocation,
} from "#workloads/core/grid/invocations/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { parseKey } from "#workloads/core/grid/store/index.ts";

import { DEAD_LETTERS_MAX } from "../../events/dispatcher.ts";
import type { DurableCall } from "./durable-call.ts";

/** Maximum bytes of the dead letters that a partition keeps. */
export const LETTERS_BYTES_MAX = 16 * 1024 * 1024;
/** One pass reads at most this multiple of the limits. */
const READ_FACTOR = 4;

/** The result of a pass. */
export interface TrimmedLetters {
  /** The ids of the remaining letters, the newest first. */
  readonly kept: readonly string[];
  readonly hasDeleted: boolean;
  /** Bytes of each letter that was read. */
  readonly sizes: readonly number[];
}

/** The parts of a partition that managing its dead letters needs. */
type Letters = Pick<DurableCall, "shard" | "invocations">;

interface Tally {
  count: number;
  bytes: number;
}

/**
 * The counts of the dead letters that are never displaced. Each pass sets them,
 * `mustStayPending` adds to them, and `noteLetterRemoved` subtracts.
 */
const tallies = new WeakMap<Letters["shard"], Tally>();
/** Cached per letter from the last pass. Decoding 16 MiB in every pass would stall the member. */
const displaceability = new WeakMap<Letters["shard"], ReadonlyMap<string, boolean>>();

/**
 * Whether the partition has no room for another dead letter. An expired letter counts until the
 * next pass.
 */
export function areLettersFull(at: Letters): boolean {
  const { count, bytes } = tallyOf(at);
  return count >= DEAD_LETTERS_MAX || bytes >= LETTERS_BYTES_MAX;
}

/**
 * Whether a call that has failed permanently must stay pending for lack of room. Otherwise its dead
 * letter is counted. Only sends, alarms and durable calls stay, because another attempt repeats no
 * effect.
 */
export function mustStayPending(at: Letters, call: Invocation): boolean {
  if (isDisplaceable(call)) return false;
  const isRepeatable = call.fn === SEND_FUNCTION || call.durable !== undefined;
  if (isRepeatable && areLettersFull(at)) return true;
  add(tallyOf(at), call.work?.request.byteLength ?? 0);
  return false;
}

/** Frees the room of a call's letter at once, because a retried call may need it again. */
export function noteLetterRemoved(at: Letters, call: Invocation): void {
  const tally = tallies.get(at.shard);
  if (tally === undefined || isDisplaceable(call)) return;
  tally.count -= 1;
  tally.bytes -= call.work?.request.byteLength ?? 0;
}

/**
 * Deletes the oldest displaceable letters beyond the limits, and the copies of those whose slot has
 * moved away. The next pass repeats a deletion that fails.
 */
export function sweepLetters(at: Letters): TrimmedLetters {
  const letters = readLetters(at).sort((a, b) => b.diedAtMs - a.diedAtMs);
  const ledger = at.shard.slots?.ledger;
  const kept: string[] = [];
  const lasting = { count: 0, bytes: 0 };
  const displaceable = { count: 0, bytes: 0 };
  const known = displaceability.get(at.shard);
  const sorted = new Map<string, boolean>();
  displaceability.set(at.shard, sorted);
  let hasDeleted = false;
  for (const { id, slot, bytes } of letters) {
    if (ledger?.isOnItsWay(slot) === true) continue;
    const hasMoved = ledger?.markOf(slot).kind === "gone";
    sorted.set(id, known?.get(id) ?? isDisplaceableLetter(at, id));
    const tally = sorted.get(id) === true ? displaceable : lasting;
    if (!hasMoved) add(tally, bytes);
    const isBeyond = tally.count > DEAD_LETTERS_MAX || tally.bytes > LETTERS_BYTES_MAX;
    if (hasMoved || (tally === displaceable && isBeyond)) {
      deleteLetter(at, id, hasMoved);
      hasDeleted = true;
    } else kept.push(id);
  }
  tallies.set(at.shard, lasting);
  return { kept, hasDeleted, sizes: letters.map(({ bytes }) => bytes) };
}

/**
 * Whether clients can cause this dead letter at will. That holds for a queued call of an ordinary
 * function, whose failure is also its result, and for an anonymous event, whose trigger any client
 * may have stored in an object.
 */
function isDisplaceable(call: Invocation): boolean {
  const { fn, durable, origin = "client" } = call;
  if (origin === "event") return queuedRequestOf(call)?.principal === ANONYMOUS;
  return fn !== SEND_FUNCTION && durable === undefined && origin === "client";
}

function isDisplaceableLetter({ invocations }: Letters, id: string): boolean {
  const dead = deadCallOf(findInvocation(invocations.reader, id, 0));
  return dead !== undefined && isDisplaceable(dead.call);
}

function tallyOf(at: Letters): Tally {
  if (!tallies.has(at.shard)) sweepLetters(at);
  const tally = tallies.get(at.shard);
  assert(tally !== undefined, "a pass counts the letters");
  return tally;
}

function add(tally: Tally, bytes: number): void {
  tally.count += 1;
  tally.bytes += bytes;
}

function readLetters({ invocations: { reader } }: Letters) {
  const letters = [];
  let readBytes = 0;
  const keyOf = (id: string) => recordKeyOf(reader.number, INVOCATION_KINDS.first, id);
  const range = { start: keyOf(DEAD_PREFIX), end: keyOf(`${DEAD_PREFIX.trimEnd()}!`) };
  for (const { key, value } of reader.scan(range)) {
    if (!isLetterRecord(value)) continue;
    const id = parseKey(key).entryKey;
    letters.push({
      ...parseLetterId(id),
      id,
      slot: slotOfInvocation(value),
      bytes: value.byteLength,
    });
    readBytes += value.byteLength;
    if (letters.length >= READ_FACTOR * DEAD_LETTERS_MAX) break;
    if (readBytes >= READ_FACTOR * LETTERS_BYTES_MAX) break;
  }
  return letters;
}

function deleteLetter({ invocations }: Letters, id: string, hasMoved: boolean): void {
  const letter = findInvocation(invocations.reader, id, 0);
  if (letter === undefined) return;
  const { object, attempt, atMs } = letter;
  // See `deleteMovedInvocation` for `start`.
  const command = hasMoved
    ? { kind: "start" as const, id, atMs }
    : { kind: "drop" as const, id, attempt };
  invocations.run(
    { command, place: object === "" ? parseLetterId(id).name : object },
    () => undefined,
  );
}

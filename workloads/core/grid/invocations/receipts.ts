// A receipt is the result of a call that has an owner: a send or durable call that may repeat it.
// Time alone never deletes it. When it has expired, the leader asks whether the owner has ended,
// and then deletes the receipt or postpones the question.
import type { RecordReader, RecordWriter } from "#workloads/core/grid/moves/index.ts";
import { recordKeyOf } from "#workloads/core/grid/moves/index.ts";
import { ByteReader } from "#workloads/core/grid/raft/index.ts";

import { indexKey, KIND, kindRange, parseIndexKey, type ListedInvocation } from "./keys.ts";
import { deleteInvocation, findInvocation, isReceipt, putEnded } from "./records.ts";
import { timeText } from "./time-keys.ts";

/** Maximum number of receipts in one command. */
export const RECEIPTS_MAX = 256;

/** A receipt that has expired at `atMs`. */
export interface DueReceipt extends ListedInvocation {
  readonly owner: string;
  readonly slot: number;
}

/** Postpones a listed receipt until `untilMs`, or deletes it if that is absent. */
export interface ReceiptChange extends ListedInvocation {
  readonly untilMs?: number | undefined;
}

/** Lists up to `limit` expired receipts after `after`, earliest first. Reads only their index. */
export function dueReceipts(
  reader: RecordReader,
  nowMs: number,
  limit: number,
  after?: ListedInvocation,
): readonly DueReceipt[] {
  const { number } = reader;
  if (after !== undefined && after.atMs > nowMs) return [];
  const start = after
    ? indexKey(number, KIND.receipt, after.atMs, `${after.id}\0`)
    : kindRange(number, KIND.receipt).start;
  const end = recordKeyOf(number, KIND.receipt, timeText(nowMs + 1));
  const found: DueReceipt[] = [];
  for (const { key, value } of reader.scan({ start, end })) {
    if (found.length === limit) break;
    const fields = new ByteReader(value);
    const slot = fields.varint();
    found.push({ ...parseIndexKey(key), slot, owner: fields.text(fields.remaining) });
  }
  return found;
}

/** Applies the changes. A record that has been replaced since it was listed stays as it is. */
export function changeReceipts(changes: readonly ReceiptChange[], writer: RecordWriter): void {
  for (const { id, atMs, untilMs } of changes) {
    writer.set(indexKey(writer.number, KIND.receipt, atMs, id), undefined);
    const call = findInvocation(writer, id, 0);
    if (call?.expiresAtMs !== atMs || !isReceipt(call)) continue;
    if (untilMs === undefined) deleteInvocation(writer, id, call);
    else putEnded(writer, id, { ...call, expiresAtMs: untilMs });
  }
}

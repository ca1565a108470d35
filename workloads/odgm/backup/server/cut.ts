// One member's part in a cut of one collection; see docs/design/objects.md.
import { setTimeout as delay } from "node:timers/promises";

import type { CancelTimer } from "#api/base/index.ts";
import type { ExportPart, PinCutRequest } from "#api/gen/oaas-backup_pb.ts";
import { ledgerKey, SlotLedger } from "#workloads/core/grid/moves/index.ts";
import { SnapshotError, type StorePin, type StoreRange } from "#workloads/core/grid/store/index.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import { deadlineExceeded, refuse } from "../../base/errors.ts";
import { nodeTimers } from "../../base/timers.ts";
import type { Member } from "../../member/member.ts";
import type { ShardSlots } from "../../shards/slots.ts";
import type { WriteHold } from "../../storage/write-hold.ts";
import { exportedRange, exportItems, leadingShard } from "./export.ts";

/** The longest time for which a cut delays writes, whatever becomes of its Job. */
export const HOLD_MS_MAX = 750;
const DRAIN_LOOK_MS = 2;

interface Led {
  readonly partition: number;
  readonly hold: WriteHold;
  readonly slots: ShardSlots;
}

/** A partition as it was when its writes had come to rest. */
interface Rested extends Led {
  readonly mark: string;
  readonly ledger: SlotLedger;
  readonly range: StoreRange;
}

/** Its user calls `pin`, `confirm` and `export` in this order, and `release` at any time. */
export class Cut {
  readonly #member: Member;
  readonly #request: PinCutRequest;
  /** Set by `pin`, and reset by `#resume`. */
  #held: { readonly led: readonly Led[]; readonly cancel: CancelTimer } | undefined;
  /** Set by `pin`, in the order of the pin's ranges. */
  #rested: readonly Rested[] = [];
  /** Set by `pin`, and reset by `release`. */
  #pin: StorePin | undefined;
  #isConfirmed = false;
  #isReleased = false;

  constructor(member: Member, request: PinCutRequest) {
    this.#member = member;
    this.#request = request;
  }

  /** See {@link StorePin.preservedBytes}. */
  get preservedBytes(): number {
    return this.#pin?.preservedBytes ?? 0;
  }

  /** See `oaas.Backup/PinCut`. */
  async pin(): Promise<void> {
    const led = this.#led();
    if (led.some(({ hold }) => hold.isOn)) throw refuse("OVERLOADED", "another backup is pinning");
    for (const { hold } of led) hold.begin();
    this.#held = { led, cancel: nodeTimers.schedule(HOLD_MS_MAX, () => this.#resume()) };
    await this.#drain(led);
    this.#rested = led.map((one) => restedOf(one, this.#request));
    const engine = await this.#member.drainedEngine();
    this.#pin = await engine.pin(this.#rested.map(({ range }) => range));
    if (this.#isReleased) this.release();
  }

  /** See `oaas.Backup/ConfirmCut`. */
  async confirm(): Promise<void> {
    if (this.#pin === undefined) throw pinLost();
    this.#led();
    const changed = this.#rested.find(({ hold, mark }) => hold.mark() !== mark);
    if (changed !== undefined) throw this.#held === undefined ? holdExpired() : unsettled(changed);
    const confirmations = this.#rested.map(async (one) => {
      if (!(await one.hold.confirm())) throw unsettled(one);
    });
    this.#resume();
    await Promise.all(confirmations);
    this.#isConfirmed = true;
  }

  /** See `oaas.Backup/ExportCut`. */
  async *export(partition: number): AsyncGenerator<ExportPart> {
    const position = this.#request.partitions.indexOf(partition);
    const ledger = this.#rested[position]?.ledger;
    if (this.#pin === undefined || !this.#isConfirmed || ledger === undefined) throw pinLost();
    try {
      yield* exportItems(this.#pin.items(position), { ledger, isMst: false, withCalls: true });
    } catch (cause: unknown) {
      throw cause instanceof SnapshotError ? pinLost() : cause;
    }
  }

  /** Stops preserving a partition that has been copied. */
  forget(partition: number): void {
    const position = this.#request.partitions.indexOf(partition);
    if (position >= 0) this.#pin?.forget(position);
  }

  release(): void {
    this.#isReleased = true;
    this.#resume();
    this.#pin?.release();
    this.#pin = undefined;
  }

  /** Throws a refusal unless this member leads all partitions of the request. */
  #led(): readonly Led[] {
    const collection = this.#member.collection(this.#request.collection);
    if (collection.spec.partitions.length !== this.#request.partitionCount) {
      throw refuse("SLOT_MOVING", "the number of partitions has changed");
    }
    return this.#request.partitions.map((partition) => {
      const { hold, slots } = leadingShard(collection, partition);
      if (hold !== undefined && slots !== undefined) return { partition, hold, slots };
      throw refuse("UNSUPPORTED", "an Mst partition has no common instant");
    });
  }

  async #drain(led: readonly Led[]): Promise<void> {
    while (led.some(({ hold }) => hold.mark() === undefined)) {
      if (this.#held === undefined) throw holdExpired();
      await delay(DRAIN_LOOK_MS);
      this.#led();
    }
  }

  #resume(): void {
    const held = this.#held;
    this.#held = undefined;
    held?.cancel();
    for (const { hold } of held?.led ?? []) hold.end();
  }
}

/** The refusal for a cut that this process does not have. */
export function pinLost(): GrpcFailure {
  const why = "the data pod has restarted, its disk is full, or the Job was silent for too long";
  return refuse("SESSION_LOST", `the pin is gone: ${why}`);
}

/**
 * Throws unless the partition serves all slots that the Job expects there. No slot has two servers
 * at one instant, so every object is then in exactly one file.
 */
function restedOf(led: Led, { slots: spans }: PinCutRequest): Rested {
  const { partition, hold, slots } = led;
  const { reader } = slots;
  // The ledger in a Basic shard's memory already shows held commands.
  const ledger = SlotLedger.decode(reader.get(ledgerKey(reader.number))?.value);
  let isMoving = ledger.incoming.length > 0;
  for (const { first, last } of spans.filter((span) => span.partition === partition)) {
    for (let slot = first; slot <= last; slot += 1)
      isMoving ||= ledger.markOf(slot).kind === "gone";
  }
  if (isMoving) throw refuse("SLOT_MOVING", `objects of partition ${partition} are moving`);
  const mark = hold.mark();
  if (mark === undefined) throw unsettled(led);
  return { ...led, mark, ledger, range: exportedRange(reader.number, true) };
}

function holdExpired(): GrpcFailure {
  return deadlineExceeded(`the data pods did not all pin their state within ${HOLD_MS_MAX} ms`);
}

function unsettled({ partition }: Led): GrpcFailure {
  return refuse("NOT_LEADER", `partition ${partition} is changing its leader or its replicas`);
}

// The time during which one gateway writes the journal. Its loops share the lease, the state and
// the numbering of volumes through it.
import { journalVolumeNameOf, type JournalRole } from "#api/workload/s3/s3-journal.ts";
import { JOURNAL_ROOM_KEY, TOKEN } from "#workloads/core/s3/layout/entries.ts";

import type { IndexPosition } from "../index/feed.ts";
import { SegmentError } from "../segments/port.ts";
import type { RecordWriter } from "../segments/record-port.ts";
import { logged, randomHex } from "../store/context.ts";
import type { JournalContext } from "./context.ts";
import type { Lease } from "./lease.ts";
import type { Rank } from "./records.ts";
import type { WriterState } from "./state.ts";
import { type JournalVolume, listVolumes } from "./volumes.ts";

/** A volume that this gateway writes. */
export interface OpenVolume {
  readonly name: string;
  readonly rank: Rank;
  readonly keyCheck: string | undefined;
  readonly writer: RecordWriter;
}

/** The position of the index's last batch. */
export async function readHead({ index }: JournalContext): Promise<IndexPosition> {
  const changes = await index.changes(undefined);
  return changes.kind === "gap" ? changes.head : changes.through;
}

/** A value for `WriterState.chain`. */
export function newChain({ rng }: JournalContext): string {
  return randomHex(rng, 16);
}

/** The lease and the open volumes of a writer. */
export class Tenure {
  readonly context: JournalContext;
  readonly lease: Lease<WriterState>;
  readonly state: WriterState;
  /** The names of volumes from the start of `create` to the end of `close`. */
  readonly open = new Set<string>();
  readonly #journal: string;
  #serial = 0;

  constructor(context: JournalContext, lease: Lease<WriterState>, journal: string) {
    this.context = context;
    this.lease = lease;
    this.state = lease.state;
    this.#journal = journal;
  }

  /**
   * The position, in the order of the journal's volumes, of the newest volume that this writer has
   * asked for. That volume may not exist yet.
   */
  get lastRank(): Rank {
    return [this.state.term, this.#serial];
  }

  /** Renews the lease, and with it the key that keeps gateways from creating segments. */
  publish(): Promise<void> {
    return this.lease.renew(() =>
      this.state.claimedBytes === undefined || this.state.isStarved === true
        ? { set: [], remove: [JOURNAL_ROOM_KEY] }
        : { set: [{ key: JOURNAL_ROOM_KEY, value: TOKEN.encode("wanted") }], remove: [] },
    );
  }

  /**
   * Resolves only if every later writer of this history starts from the current state or a newer
   * one. The lease alone does not prove that, because a restored backup can bring it back.
   */
  async confirm(): Promise<void> {
    await this.publish();
    this.checkHistory(await readHead(this.context));
  }

  /** Ends the tenure if the index has another history. Throws LEASE_ENDED if it has ended. */
  checkHistory({ history }: IndexPosition): void {
    if (history !== this.state.position.history) this.lease.end("the index was replaced");
    this.lease.signal.throwIfAborted();
  }

  /** Continues after a gap in the change feed. */
  skipTo(head: IndexPosition): void {
    this.state.position = head;
    this.state.chain = newChain(this.context);
    this.state.brokenAt ??= this.lastRank;
    this.context.log.warn("the change feed has a gap, so the journal needs a new checkpoint");
  }

  /** The volumes of this tenure and of earlier ones. */
  async list(): Promise<JournalVolume[]> {
    const volumes = await listVolumes(this.context, this.#journal);
    return volumes.filter(({ rank: [term] }) => term <= this.state.term);
  }

  /** Creates a volume of at least this size, in one attempt. Throws SegmentError. */
  async create(role: JournalRole, bytes: number): Promise<OpenVolume> {
    const { store, segments, tuning, log } = this.context;
    this.lease.signal.throwIfAborted();
    this.#serial += 1;
    const [rank, { keyCheck }] = [this.lastRank, segments];
    const [term, serial] = rank;
    const name = journalVolumeNameOf({ store, role, journal: this.#journal, term, serial });
    const sizeBytes = Math.max(1, Math.ceil(bytes / tuning.unitBytes)) * tuning.unitBytes;
    this.open.add(name);
    try {
      return { name, rank, keyCheck, writer: await segments.createRecords(name, sizeBytes) };
    } catch (cause: unknown) {
      const message = "an unfinished volume of the journal stays for now";
      const isTaken = cause instanceof SegmentError && cause.code === "EXISTS";
      if (isTaken) this.lease.end("another writer has used this term");
      else await logged(log, message, segments.remove(name));
      this.open.delete(name);
      throw cause;
    }
  }

  /** Closes and seals a volume. The upkeep repeats a seal that fails. */
  async close({ name, writer }: OpenVolume): Promise<void> {
    const { segments, log } = this.context;
    const sealing = writer.close().then(() => segments.seal(name));
    await logged(log, "a volume of the journal cannot be sealed yet", sealing);
    this.open.delete(name);
  }
}

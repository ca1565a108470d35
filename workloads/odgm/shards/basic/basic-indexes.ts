// The indexes of a Basic shard. They are updated against the newest records, durable or not, in the
// commit of the change. Queries read only the durable ones.
import type {
  IndexListener,
  IndexPage,
  IndexScan,
  IndexWriter,
} from "#workloads/core/grid/indexes/index.ts";
import { Indexes } from "#workloads/core/grid/indexes/index.ts";
import { RecordLayer } from "#workloads/core/grid/invocations/index.ts";
import {
  changesPlaces,
  type MoveCommand,
  type RecordWriter,
} from "#workloads/core/grid/moves/index.ts";
import { isDamage, type StoreValue, type StoreWrite } from "#workloads/core/grid/store/index.ts";

import type { Committer } from "../../storage/committer.ts";
import type { DamageGuard } from "../../storage/damage-guard.ts";
import { formatWith } from "../call-format.ts";
import { scanSource } from "../indexes.ts";
import { objectReader, type ObjectSource } from "../objects.ts";
import type { ObjectPage, ShardIndexes } from "../shard.ts";
import type { BasicSlots } from "./basic-slots.ts";
import type { BasicFormat } from "./format-gate.ts";
import type { WriteGate } from "./write-gate.ts";

type Write = Omit<StoreWrite, "index">;

/** The parts of a shard that its indexes need. */
export interface BasicIndexHost {
  readonly gate: Pick<WriteGate, "isClosed">;
  readonly callFormat: BasicFormat;
  readonly committer: Pick<Committer, "whenDurable">;
  readonly slots: Pick<BasicSlots, "serialize">;
  /** The newest state of the objects, including pending writes. */
  readonly objects: IndexWriter["objects"];
  /** Adds the writes to the next commit. */
  add(writes: readonly Write[]): void;
}

/** The indexes of one partition. */
export class BasicIndexes implements ShardIndexes {
  readonly #source: ObjectSource;
  readonly #host: BasicIndexHost;
  readonly #indexes = new Indexes();
  readonly #newest: RecordLayer;

  constructor(source: ObjectSource, host: BasicIndexHost) {
    this.#source = source;
    this.#host = host;
    this.#newest = new RecordLayer(source);
    this.#indexes.load(source);
  }

  needsStep(wanted: readonly string[], hasRoom = true): boolean {
    const { callFormat, gate } = this.#host;
    return callFormat.has("indexes") && !gate.isClosed && this.#indexes.needsStep(wanted, hasRoom);
  }

  /**
   * A step finds its objects in the store. Steps and moves run one at a time, so all objects that
   * were written before an index was defined are there by then.
   */
  step(wanted: readonly string[], done: () => void, guard: Pick<DamageGuard, "run">): void {
    const { callFormat, gate, slots, objects } = this.#host;
    const change = (): void => {
      if (gate.isClosed) return;
      callFormat.use(formatWith("indexes"));
      this.#write((records) => guard.run(() => this.#indexes.step(wanted, { records, objects })));
    };
    callFormat.pass(formatWith("indexes"), () => slots.serialize(change, done), done);
  }

  scan(scan: IndexScan, page: IndexPage): ObjectPage | string {
    return scanSource(this.#source, scan, page);
  }

  listen(listener: IndexListener | undefined): void {
    this.#indexes.listener = listener;
  }

  /** A move or a restore can show or hide objects without writing them. */
  onMoveCommand(command: MoveCommand): void {
    if (changesPlaces(command)) this.#indexes.listener?.allChanged();
  }

  /** A move gives its own view of the objects, because its writes are not pending ones. */
  moved(ids: Iterable<string>, writer: RecordWriter): void {
    this.reindex(ids, objectReader(writer));
  }

  reindex(ids: Iterable<string>, objects = this.#host.objects): void {
    if (this.#indexes.isEmpty) return;
    this.#write((records) => {
      for (const id of ids) this.#indexes.reindex(id, { records, objects });
    });
  }

  /** A damaged list of positions is written again. Queries skip the positions that it has named. */
  #readable(key: Uint8Array): StoreValue | undefined {
    try {
      return this.#newest.get(key);
    } catch (cause: unknown) {
      if (isDamage(cause)) return undefined;
      throw cause;
    }
  }

  #write(change: (records: RecordWriter) => void): void {
    const newest = this.#newest;
    const written: Write[] = [];
    change({
      number: newest.number,
      get: (key) => this.#readable(key),
      scan: (range, order) => newest.scan(range, order),
      set: (key, value) => {
        newest.set(key, value);
        written.push({ key, value });
      },
    });
    if (written.length === 0) return;
    this.#host.add(written);
    this.#host.committer.whenDurable(() => {
      for (const { key } of written) newest.settled(key);
    }, true);
  }
}

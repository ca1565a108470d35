// The checkpoints of one replica, which make the cost of a resync depend on the amount of change. A
// client takes a checkpoint on all current replicas, which are then identical outside their dirty
// regions. From then on each of them can list every region that was dirty at any time since. Two
// replicas that have the same checkpoint therefore differ only in the regions that one of them
// lists.
//
// A region is added to each checkpoint's bitmap, durably, before its dirty mark is cleared. The
// file `recent/<id>` (continuity.ts) holds the last two checkpoints, since a replica can fail while
// the others take the next one. The object's own file names the newest, so that a file which was
// replaced or rolled back has no checkpoint. A checkpoint that cannot be kept is dropped, which
// only costs a comparison of the whole replica. A failed sync ends all checkpoints of the disk,
// because the disk or a repair of its file system may have changed regions that have no mark.
import { existsSync } from "node:fs";
import { open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import { CHECKPOINT_ID_BYTES_MAX, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { replaceFile, syncDirectory, toFilesError } from "#workloads/platform/files/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import type { DiskContext } from "../store/context.ts";
import { CHECKPOINT_POSITION } from "../disk/layout.ts";
import type { DirtyRegions } from "./dirty.ts";
import { decodeSealed, encodeSealed } from "./sealed.ts";

interface Checkpoint {
  readonly id: string;
  /**
   * This bitmap and the current dirty marks together cover every region that was dirty since the
   * checkpoint.
   */
  readonly changed: Uint8Array;
}

/** The replica whose checkpoints are kept. */
export interface CheckpointParts {
  readonly id: ObjectId;
  readonly objectPath: string;
  readonly marks: DirtyRegions;
  readonly disk: Pick<DiskContext, "assertWritable" | "continuity" | "failedSyncs" | "noteFailure">;
}

/** The checkpoints of one replica. Changes run one at a time, and throw FilesError. */
export class Checkpoints {
  readonly #parts: CheckpointParts;
  readonly #path: string;
  readonly #changes = new SerialQueue();
  /**
   * The checkpoints, oldest first. The list is replaced only once the file has the same content or
   * was removed.
   */
  #list: readonly Checkpoint[] = [];

  private constructor(parts: CheckpointParts) {
    this.#parts = parts;
    this.#path = join(parts.disk.continuity.folder, parts.id);
  }

  static async open(parts: CheckpointParts): Promise<Checkpoints> {
    const checkpoints = new Checkpoints(parts);
    if (existsSync(checkpoints.#path)) await checkpoints.#load();
    return checkpoints;
  }

  get isEmpty(): boolean {
    return this.#list.length === 0;
  }

  /** The ids of the checkpoints, oldest first. */
  get ids(): readonly string[] {
    return this.#list.map(({ id }) => id);
  }

  /** The bitmap of the regions that were dirty since a checkpoint; undefined if it is unknown. */
  changedSince(id: string): Uint8Array | undefined {
    const found = this.#list.find((one) => one.id === id);
    return found && this.#withMarks(found).changed;
  }

  /** Takes a checkpoint and forgets all but the one before it. The call is idempotent. */
  take(id: string): Promise<void> {
    return this.#changes.run(async () => {
      if (!this.ids.includes(id)) {
        await this.#store([...this.#list.slice(-1), { id, changed: new Uint8Array(0) }]);
      }
      if (this.ids.at(-1) === id) await this.#nameInObject(id);
    });
  }

  /** Calls `clear`, which clears these dirty marks, once every checkpoint lists their regions. */
  clean(regions: readonly number[], clear: () => Promise<void>): Promise<void> {
    return this.#changes.run(async () => {
      const isListed = ({ changed }: Checkpoint): boolean =>
        regions.every((region) => ((changed[region >> 3] ?? 0) & (1 << (region & 7))) !== 0);
      if (!this.#list.every(isListed)) await this.#store(this.#list);
      await clear();
    });
  }

  /** Forgets all checkpoints, durably. */
  async drop(): Promise<void> {
    if (existsSync(this.#path)) {
      await rm(this.#path, { force: true }).catch((cause: unknown) => {
        throw toFilesError(`remove ${this.#path}`, cause);
      });
      await syncDirectory(this.#parts.disk.continuity.folder);
    }
    this.#list = [];
  }

  #withMarks({ id, changed: before }: Checkpoint): Checkpoint {
    const changed = this.#parts.marks.bitmap();
    for (let at = 0; at < before.length; at++) changed[at] = (changed[at] ?? 0) | (before[at] ?? 0);
    return { id, changed };
  }

  /** Stores the checkpoints with all present marks, so one sync serves many calls of `clean`. */
  async #store(list: readonly Checkpoint[]): Promise<void> {
    const next = list.map((one) => this.#withMarks(one));
    const entries = next.map(({ id, changed }) => [id, Buffer.from(changed).toString("base64")]);
    const { disk } = this.#parts;
    const { failedSyncs } = disk;
    try {
      disk.assertWritable();
      await disk.continuity.establish();
      await replaceFile(this.#path, encodeSealed({ entries, failedSyncs }));
      this.#list = next;
    } catch (cause: unknown) {
      disk.noteFailure(cause);
      await this.drop();
    }
  }

  async #load(): Promise<void> {
    try {
      const { entries = [], failedSyncs } = decodeSealed(await readFile(this.#path)) ?? {};
      // The file stays, because a suspect disk may refuse to remove it. The count of failed syncs
      // never returns to its old value.
      if (failedSyncs !== undefined && failedSyncs !== this.#parts.disk.failedSyncs) return;
      const list = (entries as readonly (readonly [string, string])[]).map(([id, changed]) => ({
        id,
        changed: Buffer.from(changed, "base64"),
      }));
      const named = await this.#readNameInObject();
      this.#list = list.slice(0, list.findIndex(({ id }) => id === named) + 1);
    } catch (cause: unknown) {
      this.#parts.disk.noteFailure(toFilesError(`read ${this.#path}`, cause));
    }
    if (this.isEmpty) await this.drop();
  }

  async #readNameInObject(): Promise<string> {
    const field = Buffer.alloc(CHECKPOINT_ID_BYTES_MAX);
    const file = await open(this.#parts.objectPath, "r");
    try {
      await file.read(field, 0, field.byteLength, CHECKPOINT_POSITION);
    } finally {
      await file.close();
    }
    return field.toString("latin1").replaceAll("\0", "");
  }

  /**
   * Writes the checkpoint's id into the object's header. It does not sync, which would also write
   * all of the object's unflushed data. If a power loss drops the id, the previous checkpoint
   * applies.
   */
  async #nameInObject(id: string): Promise<void> {
    const { objectPath, disk } = this.#parts;
    const field = Buffer.alloc(CHECKPOINT_ID_BYTES_MAX);
    field.write(id, "latin1");
    try {
      const file = await open(objectPath, "r+");
      try {
        await file.write(field, 0, field.byteLength, CHECKPOINT_POSITION);
      } finally {
        await file.close();
      }
    } catch (cause: unknown) {
      disk.noteFailure(toFilesError(`write ${objectPath}`, cause));
      await this.drop();
    }
  }
}

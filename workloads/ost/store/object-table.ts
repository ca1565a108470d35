// The table of a target's objects. It creates and removes them durably, and only while no other
// operation uses their id. object.ts handles their content.
import { join } from "node:path";

import type { Logger } from "#api/base/index.ts";
import type { ListPage, ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { GroupSync, syncDirectory } from "#workloads/platform/files/index.ts";

import type { DiskContext } from "./context.ts";
import { OstError } from "../errors.ts";
import { groupKey } from "../disk/intents.ts";
import { groupCount, OBJECT_BYTES_MAX } from "../disk/layout.ts";
import { StoredObject, type Owned } from "./object.ts";
import {
  createObjectFile,
  growObjectFile,
  readObjectFiles,
  removeObjectFile,
} from "./object-files.ts";
import { SortedObjects } from "./sorted-objects.ts";
import { Checkpoints } from "../volumes/checkpoints.ts";
import { DirtyRegions, dirtyBytes } from "../volumes/dirty.ts";
import { readOwners, removeOwner, writeOwner, type Owner } from "../volumes/owner.ts";

type Entry =
  | { readonly kind: "whole"; readonly object: StoredObject }
  /**
   * The header or the owner cannot be read. The object is refused with -EIO until it is released.
   */
  | { readonly kind: "damaged"; readonly owned: boolean }
  /** The object is being created or removed. Its id is taken, but it cannot be opened. */
  | { readonly kind: "reserved" };

/** The folders of object files and of their owners, and the disk's shared context. */
export interface TableOptions {
  readonly folder: string;
  readonly marksFolder: string;
  readonly disk: DiskContext;
  readonly logger: Logger;
  /**
   * The objects with a layer that cannot be read. Without that layer, older layers would show wrong
   * data.
   */
  readonly withDamagedLayer: ReadonlySet<ObjectId>;
  /** Durably removes the layers of an object whose file is gone. */
  readonly releaseLayers: (id: ObjectId) => Promise<void>;
}

/** The objects of one disk. Created by {@link ObjectTable.load}. */
export class ObjectTable {
  readonly #options: TableOptions;
  readonly #directorySync: GroupSync;
  readonly #entries = new SortedObjects<Entry>();
  readonly #objects = new Map<number, StoredObject>();
  #nextHandle = 1;
  #usedBytes = 0;
  #comingBytes = 0;
  #ownedCount = 0;

  private constructor(options: TableOptions) {
    this.#options = options;
    this.#directorySync = new GroupSync(() => syncDirectory(options.folder));
  }

  /** Reads the index of the disk, and calls `damaged` for each object with an unreadable header. */
  static async load(
    options: TableOptions,
    damaged: (message: string) => void,
  ): Promise<ObjectTable> {
    const table = new ObjectTable(options);
    const owners = await readOwners(options.marksFolder);
    for await (const { id, sizeBytes } of readObjectFiles(options.folder, options.logger)) {
      if (sizeBytes === undefined || (owners.has(id) && owners.get(id) === undefined)) {
        table.#entries.set(id, { kind: "damaged", owned: owners.has(id) });
        damaged(`header of object ${id} is damaged`);
      } else if (options.withDamagedLayer.has(id)) {
        table.#entries.set(id, { kind: "damaged", owned: true });
        damaged(`header of a layer of object ${id} is damaged`);
      } else {
        await table.#add(id, sizeBytes, owners.get(id));
        table.#usedBytes += sizeBytes;
      }
    }
    for (const id of owners.keys()) {
      if (table.#entries.get(id) === undefined) await removeOwner(options.marksFolder, id);
    }
    return table;
  }

  /** The number of objects, including those that are being created or removed. */
  get size(): number {
    return this.#entries.size;
  }

  /** Sum of the sizes of all objects. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The part of `usedBytes` that is being allocated just now. */
  get comingBytes(): number {
    return this.#comingBytes;
  }

  /** Whether there are objects of volumes. */
  get hasOwned(): boolean {
    return this.#ownedCount > 0;
  }

  /** All objects that can be used. */
  get objects(): Iterable<StoredObject> {
    return this.#objects.values();
  }

  has(id: ObjectId): boolean {
    return this.#entries.get(id) !== undefined;
  }

  /** A page for LIST. It hides the copies of volumes, and reserved ids, which may become copies. */
  page(after: ObjectId, limit: number): ListPage {
    return this.#entries.page(after, limit, (entry) => entry.kind !== "reserved" && !isCopy(entry));
  }

  /** The object of this id, or undefined if there is none that can be used. */
  find(id: ObjectId): StoredObject | undefined {
    const entry = this.#entries.get(id);
    return entry?.kind === "whole" ? entry.object : undefined;
  }

  /**
   * Works like `find`, but throws OST_RELEASED, or OST_DAMAGED if the object exists and cannot be
   * read.
   */
  get(id: ObjectId): StoredObject {
    const entry = this.#entries.get(id);
    if (entry?.kind === "whole") return entry.object;
    if (entry?.kind === "damaged") throw new OstError("OST_DAMAGED", `object ${id} is damaged`);
    throw new OstError("OST_RELEASED", `no object ${id}`);
  }

  /** Whether the object belongs to a volume, also if it is damaged. */
  isOwned(id: ObjectId): boolean {
    return isCopy(this.#entries.get(id));
  }

  findByHandle(handle: number): StoredObject | undefined {
    return this.#objects.get(handle);
  }

  /** Returns the object with this handle. Throws OST_RELEASED if it is gone. */
  byHandle(handle: number): StoredObject {
    const object = this.#objects.get(handle);
    if (object === undefined) throw new OstError("OST_RELEASED", "the object is released");
    return object;
  }

  /**
   * Durably creates a zero-filled object. `room` throws if the disk has no space for it, and is
   * called when the object is already counted. The caller has checked that the id is free.
   */
  async create(
    object: { readonly id: ObjectId; readonly sizeBytes: number; readonly owner?: Owner },
    room: () => Promise<void>,
  ): Promise<void> {
    const { id, sizeBytes, owner } = object;
    const { folder, marksFolder } = this.#options;
    if (sizeBytes > OBJECT_BYTES_MAX) throw new OstError("OST_TOO_LARGE", "above 4 TiB");
    this.#entries.set(id, { kind: "reserved" });
    this.#usedBytes += sizeBytes;
    this.#comingBytes += sizeBytes;
    try {
      await room();
      const markBytes = dirtyBytes(groupCount(sizeBytes));
      if (owner !== undefined) await writeOwner(marksFolder, { id, owner, markBytes });
      await createObjectFile(folder, { id, sizeBytes });
      await this.#syncDirectory();
      await this.#add(id, sizeBytes, owner);
    } catch (cause: unknown) {
      this.#entries.delete(id);
      this.#usedBytes -= sizeBytes;
      await removeObjectFile(folder, id);
      if (owner !== undefined) await removeOwner(marksFolder, id);
      throw cause;
    } finally {
      this.#comingBytes -= sizeBytes;
    }
  }

  /** Durably grows an object. `room` has the same meaning as for `create`. */
  async grow(object: StoredObject, sizeBytes: number, room: () => Promise<void>): Promise<void> {
    if (sizeBytes > OBJECT_BYTES_MAX) throw new OstError("OST_TOO_LARGE", "above 4 TiB");
    const more = sizeBytes - object.sizeBytes;
    this.#usedBytes += more;
    this.#comingBytes += more;
    try {
      await room();
      await growObjectFile(this.#options.folder, { id: object.id, sizeBytes });
      object.grow(sizeBytes);
    } catch (cause: unknown) {
      this.#usedBytes -= more;
      throw cause;
    } finally {
      this.#comingBytes -= more;
    }
  }

  /** Removes an object, durably. False if there is none. */
  async remove(id: ObjectId): Promise<boolean> {
    const entry = this.#entries.get(id);
    if (entry === undefined || entry.kind === "reserved") return false;
    const object = entry.kind === "whole" ? entry.object : undefined;
    this.#entries.set(id, { kind: "reserved" });
    if (object !== undefined) {
      object.release();
      this.#objects.delete(object.handle);
      if (object.owned !== undefined) this.#ownedCount -= 1;
    }
    this.#options.disk.damage.forget(id);
    await this.#options.disk.deferredLog.forget(id);
    await object?.owned?.checkpoints.drop();
    await removeObjectFile(this.#options.folder, id);
    await this.#syncDirectory();
    await this.#options.releaseLayers(id);
    await removeOwner(this.#options.marksFolder, id);
    if (object !== undefined) this.#forgetGroups(object);
    this.#entries.delete(id);
    this.#usedBytes -= object?.sizeBytes ?? 0;
    return true;
  }

  async #add(id: ObjectId, sizeBytes: number, owner: Owner | undefined): Promise<void> {
    const { folder, disk } = this.#options;
    const handle = this.#nextHandle;
    this.#nextHandle += 1;
    const path = join(folder, id);
    const ownership = owner && (await this.#openOwned(id, sizeBytes, owner));
    const object = new StoredObject({ id, handle, sizeBytes, path }, disk, ownership);
    if (ownership !== undefined) this.#ownedCount += 1;
    this.#objects.set(handle, object);
    this.#entries.set(id, { kind: "whole", object });
  }

  async #openOwned(id: ObjectId, sizeBytes: number, owner: Owner): Promise<Owned> {
    const { folder, marksFolder, disk } = this.#options;
    const marks = await DirtyRegions.open(join(marksFolder, id), groupCount(sizeBytes));
    const checkpoints = await Checkpoints.open({ id, objectPath: join(folder, id), marks, disk });
    return { owner, marks, checkpoints };
  }

  #forgetGroups({ handle }: StoredObject): void {
    const { intents } = this.#options.disk;
    const mine = intents.idle(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    for (const group of mine.get(handle) ?? []) intents.takeBack(groupKey(handle, group));
  }

  async #syncDirectory(): Promise<void> {
    try {
      await this.#directorySync.wait();
    } catch (cause: unknown) {
      this.#options.disk.fail("sync of the objects folder", cause);
      throw cause;
    }
  }
}

function isCopy(entry: Entry | undefined): boolean {
  return entry?.kind === "whole"
    ? entry.object.owned !== undefined
    : entry?.kind === "damaged" && entry.owned;
}

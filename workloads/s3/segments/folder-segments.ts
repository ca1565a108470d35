// Segments in a local folder, for a gateway without a cluster. Each segment is a folder:
//
//   NAME/segment.json   version, id and size; written last, so a segment without it is unfinished
//   NAME/ID.chunks      the chunks; it grows with them and reserves no space
//   NAME/ID.open        exists until the segment is sealed
//
// The files are the only state, so several processes may share the folder.
import { randomUUID } from "node:crypto";
import { close, closeSync, existsSync, openSync } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { assert } from "#api/base/index.ts";
import {
  GroupSync,
  isNoSuchFile,
  openOrCreate,
  readFully,
  replaceFile,
  syncData,
  syncDirectory,
  writeFullySync,
} from "#workloads/platform/files/index.ts";
import { RawstorError } from "#workloads/rawstor/errors.ts";
import { Appender, type AppendDevice } from "#workloads/rawstor/immutable/appender.ts";
import type { ChunkCodecOptions } from "#workloads/rawstor/immutable/chunk-codec.ts";
import { ChunkCodec, isIntact } from "#workloads/rawstor/immutable/chunk-codec.ts";
import type { ReadBytes } from "#workloads/rawstor/immutable/slice-table.ts";
import { isWorthSlicing, readSlices } from "#workloads/rawstor/immutable/slice-table.ts";

import type { ChunkPlace, SegmentInfo, SegmentRef, Segments, SegmentWriter } from "./port.ts";
import { type ChunkRange, SEGMENT_NAME, SegmentError } from "./port.ts";
import { assertName, assertSize, translated, Writers } from "./writers.ts";

const VERSION = 1;
const RECORD = "segment.json";
/** The name prefix of a folder that is being removed. No segment has such a name. */
const REMOVED = ".removed-";

interface SegmentRecord {
  readonly version: number;
  readonly id: string;
  readonly sizeBytes: number;
}

/** Creates the folder if necessary, and finishes removals that a crash has interrupted. */
export async function openFolderSegments(
  folder: string,
  options: ChunkCodecOptions = {},
): Promise<Segments> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await syncDirectory(dirname(folder));
  for (const name of await readdir(folder)) {
    if (name.startsWith(REMOVED)) await rm(join(folder, name), { recursive: true, force: true });
  }
  return new FolderSegments(folder, await ChunkCodec.open(options));
}

class FolderSegments implements Segments {
  readonly #folder: string;
  readonly #codec: ChunkCodec;
  readonly #writers = new Writers();

  constructor(folder: string, codec: ChunkCodec) {
    this.#folder = folder;
    this.#codec = codec;
  }

  get keyCheck(): string | undefined {
    return this.#codec.keyCheck;
  }

  adoptKey(keyCheck: string): Promise<boolean> {
    return this.#codec.adoptKey(keyCheck);
  }

  create(name: string, sizeBytes: number): Promise<SegmentWriter> {
    const path = this.#pathOf(name);
    assertSize(sizeBytes);
    return translated("create", name, async () => {
      const isNew = (await mkdir(path, { recursive: true })) !== undefined;
      if (!isNew) throw new SegmentError("EXISTS", `segment ${name} exists`);
      const id = randomUUID();
      await writeFile(join(path, `${id}.chunks`), "", { mode: 0o600, flush: true });
      await writeFile(join(path, `${id}.open`), "");
      const record: SegmentRecord = { version: VERSION, id, sizeBytes };
      await replaceFile(join(path, RECORD), Buffer.from(JSON.stringify(record)));
      await syncDirectory(this.#folder);
      const device = openDevice(join(path, id), sizeBytes);
      return await this.#writers.add(name, id, new Appender(device, this.#codec));
    });
  }

  read(segment: SegmentRef, place: ChunkPlace): Promise<Uint8Array> {
    return this.readRange(segment, place, { start: 0, end: place.bytes });
  }

  readRange({ name, id }: SegmentRef, place: ChunkPlace, range: ChunkRange): Promise<Uint8Array> {
    assert(/^[-0-9a-f]{36}$/u.test(id), "the id of a segment is a UUID");
    const path = join(this.#pathOf(name), `${id}.chunks`);
    const read: ReadBytes = async (offset, lengthBytes) => {
      const bytes = await unlessMissing(() => readBytes(path, offset, lengthBytes));
      if (bytes === undefined) throw new SegmentError("NOT_FOUND", `there is no segment ${name}`);
      return bytes;
    };
    return translated("read", name, async () => {
      try {
        if (isWorthSlicing(place, range)) return await readSlices(this.#codec, read, place, range);
      } catch (cause: unknown) {
        // If only the table is damaged, the whole chunk still serves.
        if (!(cause instanceof RawstorError)) throw cause;
      }
      const stored = await read(place.offset, place.storedBytes);
      if (isIntact(stored, place)) {
        return (await this.#codec.decode(stored, place)).subarray(range.start, range.end);
      }
      const message = `the chunk at ${String(place.offset)} of ${path} does not match its hash`;
      throw new SegmentError("DAMAGED", message);
    });
  }

  seal(name: string): Promise<void> {
    const path = this.#pathOf(name);
    return translated("seal", name, async () => {
      const record = await readRecord(path);
      if (record === undefined) return;
      await rm(join(path, `${record.id}.open`), { force: true });
      await syncDirectory(path);
    });
  }

  remove(name: string): Promise<void> {
    const path = this.#pathOf(name);
    return translated("remove", name, async () => {
      const removed = join(this.#folder, `${REMOVED}${randomUUID()}`);
      await unlessMissing(() => rename(path, removed));
      await syncDirectory(this.#folder);
      await rm(removed, { recursive: true, force: true });
    });
  }

  list(): Promise<readonly SegmentInfo[]> {
    return translated("list", this.#folder, async () => {
      const found: SegmentInfo[] = [];
      const entries = await readdir(this.#folder, { withFileTypes: true });
      const names = entries.filter((one) => one.isDirectory()).map(({ name }) => name);
      for (const name of names.filter((one) => SEGMENT_NAME.test(one)).sort()) {
        found.push(await infoOf(name, this.#pathOf(name)));
      }
      return found;
    });
  }

  close(): Promise<void> {
    return this.#writers.close();
  }

  #pathOf(name: string): string {
    assertName(name);
    return join(this.#folder, name);
  }
}

/** `stem` is the path of the segment's two files without their endings. */
function openDevice(stem: string, sizeBytes: number): AppendDevice {
  const fd = openOrCreate(`${stem}.chunks`);
  // After a failed sync the kernel forgets the error, and a later sync would report success.
  let lastSync = Promise.resolve();
  const syncs = new GroupSync(() => (lastSync = lastSync.then(() => syncData(fd))));
  return {
    sizeBytes,
    // Always false, because the next write detects a seal.
    hasFailed: () => false,
    write: async (offset, blocks) => {
      if (!existsSync(`${stem}.open`)) throw new RawstorError("RAWSTOR_FENCED", "it is sealed");
      writeFullySync(fd, blocks, offset);
      await syncs.wait();
    },
    close: () => promisify(close)(fd),
  };
}

async function readBytes(path: string, offset: number, lengthBytes: number): Promise<Uint8Array> {
  const fd = openSync(path, "r");
  try {
    const buffer = Buffer.allocUnsafe(lengthBytes);
    return buffer.subarray(0, await readFully(fd, buffer, offset));
  } finally {
    closeSync(fd);
  }
}

async function infoOf(name: string, path: string): Promise<SegmentInfo> {
  const record = await readRecord(path);
  if (record === undefined) return { name, sizeBytes: 0, sealed: false };
  const { id, sizeBytes } = record;
  return { name, id, sizeBytes, sealed: !existsSync(join(path, `${id}.open`)) };
}

async function readRecord(path: string): Promise<SegmentRecord | undefined> {
  const text = await unlessMissing(() => readFile(join(path, RECORD), "utf8"));
  if (text === undefined) return undefined;
  const record = JSON.parse(text) as SegmentRecord;
  if (record.version === VERSION) return record;
  const message = `${path} has format ${String(record.version)} of a newer release: upgrade`;
  throw new SegmentError("UNAVAILABLE", message);
}

async function unlessMissing<T>(run: () => Promise<T>): Promise<T | undefined> {
  try {
    return await run();
  } catch (cause: unknown) {
    if (isNoSuchFile(cause)) return undefined;
    throw cause;
  }
}

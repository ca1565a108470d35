// The superblock proves that a disk is the expected one. The lock is taken before any write, and
// formatting writes the superblock last, so a disk without one was never in use.
import { randomUUID } from "node:crypto";
import { closeSync, existsSync } from "node:fs";
import { mkdir, readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";

import type { OstFormatPolicy, OstRefusal } from "#api/workload/rawstor/ost.ts";
import { errorMessage, isRecord, parseJson } from "#api/base/index.ts";
import {
  lockExclusive,
  openOrCreate,
  replaceFile,
  syncDirectory,
} from "#workloads/platform/files/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { DiskRefusedError } from "../errors.ts";
import { writeBlankIntents } from "./intents.ts";
import { FORMAT_VERSION, FORMAT_VERSION_LAYERS, FORMAT_VERSION_VOLUMES } from "./layout.ts";

/** The identity of this disk. */
export interface Superblock {
  readonly formatVersion: number;
  readonly cluster: string;
  readonly target: string;
  /** A random UUID that is chosen when the disk is formatted. */
  readonly incarnation: string;
}

/** The disk to open, its format policy and its expected identity. */
export interface DiskRequest {
  readonly dataDir: string;
  readonly format: OstFormatPolicy;
  /**
   * The ids that the superblock must have. If absent, any is accepted, and formatting draws one.
   */
  readonly cluster?: string;
  readonly target?: string;
}

/** A disk that this process holds exclusively until `release`, or until the process ends. */
export interface OpenDisk {
  readonly superblock: Superblock;
  readonly dataDir: string;
  readonly formatted: boolean;
  /**
   * Durably marks the disk as holding volumes. Programs that do not know volumes then refuse it.
   */
  admitVolumes(): Promise<void>;
  /**
   * Durably marks a disk that holds volumes as also holding layers. Programs that do not know
   * layers then refuse it.
   */
  admitLayers(): Promise<void>;
  release(): void;
}

/** The file that identifies the disk. */
export const SUPERBLOCK = "superblock";
const LOCK = "lock";
/** Name of the write-intent table, see intents.ts. */
export const INTENTS = "intents";
/** The name of the folder with the records of volumes, such as their epochs. */
export const VOLUMES = "volumes";
/**
 * The name of the folder of dirty marks, which record the regions in which copies of volumes may
 * differ.
 */
export const MARKS = "marks";
/** Name of the folder of layer files and their journal. */
export const LAYERS = "layers";
/** Name of the folder of object files. */
export const OBJECTS = "objects";
/** A running target writes these files even after its disk was emptied. Formatting removes them. */
const LEFT_OVERS = ["failed-syncs", "scrub"].flatMap((name) => [name, `${name}.tmp`]);
/** The names found on a blank file system or after an interrupted format. */
const blankNames = new Set(["lost+found", LOCK, INTENTS, `${SUPERBLOCK}.tmp`, OBJECTS]);

function refuse(reason: OstRefusal, message: string, cause?: unknown): never {
  throw new DiskRefusedError(reason, `${reason}: ${message}`, cause);
}

/**
 * Locks the disk and checks or writes its superblock. Throws {@link DiskRefusedError}; a refused
 * disk is left exactly as it was.
 */
export async function openDisk(request: DiskRequest): Promise<OpenDisk> {
  const { dataDir } = request;
  try {
    if (request.format === "IfBlank") await mkdir(dataDir, { recursive: true, mode: 0o700 });
    await refuseUnlessUsable(request);
    const fd = openOrCreate(join(dataDir, LOCK));
    if (!lockExclusive(fd)) {
      closeSync(fd);
      refuse("DiskInUse", `another process serves ${dataDir}`);
    }
    const found = await readSuperblock(dataDir);
    const superblock = found ?? (await format(request));
    checkIdentity(superblock, request);
    return new LockedDisk({ superblock, dataDir, fd, formatted: found === undefined });
  } catch (cause: unknown) {
    if (cause instanceof DiskRefusedError) throw cause;
    return refuse("DiskUnavailable", `${dataDir}: ${errorMessage(cause)}`, cause);
  }
}

class LockedDisk implements OpenDisk {
  readonly dataDir: string;
  readonly formatted: boolean;
  readonly #fd: number;
  #superblock: Superblock;
  readonly #upgrades = new SerialQueue();

  constructor(disk: {
    readonly superblock: Superblock;
    readonly dataDir: string;
    readonly fd: number;
    readonly formatted: boolean;
  }) {
    this.dataDir = disk.dataDir;
    this.formatted = disk.formatted;
    this.#fd = disk.fd;
    this.#superblock = disk.superblock;
  }

  get superblock(): Superblock {
    return this.#superblock;
  }

  async admitVolumes(): Promise<void> {
    if (this.#superblock.formatVersion >= FORMAT_VERSION_VOLUMES) return;
    await this.#upgrades.run(() => this.#upgrade(FORMAT_VERSION_VOLUMES, [VOLUMES, MARKS]));
  }

  admitLayers(): Promise<void> {
    return this.#upgrades.run(() => this.#upgrade(FORMAT_VERSION_LAYERS, [LAYERS]));
  }

  release(): void {
    closeSync(this.#fd);
  }

  async #upgrade(formatVersion: number, folders: readonly string[]): Promise<void> {
    if (this.#superblock.formatVersion >= formatVersion) return;
    for (const name of folders) {
      await mkdir(join(this.dataDir, name), { recursive: true, mode: 0o700 });
    }
    await syncDirectory(this.dataDir);
    const next = { ...this.#superblock, formatVersion };
    await replaceFile(join(this.dataDir, SUPERBLOCK), encodeSuperblock(next));
    this.#superblock = next;
  }
}

async function refuseUnlessUsable(request: DiskRequest): Promise<void> {
  const { dataDir } = request;
  if (!existsSync(dataDir)) {
    const text = `there is no folder ${dataDir}: mount the disk there, or give --format to make it`;
    refuse("DiskUnavailable", text);
  }
  const names = await readdir(dataDir);
  if (names.includes(SUPERBLOCK)) {
    const found = await readSuperblock(dataDir);
    if (found !== undefined) checkIdentity(found, request);
    return;
  }
  const foreign = names.filter((name) => !blankNames.has(name) && !LEFT_OVERS.includes(name));
  const objects = names.includes(OBJECTS) ? await readdir(join(dataDir, OBJECTS)) : [];
  if (foreign.length > 0 || objects.length > 0) {
    const what = foreign[0] ?? `${OBJECTS}/${objects[0] ?? ""}`;
    refuse("ForeignDisk", `${dataDir} has files (${what}) but no superblock; use an empty disk`);
  }
  if (request.format === "Never") {
    const who = request.target === undefined ? "" : ` of target ${request.target}`;
    refuse(
      "EmptyDisk",
      `${dataDir} is blank and --format was not given; was the disk${who} swapped?`,
    );
  }
}

function checkIdentity(found: Superblock, wanted: DiskRequest): void {
  for (const key of ["cluster", "target"] as const) {
    const want = wanted[key];
    if (want !== undefined && found[key] !== want) {
      refuse("WrongDisk", `${wanted.dataDir} is of ${key} ${found[key]}, not of ${want}`);
    }
  }
}

async function format(request: DiskRequest): Promise<Superblock> {
  const { dataDir } = request;
  const superblock: Superblock = {
    formatVersion: FORMAT_VERSION,
    cluster: request.cluster ?? "standalone",
    target: request.target ?? randomUUID(),
    incarnation: randomUUID(),
  };
  await mkdir(join(dataDir, OBJECTS), { recursive: true, mode: 0o700 });
  for (const name of LEFT_OVERS) await rm(join(dataDir, name), { force: true });
  await writeBlankIntents(join(dataDir, INTENTS));
  await syncDirectory(dataDir);
  await replaceFile(join(dataDir, SUPERBLOCK), encodeSuperblock(superblock));
  return superblock;
}

/**
 * Encodes the superblock as JSON, with its fields and the XXH3 of their JSON text in hexadecimal.
 */
export function encodeSuperblock(superblock: Superblock): Buffer {
  const document = { rawstorOst: superblock, xxh3: digest(superblock) };
  return Buffer.from(`${JSON.stringify(document, null, 2)}\n`);
}

function digest(fields: unknown): string {
  return xxh3(Buffer.from(JSON.stringify(fields)))
    .toString(16)
    .padStart(16, "0");
}

async function readSuperblock(dataDir: string): Promise<Superblock | undefined> {
  const names = await readdir(dataDir);
  if (!names.includes(SUPERBLOCK)) return undefined;
  const text = await readFile(join(dataDir, SUPERBLOCK), "utf8");
  return decodeSuperblock(text, dataDir);
}

/**
 * Throws {@link DiskRefusedError}. The version is checked first, because a newer version may use a
 * different hash.
 */
export function decodeSuperblock(text: string, dataDir: string): Superblock {
  const document = parseJson(text);
  const fields = isRecord(document) ? document["rawstorOst"] : undefined;
  if (!isRecord(document) || !isRecord(fields)) {
    return refuse("DamagedSuperblock", `${dataDir}/${SUPERBLOCK} is not readable`);
  }
  const { formatVersion, cluster, target, incarnation } = fields;
  if (typeof formatVersion === "number" && formatVersion > FORMAT_VERSION_LAYERS) {
    const ours = String(FORMAT_VERSION_LAYERS);
    refuse(
      "NewerFormat",
      `${dataDir} has format ${String(formatVersion)}, this program knows ${ours}`,
    );
  }
  if (
    digest(fields) !== document["xxh3"] ||
    typeof formatVersion !== "number" ||
    typeof cluster !== "string" ||
    typeof target !== "string" ||
    typeof incarnation !== "string"
  ) {
    return refuse("DamagedSuperblock", `${dataDir}/${SUPERBLOCK} does not match its checksum`);
  }
  return { formatVersion, cluster, target, incarnation };
}

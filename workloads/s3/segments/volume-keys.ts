// The keys of segments in volumes.
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import { RawstorError, type KeyRing } from "#workloads/rawstor/index.ts";

import type { JournalChecks, SegmentKeys } from "./key-port.ts";
import { SegmentError } from "./port.ts";
import type { RecordSegments } from "./record-port.ts";

/** A gateway with a wrong passphrase asks at every probe, and each search lists all volumes. */
const SEARCH_INTERVAL_MS = 10_000;

type Volumes = Pick<RecordSegments, "list" | "readKeyCheck">;

/** See {@link SegmentKeys}. */
export class VolumeKeys implements SegmentKeys {
  readonly ring: KeyRing;
  readonly changeId: string | undefined;
  readonly #volumes: Volumes;
  /** Set by `onMissingKey`. */
  #load: (() => Promise<void>) | undefined;
  /** The last search, which `readJournalChecks` replaces when it has expired. */
  #search: { readonly untilMs: number; readonly found: Promise<JournalChecks> } | undefined;

  constructor(ring: KeyRing, changeId: string | undefined, volumes: Volumes) {
    this.ring = ring;
    this.changeId = changeId;
    this.#volumes = volumes;
  }

  readJournalChecks(): Promise<JournalChecks> {
    const nowMs = performance.now();
    if (this.#search === undefined || nowMs >= this.#search.untilMs) {
      this.#search = { untilMs: nowMs + SEARCH_INTERVAL_MS, found: search(this.#volumes) };
    }
    return this.#search.found;
  }

  onMissingKey(load: () => Promise<void>): void {
    this.#load = load;
  }

  /** Runs a read, and repeats it once if it lacked a key. */
  async withKey<T>(read: () => Promise<T>): Promise<T> {
    try {
      return await read();
    } catch (cause: unknown) {
      const isKey = cause instanceof RawstorError && cause.code === "RAWSTOR_KEY";
      if (!isKey || this.#load === undefined) throw cause;
      await this.#load();
      return read();
    }
  }
}

async function search(volumes: Volumes): Promise<JournalChecks> {
  let failure: SegmentError | undefined;
  const note = (cause: unknown): undefined => {
    if (!(cause instanceof SegmentError)) throw cause;
    // The journal removes old volumes at any time.
    if (cause.code !== "NOT_FOUND") failure = cause;
  };
  const found = ((await volumes.list().catch(note)) ?? []).flatMap(({ name, id }) => {
    const parts = parseJournalVolumeName(name);
    if (id === undefined || parts === undefined || parts.role === "reserve") return [];
    return [{ name, id, term: parts.term, serial: parts.serial }];
  });
  const checks = new Set<string>();
  for (const volume of found.sort((a, b) => b.term - a.term || b.serial - a.serial)) {
    const check = await volumes.readKeyCheck(volume).catch(note);
    if (check !== undefined) checks.add(check);
  }
  return { checks: [...checks], failure };
}

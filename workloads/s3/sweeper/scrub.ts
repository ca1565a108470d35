// Names the objects that cannot be read. Targets check every block, and a segment's volume shows
// what no copy can serve; the scrub finds the keys that need those places. It changes no object,
// and reads neither objects nor chunks while the disks report no fault.
import type { S3DamagedObject } from "#api/rawstor/v1alpha1/index.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import {
  BUCKET,
  needsPart,
  OBJECT,
  type ObjectEntry,
  objectPrefix,
  parseObjectKey,
  parsePartKey,
  PART,
  partPrefix,
  parseVersionKey,
  PREFIX,
  VERSION,
  versionIdOf,
  versionPrefix,
} from "#workloads/core/s3/layout/entries.ts";

import { scanAll } from "../store/scan.ts";
import { mapBounded } from "./bounded.ts";
import { type Cause, ChunkCheck } from "./chunk-check.ts";
import { DamageWriter } from "./damage-list.ts";
import type { Term } from "./election.ts";
import type { SweeperContext } from "./options.ts";
import { readSweepReport } from "./records.ts";

/** The scrubs of one term. */
export class Scrubber {
  readonly #context: SweeperContext;
  readonly #term: Term;
  /** The monotonic time before which `look` does nothing. Each look sets it. */
  #nextMs = -Infinity;
  /** The faults and the sweep that the lists reflect. Undefined until a scrub was conclusive. */
  #scrubbed: string | undefined;

  constructor(context: SweeperContext, term: Term) {
    this.#context = context;
    this.#term = term;
  }

  /** Scrubs if the faults have changed or a sweep has ended, for at most half of the time. */
  async look(): Promise<void> {
    const { clock, settings } = this.#context;
    const startedMs = clock.monotonicMs();
    if (startedMs < this.#nextMs) return;
    try {
      await this.#scrubIfDue();
    } finally {
      const endedMs = clock.monotonicMs();
      this.#nextMs = endedMs + Math.max(settings.shortIntervalMs, endedMs - startedMs);
    }
  }

  async #scrubIfDue(): Promise<void> {
    const { index, segments, clock, log } = this.#context;
    const report = await readSweepReport(index);
    const listed = await segments.list();
    const faulty = listed.filter(
      ({ name, fault }) => fault !== undefined && parseJournalVolumeName(name) === undefined,
    );
    const isSound = faulty.length === 0 && (report?.missingSegments ?? 0) === 0;
    const state = isSound ? "" : JSON.stringify([faulty, report?.finishedMs]);
    if (state === this.#scrubbed) return;
    this.#scrubbed = undefined;
    const check = new ChunkCheck(segments, listed);
    const writer = new DamageWriter(index, this.#term, clock.nowMs());
    for (const { key, value } of isSound ? [] : await this.#term.all(PREFIX.bucket)) {
      const { id, versioning } = BUCKET.decode(value);
      const objects = await writer.write(id, this.#damagedIn(id, versioning !== undefined, check));
      const bucket = key.slice(PREFIX.bucket.length);
      if (objects > 0) log.warn("objects cannot be read", { bucket, objects });
    }
    await writer.finish();
    if (check.isConclusive) this.#scrubbed = state;
  }

  async *#damagedIn(
    bucketId: string,
    hasVersions: boolean,
    check: ChunkCheck,
  ): AsyncGenerator<S3DamagedObject> {
    for await (const page of this.#term.pages(objectPrefix(bucketId))) {
      const found = await mapBounded(page, async ({ key, value }) => {
        const cause = await this.#causeOf(OBJECT.decode(value), check);
        return cause === undefined ? [] : [{ key: parseObjectKey(key).key, cause }];
      });
      yield* found.flat();
    }
    for await (const page of hasVersions ? this.#term.pages(versionPrefix(bucketId)) : []) {
      const found = await mapBounded(page, async (entry) => {
        const [{ key, slot }, version] = [parseVersionKey(entry.key), VERSION.decode(entry.value)];
        const cause = version.object && (await this.#causeOf(version.object, check));
        return cause === undefined ? [] : [{ key, versionId: versionIdOf(slot, version), cause }];
      });
      yield* found.flat();
    }
  }

  async #causeOf(object: ObjectEntry, check: ChunkCheck): Promise<Cause | undefined> {
    const { content } = object;
    this.#term.check();
    if (content.kind === "chunks") return await check.causeOf(content.chunks);
    for await (const { key, value } of scanAll(this.#context.index, partPrefix(content.uploadId))) {
      this.#term.check();
      if (!needsPart(object, content.uploadId, parsePartKey(key).number)) continue;
      const cause = await check.causeOf(PART.decode(value).chunks);
      if (cause !== undefined) return cause;
    }
    return undefined;
  }
}

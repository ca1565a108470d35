// The conditions that must hold once faults and requests have ended and the sweeper has had time to
// run.
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import {
  BUCKET,
  needsPart,
  objectPrefix,
  parsePartKey,
  PREFIX,
  RESERVE_WANTED_KEY,
  SEGMENT,
  USAGE,
  usageKey,
  VERSION,
  versionPrefix,
} from "#workloads/core/s3/layout/entries.ts";
import { WRITER, WRITER_KEY } from "#workloads/s3/journal/state.ts";
import { CHUNK_ALIGNMENT_BYTES } from "#workloads/s3/segments/port.ts";
import { REPORT, REPORT_KEY } from "#workloads/s3/sweeper/records.ts";

import { chunksOf, objectOf } from "./judge.ts";
import { SEGMENT_BYTES } from "./tuning.ts";
import type { World } from "./world.ts";

/** Two checkpoints with their changes, and the reserve. */
const JOURNAL_VOLUMES_MAX = 24;

/** Lists the conditions that do not hold yet, as violations. */
export function unrest(world: World): readonly string[] {
  return [
    ...journal(world),
    ...garbage(world),
    ...expired(world),
    ...usage(world),
    ...segments(world),
  ];
}

function* journal({ index, disks }: World): Generator<string> {
  const value = index.getNow(WRITER_KEY);
  if (value === undefined) return yield "journal: the index is not recovered, or has no writer";
  const { position, problem, brokenAt, claimedBytes } = WRITER.decode(value).state;
  const trouble = problem ?? brokenAt ?? claimedBytes;
  if (trouble !== undefined || position.history !== index.head.history) {
    yield `journal: ${Buffer.from(value).toString()}`;
  }
  const names = [...disks.volumes.keys()].filter(isOfJournal);
  if (names.length > JOURNAL_VOLUMES_MAX) yield `journal: ${names.join()} stay`;
}

function isOfJournal(name: string): boolean {
  return parseJournalVolumeName(name) !== undefined;
}

function* garbage({ index, gateways }: World): Generator<string> {
  const buckets = index.entries(PREFIX.liveBucket).map(({ key }) => key.slice(2));
  const ids = gateways.map(({ store }) => store.placements.gatewayId);
  const objects = index.entries().flatMap(({ key, value }) => objectOf(key, value) ?? []);
  for (const { key } of index.entries()) {
    const [prefix, owner = ""] = [key.slice(0, 2), key.split("/")[1]];
    let isNeeded = prefix !== PREFIX.upload && prefix !== PREFIX.uploadToken;
    const ofBuckets: string[] = [PREFIX.object, PREFIX.version, PREFIX.stack, PREFIX.usage];
    if (ofBuckets.includes(prefix)) isNeeded = buckets.includes(owner);
    if (prefix === PREFIX.partOwner)
      isNeeded = objects.some(
        ({ content }) => content.kind === "parts" && content.uploadId === owner,
      );
    if (prefix === PREFIX.gateway || prefix === PREFIX.receipt) isNeeded = ids.includes(owner);
    if (prefix === PREFIX.part) {
      const { uploadId, number } = parsePartKey(key);
      isNeeded = objects.some((object) => needsPart(object, uploadId, number));
    }
    if (!isNeeded || key === RESERVE_WANTED_KEY) yield `garbage: ${key} stays`;
  }
}

function* expired({ index }: World): Generator<string> {
  for (const { value } of index.entries(PREFIX.bucket)) {
    const { id, settings } = BUCKET.decode(value);
    if (settings.noncurrentExpiryDays === undefined) continue;
    for (const entry of index.entries(versionPrefix(id))) {
      const { object, replacedMs } = VERSION.decode(entry.value);
      if (object === undefined || replacedMs !== undefined) yield `garbage: ${entry.key} stays`;
    }
  }
}

function* usage({ index }: World): Generator<string> {
  for (const { key } of index.entries(PREFIX.liveBucket)) {
    const id = key.slice(PREFIX.liveBucket.length);
    const [objects, versions] = [index.entries(objectPrefix(id)), index.entries(versionPrefix(id))];
    const sizes = [...objects, ...versions].map(
      (one) => objectOf(one.key, one.value)?.sizeBytes ?? 0,
    );
    const bytes = sizes.reduce((sum, one) => sum + one, 0);
    const summaries = objects.filter((one) => objectOf(one.key, one.value) === undefined);
    const value = index.getNow(usageKey(id));
    const told = value === undefined ? undefined : USAGE.decode(value);
    const isNoncurrentExact =
      (told?.noncurrent?.objects ?? 0) === versions.length - summaries.length;
    if (
      !isNoncurrentExact ||
      told?.objects !== objects.length ||
      told.bytes !== bytes ||
      told.uploadBytes !== 0
    ) {
      yield `usage: ${JSON.stringify(told)} for ${objects.length} objects of ${bytes} bytes`;
    }
  }
}

function* segments({ index, disks, gateways }: World): Generator<string> {
  const chunks = index.entries().flatMap(({ key, value }) => chunksOf(key, value));
  const ids = gateways.map(({ store }) => store.placements.gatewayId);
  const unknown = new Set([...disks.volumes.keys()].filter((name) => !isOfJournal(name)));
  let [sealedBytes, liveBytes] = [0, 0];
  for (const { key, value } of index.entries(PREFIX.segment)) {
    const name = key.slice(PREFIX.segment.length);
    const { state, gateway, sizeBytes } = SEGMENT.decode(value);
    unknown.delete(name);
    if (state === "open" || state === "creating") {
      if (!ids.includes(gateway)) yield `sealing: ${name} stays open without a gateway`;
      continue;
    }
    if (disks.volumes.get(name)?.sealed === false) yield `sealing: ${name} keeps its lease`;
    const live = chunks.filter(({ segment }) => segment.name === name).length;
    if (live === 0) yield `space: ${name} has no references and stays`;
    sealedBytes += sizeBytes;
    liveBytes += live * CHUNK_ALIGNMENT_BYTES;
  }
  for (const name of unknown) {
    if (disks.volumes.get(name)?.sealed === false) yield `sealing: unknown ${name} keeps its lease`;
  }
  if (3 * sealedBytes > 4 * liveBytes + 3 * SEGMENT_BYTES) {
    yield `space: sealed segments occupy ${sealedBytes} bytes for ${liveBytes} live ones`;
  }
  const value = index.getNow(REPORT_KEY);
  const report = value === undefined ? undefined : REPORT.decode(value);
  if (report?.unknownNames.join() !== [...unknown].sort().join() || report.missingSegments > 0) {
    yield `report: ${JSON.stringify(report)}, but unknown are ${[...unknown].join()}`;
  }
}

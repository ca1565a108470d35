// Heals and drains retained volumes, deleted ones that stay for their snapshots, and those whose
// RawstorVolume went without its finalizer. No controller reconciles their maps.
import { errorMessage } from "#api/base/index.ts";
import type { MapVolume } from "#api/rawstor/v1alpha1/index.ts";
import { stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { isReleasing } from "#api/workload/rawstor/volume/volume-release.ts";
import { MAP, placesOf, TARGET, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { planCopies } from "#controllers/rawstor-volume/plan/copies.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import { sleep, type Manager, type Reader } from "#controllers/runtime/index.ts";

import { isWatched, type SweepParts } from "./sweeper.ts";

/** The interval between checks of the retained volumes. A check reads only caches. */
const LOOK_MS = 10_000;

/** The settings and dependencies of {@link keepRetainedVolumes}. */
export interface RetainedParts extends SweepParts {
  readonly replaceAfterMs: number;
  readonly port: VolumePort;
}

/** Maintains retained volumes while this replica leads. A problem is logged once and retried. */
export function keepRetainedVolumes(manager: Manager, parts: RetainedParts): void {
  const view = manager.view([{ kind: MAP }, { kind: TARGET }, { kind: VOLUME }]);
  manager.addRunnable({
    name: "retained-volumes",
    leaderOnly: true,
    run: async (signal) => {
      // Wait for all caches: with maps but no targets, every copy would count as lost.
      let isSynced = false;
      void view.whenSynced().then(() => (isSynced = true));
      let logged = new Map<string, string>();
      while (!signal.aborted) {
        const problems = isSynced ? await keepAll(view.reader, parts, signal) : logged;
        for (const [volume, problem] of problems) {
          if (logged.get(volume) === problem || signal.aborted) continue;
          parts.log.warn("copies of a retained volume cannot be placed", { volume, problem });
        }
        logged = problems;
        await sleep(parts.timers, LOOK_MS, signal);
      }
    },
  });
}

/** Plans and changes the copies of every retained volume. Returns the problems by volume id. */
async function keepAll(
  reader: Reader,
  parts: RetainedParts,
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const { replaceAfterMs, port, clock } = parts;
  const problems = new Map<string, string>();
  const timing = { now: new Date(clock.nowMs()), replaceAfterMs };
  const isGone = ({ namespace, name, uid }: MapVolume): boolean =>
    isWatched(parts, namespace) && reader.get(VOLUME, { namespace, name })?.metadata.uid !== uid;
  const retained = reader
    .list(MAP)
    .filter(
      (map) => !isReleasing(map) && (map.spec.volume === undefined || isGone(map.spec.volume)),
    );
  let places = placesOf(reader);
  for (const { metadata, spec, status } of retained) {
    const id = metadata.name;
    const avoid = stripeIdsOf(id, spec)
      .flatMap((name) => reader.get(MAP, { namespace: "", name })?.spec.copies ?? [])
      .map(({ target }) => target);
    const copies = {
      id,
      spec,
      selector: spec.selector,
      work: status?.work,
      snapshots: status?.snapshots,
      avoid,
    };
    const { changes, shortage } = planCopies(copies, places, timing);
    if (shortage !== undefined) problems.set(id, shortage);
    try {
      for (const change of changes) await port.change({ kind: "change-map", id, change }, signal);
    } catch (cause: unknown) {
      problems.set(id, errorMessage(cause));
    }
    // The next volume must not choose the space that this one has just taken.
    if (changes.length > 0) places = placesOf(reader);
  }
  return problems;
}

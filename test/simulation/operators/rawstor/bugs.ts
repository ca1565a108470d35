// Rules that lose data or hold up a commit, each with the invariant that must catch it.
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import type { Observed as ObservedTarget } from "#controllers/ost-target/plan/plan.ts";
import type { Observed } from "#controllers/rawstor-volume/plan/plan.ts";
import type { AnyController } from "#controllers/runtime/index.ts";
import type { Sabotage } from "#controllers/runtime/testing/index.ts";
import type { ObservedBucket } from "#controllers/s3/plan/bucket.ts";

import { broken, type Bug } from "../bugs.ts";

type Spec = AnyController["spec"];

/** Makes a controller observe something else than there is. */
function observing<O>(name: string, change: (observed: O) => O): Sabotage {
  return broken(name, (spec) => ({
    async observe(key, reader, port) {
      const observed = (await spec.observe(key, reader, port)) as O | undefined;
      return observed && change(observed);
    },
  }));
}

/** Makes a controller report something else than it has computed. */
function reporting<O>(
  name: string,
  change: (draft: ReturnType<Spec["computeStatus"]>, observed: O) => typeof draft,
): Sabotage {
  return broken(name, (spec) => ({
    computeStatus: (observed, plan, outcome, now) =>
      change(spec.computeStatus(observed, plan, outcome, now), observed as O),
  }));
}

const DELETED_TARGET_IS_DOWN = reporting<ObservedTarget>("ost-target", (draft, { target }) => {
  if (target.metadata.deletionTimestamp === undefined) return draft;
  return { ...draft, conditions: draft.conditions.filter(({ type }) => type !== "DiskHealthy") };
});

function both(first: Sabotage, second: Sabotage): Sabotage {
  return { controllers: (all) => second.controllers?.(first.controllers?.(all) ?? all) ?? all };
}

/** The deliberate bugs of the world in which users keep their storage in Git. */
export const RAWSTOR_BUGS: readonly Omit<Bug, "script">[] = [
  {
    name: "erases the map of a hand-written PersistentVolume",
    caughtBy: "volume-erasure",
    sabotage: {
      ...observing<Observed>("rawstor-volume", ({ neededBy: _, ...observed }) => observed),
      request: (request) =>
        request.path.endsWith("/persistentvolumes") && request.method === "GET"
          ? { ...request, query: { ...request.query, labelSelector: "rawstor.io/target" } }
          : request,
    },
  },
  {
    name: "erases a bucket that is back",
    caughtBy: "bucket-erasure",
    sabotage: both(
      observing<ObservedBucket>("s3-bucket", (observed) => ({ ...observed, deletions: [] })),
      broken("s3-store", (spec) => ({
        observe(key, reader, port) {
          const get = (...[kind, at]: Parameters<typeof reader.get>) =>
            kind.kind === "S3Bucket" ? undefined : reader.get(kind, at);
          const blind = Object.create(reader, { get: { value: get } }) as typeof reader;
          return spec.observe(key, blind, port);
        },
        async act(calls, port, signal) {
          const sure = calls.filter((call) => !JSON.stringify(call).includes("confirm-deletion"));
          await spec.act?.(sure, port, signal);
        },
      })),
    ),
  },
  {
    name: "gives a volume that is added again a blank map",
    caughtBy: "added-again",
    sabotage: observing<Observed>("rawstor-volume", (observed) => ({ ...observed, namesakes: [] })),
  },
  {
    name: "takes a deleted target for one that is down",
    caughtBy: "liveness",
    saying: "is still being deleted",
    sabotage: DELETED_TARGET_IS_DOWN,
  },
  {
    name: "calls a volume Lost whose target is silent",
    caughtBy: "never-lost",
    sabotage: both(
      DELETED_TARGET_IS_DOWN,
      observing<Observed>("rawstor-volume", (observed) => ({
        ...observed,
        places: observed.places.map((one) => ({
          ...one,
          lacksItsDisk: one.downSinceMs !== undefined,
        })),
      })),
    ),
  },
  {
    name: "fixes the spec of a volume before it has a map",
    caughtBy: "liveness",
    saying: "RawstorVolume",
    sabotage: reporting<{ readonly volume: RawstorVolume }>(
      "rawstor-volume",
      (draft, { volume }) => ({
        ...draft,
        fields: { volumeId: volume.metadata.uid, ...draft.fields },
      }),
    ),
  },
  {
    name: "fixes the spec of a target before it has a disk",
    caughtBy: "liveness",
    saying: "OstTarget",
    sabotage: reporting<ObservedTarget>("ost-target", (draft) => ({
      ...draft,
      fields: { incarnation: "none", ...draft.fields },
    })),
  },
];

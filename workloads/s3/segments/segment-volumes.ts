// The RawstorVolumes that hold the segments of one store, in the Kubernetes API. They retain their
// data and have no owner, so only `remove` destroys a segment. Deleting a namespace or a store does
// not.
import { setTimeout as delay } from "node:timers/promises";

import { backoffMs } from "#api/base/index.ts";
import { conditions, LABELS, REASONS } from "#api/meta/index.ts";
import type { OstTarget, RawstorVolume, StoragePolicy } from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { parseJournalVolumeName } from "#api/workload/s3/s3-journal.ts";
import type { SegmentRoom } from "#workloads/core/s3/layout/entries.ts";
import { KubeError, type KubeClient } from "#workloads/platform/kube/index.ts";

import { SegmentError } from "./port.ts";
import { computeRoom } from "./target-room.ts";
import { assertName } from "./writers.ts";

const PAGE_ITEMS = 250;
const POLL = { baseMs: 50, maxMs: 500 };

/** A RawstorVolume with the metadata that the API server adds. */
export type SegmentVolume = RawstorVolume & {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly deletionTimestamp?: string;
  };
};

/** The namespace of the segment volumes, and the settings of new ones. */
export interface SegmentVolumesOptions {
  readonly kube: KubeClient;
  readonly namespace: string;
  /** Name of the S3Store, which labels its volumes. Volumes without that label are left alone. */
  readonly store: string;
  readonly policy: StoragePolicy;
}

/** The id of the volume's map. It survives an adoption of retained data. */
export function idOf({ spec, metadata }: SegmentVolume): string {
  return spec.volumeId ?? metadata.uid;
}

/** Whether the volume has the label that `markSealed` sets. */
export function isMarkedSealed({ metadata }: SegmentVolume): boolean {
  return metadata.labels?.[LABELS.sealed] === "true";
}

/** Calls reject with KubeError unless they name another error. */
export class SegmentVolumes {
  readonly #options: SegmentVolumesOptions;
  readonly #path: string;

  constructor(options: SegmentVolumesOptions) {
    const { group, version, plural } = RAWSTOR_VOLUME;
    this.#options = options;
    this.#path = `/apis/${group}/${version}/namespaces/${options.namespace}/${plural}`;
  }

  /** Creates the RawstorVolume of a segment. Throws EXISTS if the name is taken. */
  async create(name: string, sizeBytes: number): Promise<void> {
    const { kube, store, policy } = this.#options;
    assertName(name);
    const size = `${String(sizeBytes / 2 ** 20)}Mi`;
    const labels: Record<string, string> = { [LABELS.s3Store]: store };
    if (parseJournalVolumeName(name) === undefined) labels[LABELS.written] = "false";
    const body: RawstorVolume = {
      apiVersion: "rawstor.io/v1alpha1",
      kind: "RawstorVolume",
      metadata: { name, labels },
      spec: { size, mode: "Immutable", policy, deletionPolicy: "Retain" },
    };
    try {
      await kube({ method: "POST", path: this.#path, body });
    } catch (cause: unknown) {
      if (!hasStatus(cause, 409)) throw cause;
      throw new SegmentError("EXISTS", `RawstorVolume ${name} exists`, cause);
    }
  }

  /** Waits until the targets have the volume. Throws NO_SPACE, or UNAVAILABLE with the reason. */
  async allocated(name: string, timeoutMs: number, signal: AbortSignal): Promise<SegmentVolume> {
    const untilMs = performance.now() + timeoutMs;
    for (let polls = 0; ; polls += 1) {
      await delay(backoffMs(POLL, polls), undefined, { signal });
      const volume = await this.get(name);
      const conditionOf = (wanted: string) =>
        volume?.status?.conditions?.find(({ type }) => type === wanted);
      const allocated = conditionOf(conditions.ALLOCATED);
      if (volume !== undefined && allocated?.status === "True") return volume;
      const stalled = conditionOf(conditions.STALLED);
      const silence = volume === undefined ? "it was deleted" : "the operator has not seen it";
      const message = `RawstorVolume ${name}: ${(stalled ?? allocated)?.message ?? silence}`;
      if (allocated?.reason === REASONS.Unschedulable) throw new SegmentError("NO_SPACE", message);
      const isStuck = stalled !== undefined || allocated?.reason === REASONS.Unreachable;
      if (volume === undefined || isStuck || performance.now() >= untilMs) {
        throw new SegmentError("UNAVAILABLE", message);
      }
    }
  }

  /** Returns the volume, or undefined if the store has no such volume or it is being deleted. */
  async get(name: string): Promise<SegmentVolume | undefined> {
    const volume = (await this.#send("GET", name)) as SegmentVolume | undefined;
    const isOurs = volume?.metadata.labels?.[LABELS.s3Store] === this.#options.store;
    return isOurs && volume.metadata.deletionTimestamp === undefined ? volume : undefined;
  }

  /** Marks the volume as sealed. Does nothing if the volume is gone. */
  async markSealed({ metadata: { name, uid } }: SegmentVolume): Promise<void> {
    await this.#send("PATCH", name, { metadata: { uid, labels: { [LABELS.sealed]: "true" } } });
  }

  /** Records that the volume has been appended to. Does nothing if the volume is gone. */
  async markWritten(name: string): Promise<void> {
    await this.#send("PATCH", name, { metadata: { labels: { [LABELS.written]: "true" } } });
  }

  /** Whether the volume awaits `markWritten`. A volume that has lost its labels does not. */
  async isUnwritten(name: string): Promise<boolean> {
    return (await this.get(name))?.metadata.labels?.[LABELS.written] === "false";
  }

  /** The room for new volumes, from the API server's cache. */
  async room(): Promise<SegmentRoom> {
    return computeRoom(this.#options.policy, await this.targets());
  }

  /** All OstTargets. Throws KubeError. */
  async targets(): Promise<readonly OstTarget[]> {
    const { kube } = this.#options;
    const { group, version, plural } = OST_TARGET;
    const path = `/apis/${group}/${version}/${plural}?resourceVersion=0`;
    const list = (await kube({ method: "GET", path })) as { readonly items: readonly OstTarget[] };
    return list.items;
  }

  /**
   * Begins the deletion of the volume and its data. The uid protects a later volume of the same
   * name.
   */
  async remove({ metadata: { name, uid } }: SegmentVolume): Promise<void> {
    await this.#send("PATCH", name, { metadata: { uid }, spec: { deletionPolicy: "Delete" } });
    await this.#send("DELETE", name, { preconditions: { uid } });
  }

  /** The volumes that are not being deleted, a page at a time. */
  async *pages(): AsyncGenerator<readonly SegmentVolume[]> {
    const { kube, store } = this.#options;
    const selection = { labelSelector: `${LABELS.s3Store}=${store}`, limit: String(PAGE_ITEMS) };
    let token = "";
    do {
      const query = new URLSearchParams(
        token === "" ? selection : { ...selection, continue: token },
      );
      const page = (await kube({ method: "GET", path: `${this.#path}?${query.toString()}` })) as {
        readonly items: readonly SegmentVolume[];
        readonly metadata: { readonly continue?: string };
      };
      yield page.items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
      token = page.metadata.continue ?? "";
    } while (token !== "");
  }

  /** Sends a request for one volume; undefined if there is no such volume. */
  async #send(method: "GET" | "PATCH" | "DELETE", name: string, body?: object): Promise<unknown> {
    assertName(name);
    try {
      return await this.#options.kube({ method, path: `${this.#path}/${name}`, body });
    } catch (cause: unknown) {
      if (hasStatus(cause, 404)) return undefined;
      throw cause;
    }
  }
}

function hasStatus(cause: unknown, status: number): boolean {
  return cause instanceof KubeError && cause.status === status;
}

// One visit to a node that is lost or has a failed mount: revokes its attachments, removes its
// terminating pods once they are fenced, and records Events. The node, its pods and the maps that
// allow a removal are read from the API server, because a cache may be behind.
import type { Pod } from "kubernetes-types/core/v1.js";

import { REASONS, type Reason } from "#api/meta/index.ts";
import type { MapAttachment, RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isStripeFenced } from "#api/workload/rawstor/volume/stripe-handover.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { bindingsOf } from "#controllers/rawstor-volume/persistent-volumes.ts";
import type { NodeState, PodVerdict } from "#controllers/rawstor-volume/plan/handover.ts";
import {
  claimsOf,
  graceEndMs,
  judgePod,
  lostFromMs,
  nodeStateOf,
  revocationCause,
} from "#controllers/rawstor-volume/plan/handover.ts";
import type { VolumePort } from "#controllers/rawstor-volume/port.ts";
import type { Live, Manager, Reader } from "#controllers/runtime/index.ts";
import { isNamespaceDeleted, isStatus, keyOf, keyText, KINDS } from "#controllers/runtime/index.ts";

import { isWatched, type SweepParts } from "./sweeper.ts";

/** Settings and ports of all visits. */
export interface VisitParts extends SweepParts {
  readonly port: VolumePort;
  readonly forceDeletePods: boolean;
}

/** The node that one visit handles, with its context. */
export interface VisitContext {
  readonly manager: Manager;
  readonly reader: Reader;
  readonly node: string;
  /** Events and uids of deleted pods of earlier visits; this visit adds its own. */
  readonly told: Set<string>;
  readonly signal: AbortSignal;
}

/** One visit; {@link run} is called once. */
export class NodeVisit {
  readonly #context: VisitContext;
  readonly #parts: VisitParts;
  /** Id of the map by claim, NAMESPACE/NAME. */
  readonly #mapIds = new Map<string, string>();
  /** Maps with a claim in a namespace whose pods the operator may not list. */
  readonly #hidden = new Set<string>();
  #pods: readonly Live<Pod>[] = [];

  constructor(context: VisitContext, parts: VisitParts) {
    this.#context = context;
    this.#parts = parts;
    for (const { claim, mapId, isBound } of bindingsOf(context.reader)) {
      if (!isBound) continue;
      this.#mapIds.set(keyText(claim), mapId);
      if (!isWatched(parts, claim.namespace)) this.#hidden.add(mapId);
    }
  }

  /** True if nothing is left to wait for. Throws what the API server's client throws. */
  async run(): Promise<boolean> {
    const { manager, reader, node, signal } = this.#context;
    this.#pods = await this.#listPods();
    const key = { namespace: "", name: node };
    const state = nodeStateOf(await manager.client.get(KINDS.Node, key, { signal }));
    const isLost = lostFromMs(state) <= this.#parts.clock.nowMs();
    let isSettled = true;
    const revoked: Live<RawstorMap>[] = [];
    for (const map of reader.list(MAP)) {
      if (map.spec.revocation?.node === node) revoked.push(map);
      const attachment = attachmentOf(map.spec);
      if (attachment?.node !== node) continue;
      this.#tellFailure(map, attachment);
      if (isLost && !(await this.#revoke(map, attachment, state))) isSettled = false;
    }
    if (!isLost) return true;
    const users = new Set(revoked.flatMap((map) => this.#usersOf(map)));
    for (const pod of users) {
      const maps = revoked.filter((map) => this.#usersOf(map).includes(pod));
      if (!(await this.#remove(pod, maps))) isSettled = false;
    }
    return isSettled;
  }

  /** The first end of a grace period after `ms` among the pods that {@link run} listed. */
  nextGraceEndMs(ms: number): number {
    return Math.min(...this.#pods.map(graceEndMs).filter((endMs) => endMs > ms));
  }

  async #listPods(): Promise<readonly Live<Pod>[]> {
    const { manager, node, signal } = this.#context;
    const fieldSelector = `spec.nodeName=${node}`;
    const pods: Live<Pod>[] = [];
    for (const namespace of this.#parts.watchNamespaces ?? [""]) {
      try {
        pods.push(...(await manager.client.list(KINDS.Pod, { namespace, fieldSelector, signal })));
      } catch (cause) {
        // The operator's rights in a watched namespace are deleted with it.
        const isRefused = namespace !== "" && isStatus(cause, 403);
        if (isRefused && (await isNamespaceDeleted(manager.client, namespace, signal))) continue;
        throw cause;
      }
    }
    return pods.filter(({ spec }) => spec?.nodeName === node);
  }

  #usersOf({ metadata, spec }: Live<RawstorMap>): readonly Live<Pod>[] {
    return this.#pods.filter(
      (pod) =>
        [spec.attachment?.pod, spec.revocation?.pod].includes(keyText(keyOf(pod))) ||
        claimsOf(pod).some((claim) => this.#mapIds.get(claim) === metadata.name),
    );
  }

  #tellFailure(map: Live<RawstorMap>, { node, number, failure }: MapAttachment): void {
    if (failure === undefined) return;
    const note =
      `the mount of volume ${nameOf(map)} on node ${node} has failed; ` +
      `delete the pods that use it, and their replacements get a new mount: ${failure}`;
    // Report on the map only if it is retained; otherwise the controller reports on its volume.
    const retained = map.spec.volume === undefined ? [map] : [];
    for (const one of [...this.#usersOf(map), ...retained]) {
      this.#tell(one, { reason: REASONS.MountFailed, action: "Mount", note }, number);
    }
  }

  /** Revokes the attachment. Returns false if it has to be checked again later. */
  async #revoke(
    map: Live<RawstorMap>,
    attached: MapAttachment,
    state: NodeState,
  ): Promise<boolean> {
    const id = map.metadata.name;
    const { node, number, pod } = attached;
    // A program that uses the library has neither claim nor attachment; mds ends its lease.
    const hasClaim = [...this.#mapIds.values()].includes(id);
    if (map.spec.attachment === undefined && !hasClaim) return true;
    const isHidden =
      this.#hidden.has(id) ||
      (pod !== undefined && !isWatched(this.#parts, pod.split("/")[0] ?? ""));
    const users = this.#usersOf(map);
    const cause = revocationCause(state, isHidden ? undefined : users, this.#parts.clock.nowMs());
    if (cause === undefined) return false;
    const change = { kind: "revoke", node, number } as const;
    await this.#parts.port.change({ kind: "change-map", id, change }, this.#context.signal);
    this.#parts.log.warn("attachment revoked", { volume: id, node, cause });
    const note = `volume ${nameOf(map)} was taken from node ${node}: ${cause}`;
    for (const one of [this.#subjectOf(map), ...users]) {
      this.#tell(one, { reason: REASONS.AttachmentRevoked, action: "Revoke", note }, number);
    }
    return true;
  }

  /** Removes the pod. Returns false if it has to be checked again later. */
  async #remove(pod: Live<Pod>, revoked: readonly Live<RawstorMap>[]): Promise<boolean> {
    const { manager, node, told, signal } = this.#context;
    const { uid } = pod.metadata;
    if (graceEndMs(pod) > this.#parts.clock.nowMs()) return false;
    // The pod was already force-deleted and is held only by finalizers.
    if (told.has(uid)) return true;
    const verdict = await this.#judge(pod);
    if (verdict.kind === "keep") {
      const note = `the pod stays until node ${node} is back or out of service: ${verdict.why}`;
      this.#tell(pod, { reason: REASONS.NotForceDeleted, action: "Delete", note });
    }
    if (verdict.kind !== "delete") return false;
    await manager.client.delete(KINDS.Pod, keyOf(pod), { uid, gracePeriodSeconds: 0, signal });
    told.add(uid);
    const name = keyText(keyOf(pod));
    this.#parts.log.warn("pod force-deleted", { pod: name, node });
    const note = `pod ${name} was force-deleted: its volumes are fenced from lost node ${node}`;
    for (const one of [pod, ...revoked.map((map) => this.#subjectOf(map))]) {
      this.#tell(one, { reason: REASONS.ForceDeleted, action: "Delete", note });
    }
    return true;
  }

  async #judge(pod: Live<Pod>): Promise<PodVerdict> {
    const { manager, signal } = this.#context;
    if (!this.#parts.forceDeletePods) {
      return { kind: "keep", why: "the operator runs with --force-delete-pods=false" };
    }
    const maps = new Map<string, RawstorMapSpec>();
    let areStripesFenced = true;
    for (const claim of claimsOf(pod)) {
      const name = this.#mapIds.get(claim);
      if (name === undefined) continue;
      const map = await manager.client.get(MAP, { namespace: "", name }, { signal });
      if (map === undefined) continue;
      maps.set(claim, map.spec);
      areStripesFenced &&= await this.#areLaterStripesFenced(map);
    }
    const verdict = judgePod(pod, maps);
    return verdict.kind === "delete" && !areStripesFenced ? { kind: "wait" } : verdict;
  }

  async #areLaterStripesFenced({ metadata, spec }: Live<RawstorMap>): Promise<boolean> {
    const { manager, signal } = this.#context;
    for (const name of stripeIdsOf(metadata.name, spec).slice(1)) {
      const later = await manager.client.get(MAP, { namespace: "", name }, { signal });
      if (!isStripeFenced(spec, later?.spec)) return false;
    }
    return true;
  }

  /** The RawstorVolume, or the map if there is none. */
  #subjectOf(map: Live<RawstorMap>): Live {
    const { volume } = map.spec;
    return (volume && this.#context.reader.get(VOLUME, volume)) ?? map;
  }

  /** Records a warning once per object, text and attachment. */
  #tell(
    regarding: Live,
    event: { readonly reason: Reason; readonly action: string; readonly note: string },
    attachment = 0,
  ): void {
    const { manager, told } = this.#context;
    const key = `${regarding.metadata.uid} ${attachment} ${event.note}`;
    if (told.has(key)) return;
    told.add(key);
    manager.recordEvent({ regarding, type: "Warning", ...event });
  }
}

function nameOf({ metadata, spec }: Live<RawstorMap>): string {
  return spec.volume?.name ?? metadata.name;
}

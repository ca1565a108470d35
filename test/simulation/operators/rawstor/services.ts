// The programs beside the operator, as far as it sees them: mds, and the gateways of one S3 store.
import type { MapCopy, RawstorMap } from "#api/rawstor/v1alpha1/index.ts";
import { servingConditionOf } from "#api/rawstor/v1alpha1/index.ts";
import { MAP } from "#controllers/rawstor-volume/observe.ts";
import { keyOf, KINDS, type Live } from "#controllers/runtime/index.ts";
import type { Dice, SimWorld } from "#controllers/runtime/testing/index.ts";
import { INDEX_KINDS } from "#controllers/s3/observe.ts";
import { gatewaySelector } from "#controllers/s3/render/store.ts";
import { CLAIM, GATEWAYS, PlayedIndex } from "#controllers/s3/testing/world.ts";
import { LABELS } from "#api/meta/index.ts";

import { all, one } from "../world/look.ts";
import type { Disks } from "./disks.ts";
import { PREFIX, TARGETS } from "./rawstor.ts";

const WATCHED = new Set(["rawstormaps", "osttargets", "deployments", "odgmcollections"]);
const INDEX = { namespace: GATEWAYS.namespace, name: "main-index" };

/** Makes, fills and releases the copies that the maps ask for, and runs the store's gateways. */
export class Services {
  readonly index = new PlayedIndex();
  readonly #sim: SimWorld;
  readonly #disks: Disks;
  #isScheduled = false;

  constructor(sim: SimWorld, disks: Disks, dice: Dice) {
    this.#sim = sim;
    this.#disks = disks;
    sim.server.storage.subscribe(({ kind }) => {
      if (!WATCHED.has(kind.plural) || this.#isScheduled) return;
      this.#isScheduled = true;
      sim.clock.schedule(dice.int(50, 1_500), () => {
        this.#isScheduled = false;
        for (const map of all(sim.server, MAP)) this.#work(map);
        this.#countObjects();
        this.#runGateways();
      });
    });
  }

  /** Takes one step for a map, by the rules of workloads/mds/worker.ts. */
  #work(map: Live<RawstorMap>): void {
    const { server } = this.#sim;
    const patch = (body: object): void => server.userPatch(MAP, keyOf(map), body, "", "mds");
    const { epoch, copies, sizeBytes } = map.spec;
    const current = copies.filter(({ state }) => state === "Current");
    if (map.metadata.deletionTimestamp !== undefined) {
      if (copies.every((copy) => this.#serves(copy, true)))
        patch({ metadata: { finalizers: null } });
      return;
    }
    if (!current.every((copy) => this.#serves(copy))) return;
    if (epoch === 0) {
      const isPlaced = sizeBytes < 2 ** 29 && current.every((copy) => this.#isOpen(copy));
      if (isPlaced) patch({ spec: { epoch: 1 } });
      return;
    }
    const next = copies.flatMap((copy): MapCopy[] => {
      if (!this.#serves(copy, copy.retiring === true)) return [copy];
      if (copy.retiring !== true)
        return [this.#isOpen(copy) ? { ...copy, state: "Current" } : copy];
      if (copy.state === "Out") return [];
      return current.some(({ retiring }) => retiring !== true)
        ? [{ ...copy, state: "Out" }]
        : [copy];
    });
    if (JSON.stringify(next) !== JSON.stringify(copies)) patch({ spec: { copies: next } });
  }

  /** `ifGone` is the answer for a target that no longer exists. */
  #serves({ target: name }: MapCopy, ifGone = false): boolean {
    const target = one(this.#sim.server, TARGETS, { namespace: "", name });
    return target === undefined ? ifGone : servingConditionOf(target)?.status === "True";
  }

  /** A closed disk takes no new object. */
  #isOpen({ target }: MapCopy): boolean {
    return this.#disks.at(`${PREFIX}/${target}`).closedFor === undefined;
  }

  #countObjects(): void {
    const held = all(this.#sim.server, MAP).flatMap(({ spec }) =>
      spec.epoch === 0 ? [] : spec.copies,
    );
    for (const { metadata } of all(this.#sim.server, TARGETS)) {
      const { length } = held.filter(({ target }) => target === metadata.name);
      const disk = this.#disks.at(`${PREFIX}/${metadata.name}`);
      disk.objects = disk.closedFor === undefined ? length : Math.min(length, disk.objects);
    }
  }

  #runGateways(): void {
    const { server } = this.#sim;
    const deployment = one(server, KINDS.Deployment, GATEWAYS);
    const hasPod = one(server, KINDS.Pod, GATEWAYS) !== undefined;
    if (deployment === undefined) {
      if (hasPod) server.userDelete(KINDS.Pod, GATEWAYS);
      return;
    }
    if (!hasPod) {
      const metadata = { ...GATEWAYS, labels: gatewaySelector(GATEWAYS.name) };
      server.userApply(KINDS.Pod, { apiVersion: "v1", kind: "Pod", metadata });
      const status = { conditions: [{ type: "Ready", status: "True" }] };
      server.userPatch(KINDS.Pod, GATEWAYS, { status }, "status");
    }
    const { generation: observedGeneration } = deployment.metadata;
    const { replicas } = deployment.spec ?? {};
    const status = {
      observedGeneration,
      replicas,
      readyReplicas: replicas,
      updatedReplicas: replicas,
    };
    server.userPatch(KINDS.Deployment, GATEWAYS, { status }, "status");
    if (one(server, INDEX_KINDS.collections, INDEX) === undefined) return;
    const labels = { [LABELS.component]: "odgm", [LABELS.instance]: INDEX.name };
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...CLAIM, labels },
    };
    server.userApply(KINDS.PersistentVolumeClaim, claim);
    const conditions = [{ type: "DataReady", status: "True" }];
    server.userPatch(INDEX_KINDS.collections, INDEX, { status: { conditions } }, "status");
  }
}

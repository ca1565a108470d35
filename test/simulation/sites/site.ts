// One site: its OdgmCollection, the real plan and status of its operator, and its pods and claims.
import type { OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { firstOrdinalOf, siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { CollectionCall } from "#controllers/odgm-collection/plan/calls.ts";
import { ACCEPT_DATA_LOSS } from "#controllers/odgm-collection/plan/generation.ts";
import { planShared } from "#controllers/odgm-collection/plan/grid/choose-plan.ts";
import type {
  IdentityRecord,
  Observed,
  ObservedCollection,
  SeenTarget,
} from "#controllers/odgm-collection/plan/observed.ts";
import { computeStatus } from "#controllers/odgm-collection/status.ts";

import { MemberError } from "../operators/world/stores.ts";
import { addressOf, type Disk } from "./fleet.ts";
import { OperatorProcess, type Surroundings } from "./process.ts";

/** The namespace of everything. */
export const NAMESPACE = "shop";
const NOW = new Date(0);

/** A site. Its cluster has its name as UID. */
export class SimSite {
  readonly name: string;
  collection: ObservedCollection | undefined;
  /** Whether the site's API server is down, in which case its operator does nothing. */
  isDown = false;
  /** Whether the last pass of the site's operator made no call. */
  isIdle = true;
  /** Set by {@link retain}: a new OdgmCollection is reconciled even over abandoned stores. */
  isRecreated = false;
  readonly #around: Surroundings;
  readonly #process: OperatorProcess;
  #record: IdentityRecord | undefined;
  #replicas: number | undefined;
  #created = 0;

  constructor(name: string, around: Surroundings) {
    this.name = name;
    this.#around = around;
    this.#process = new OperatorProcess(name, around);
  }

  /** Creates or changes its OdgmCollection. */
  apply(spec: OdgmCollectionSpec): void {
    const before = this.collection;
    if (JSON.stringify(before?.spec) === JSON.stringify(spec)) return;
    if (before === undefined) this.#created += 1;
    const metadata = {
      ...before?.metadata,
      name: this.name,
      namespace: NAMESPACE,
      uid: `${this.name}-${this.#created}`,
      generation: (before?.metadata.generation ?? 0) + 1,
    };
    this.collection = {
      ...before,
      apiVersion: "oaas.io/v1alpha1",
      kind: "OdgmCollection",
      metadata,
      spec,
    };
  }

  /** Deletes its OdgmCollection with the data. */
  delete(): void {
    for (const disk of this.#around.fleet.disksOf(this.name)) this.#discard(disk);
    this.collection = undefined;
    this.#record = undefined;
    this.#replicas = undefined;
  }

  /** Deletes its OdgmCollection, and keeps its claims and its record. */
  retain(): void {
    this.isRecreated = true;
    for (const disk of this.#around.fleet.disksOf(this.name)) disk.isRunning = false;
    this.collection = undefined;
    this.#replicas = undefined;
  }

  /** Deletes the site's namespace, including the record and the claims. */
  wipe(): void {
    this.deleteStores();
    this.retain();
  }

  /** Deletes its claims and its record, and keeps its OdgmCollection. */
  deleteStores(): void {
    const { fleet } = this.#around;
    for (const { site, ordinal } of fleet.disksOf(this.name)) {
      fleet.disks.delete(addressOf(site, ordinal));
    }
    this.#record = undefined;
  }

  /** Annotates its OdgmCollection. */
  acceptLoss(incarnation: string): void {
    const { collection } = this;
    if (collection === undefined) return;
    const annotations = { [ACCEPT_DATA_LOSS]: incarnation };
    this.collection = { ...collection, metadata: { ...collection.metadata, annotations } };
  }

  /** The StatefulSet's controller and the kubelet start and stop pods. */
  runPods(): void {
    const { fleet } = this.#around;
    if (this.isDown || this.collection === undefined) return;
    const first = firstOrdinalOf(this.collection.spec.group?.site ?? 0);
    const end = first + (this.#replicas ?? 0);
    for (let ordinal = first; ordinal < end; ordinal += 1) fleet.claim(this.name, ordinal);
    for (const disk of fleet.disksOf(this.name)) {
      disk.isRunning = disk.ordinal >= first && disk.ordinal < end;
    }
  }

  /** Runs one pass of the site's operator. */
  reconcile(): void {
    const { collection } = this;
    const disks = this.#around.fleet.disksOf(this.name);
    const isAbandoned = disks.some(({ frozen }) => frozen !== undefined) && !this.isRecreated;
    this.isIdle = true;
    if (collection === undefined || this.isDown || isAbandoned) return;
    const plan = planShared(this.#observe(collection, disks), NOW);
    const { refusal, calls } = plan;
    const { fields } = computeStatus(plan.view, plan, refusal && { kind: "refused", refusal }, NOW);
    const status = { ...fields, observedGeneration: collection.metadata.generation ?? 0 };
    const children = [() => void (this.#record = plan.identity), () => this.#scale(plan.nodes)];
    if (refusal !== undefined) this.#around.note(`${this.name} refuses: ${refusal.message}`);
    this.isIdle = calls.length === 0;
    this.#process.write([
      ...(refusal === undefined ? children : []),
      ...calls.map((call) => () => this.#make(call)),
      () => void (this.collection = { ...collection, status }),
    ]);
  }

  #observe(collection: ObservedCollection, disks: readonly Disk[]): Observed {
    const { group } = collection.spec;
    const running = disks.filter(({ isRunning }) => isRunning);
    const others = (group?.members ?? [])
      .filter(({ environment }) => environment !== this.name)
      .flatMap(({ environment, id }) =>
        this.#around.fleet
          .disksOf(environment)
          .filter((disk) => siteNumberOf(disk.ordinal) === id - 1),
      );
    const targets = [...running, ...others].map(targetOf);
    const firstOrdinal = firstOrdinalOf(group?.site ?? 0);
    const replicas = this.#replicas;
    const named = ({ ordinal }: Disk) => ({
      name: String(ordinal),
      uid: "",
      ordinal,
      deleting: false,
    });
    return {
      collection,
      ...(replicas === undefined ? {} : { set: { replicas, firstOrdinal, updateRevision: "1" } }),
      pods: running.map((disk) => ({ ...named(disk), ready: true, revision: "1" })),
      claims: disks.map((disk) => ({ ...named(disk), size: "1Gi" })),
      ...(this.#record === undefined ? {} : { identity: this.#record }),
      members: this.#process.hear(targets),
      targets: new Map(targets.map((target) => [target.ordinal, target])),
    };
  }

  #scale(replicas: number): void {
    this.#replicas = replicas;
  }

  #make(call: CollectionCall): void {
    const { fleet, note, violate } = this.#around;
    const member = (target: SeenTarget): Disk => this.#process.member(target);
    note(`${this.name}: ${call.kind} ${"target" in call ? call.target.ordinal : ""}`);
    const isDeciding = call.kind === "propose" || call.kind === "adopt-generation";
    if (isDeciding && (fleet.committed?.sites.length ?? 0) > 0) {
      violate(`one-proposer: ${this.name} has made the call ${call.kind}`);
    }
    if (call.kind === "format") fleet.format(member(call.target), call.collection, call.identity);
    if (call.kind === "propose") fleet.propose(member(call.target), call.expected, call.spec);
    if (call.kind === "apply") fleet.apply(member(call.target), call.spec);
    if (call.kind === "adopt-generation") {
      const { served } = member(call.from).store;
      if (served === undefined) throw new MemberError("it serves no generation");
      fleet.adopt(member(call.to), served);
    }
    if (call.kind === "delete-claim") this.#discard(fleet.claim(this.name, Number(call.name)));
  }

  #discard(disk: Disk): void {
    const { fleet, violate } = this.#around;
    const holdings = disk.frozen === undefined ? fleet.holdings(disk) : [];
    if (holdings.length > 0) {
      violate(`nothing-discarded: member ${disk.ordinal} was deleted with ${holdings.join()}`);
    }
    fleet.disks.delete(addressOf(disk.site, disk.ordinal));
  }
}

/** Returns the address at which a member is reached. */
export function targetOf({ site, ordinal }: Pick<Disk, "site" | "ordinal">): SeenTarget {
  return { ordinal, address: addressOf(site, ordinal), identity: site };
}

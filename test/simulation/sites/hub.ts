// The hub: the real plan and status of the OdgmGroup, and what the OPackage controller does with
// that status. It holds no data, and reaches each site's API server separately from its members.
import type { ConditionDraft } from "#api/meta/index.ts";
import type { OdgmCollectionSpec, OdgmGroup, OdgmGroupSpec } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmGroup, siteOrdersOf } from "#api/oaas/v1alpha1/index.ts";
import { historyOf, newestServer } from "#controllers/odgm-collection/plan/group/history.ts";
import type { ObservedGroup, SiteView } from "#controllers/odgm-collection/plan/group/observed.ts";
import { planGroup, type GroupCall } from "#controllers/odgm-collection/plan/group/plan.ts";
import { membersToAsk } from "#controllers/odgm-collection/plan/group/targets.ts";
import { computeGroupStatus } from "#controllers/odgm-collection/status/group.ts";

import { OperatorProcess, type Surroundings } from "./process.ts";
import { NAMESPACE, targetOf, type SimSite } from "./site.ts";

/** The hub's location, as network cuts name it. */
export const HUB = "hub";

/** The spec of a site's OdgmCollection, without the fields that the group supplies. */
export function collectionSpecOf(spec: OdgmGroupSpec): OdgmCollectionSpec {
  const routes = [{ name: "add", url: `http://add-${spec.revision ?? ""}:8080` }];
  return {
    collection: spec.collection,
    partitioning: "Explicit",
    ...effectiveOdgmGroup(spec),
    routes,
  };
}

/** A hub. One that replaces another begins without a status. */
export class SimHub {
  group: OdgmGroup;
  conditions: readonly ConditionDraft[] = [];
  /** Why its last pass refused the spec. */
  refusal: string | undefined;
  /** Whether the hub's last pass made no call. */
  isIdle = false;
  /** The sites whose API server does not answer the hub, although their members may. */
  readonly unreadable = new Set<string>();
  readonly #sites: ReadonlyMap<string, SimSite>;
  readonly #around: Surroundings;
  readonly #process: OperatorProcess;
  readonly #cache = new Map<string, SiteView>();
  /** The spec that the status is about. */
  #observedSpec: OdgmGroupSpec | undefined;

  constructor(spec: OdgmGroupSpec, sites: ReadonlyMap<string, SimSite>, around: Surroundings) {
    const metadata = { name: "cart", namespace: NAMESPACE };
    this.group = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmGroup", metadata, spec };
    this.#sites = sites;
    this.#around = around;
    this.#process = new OperatorProcess(HUB, around);
  }

  edit(change: Partial<OdgmGroupSpec>): void {
    this.group = { ...this.group, spec: { ...this.group.spec, ...change } };
  }

  /** One pass of the OdgmGroup controller. */
  reconcile(): void {
    const observed = this.#observe();
    if (observed === undefined) return;
    const plan = planGroup(observed);
    const { fields, conditions } = computeGroupStatus(plan, plan.refusal);
    this.isIdle = plan.calls.length === 0;
    this.#process.write([
      ...plan.calls.map((call) => () => this.#make(call)),
      () => {
        this.group = { ...this.group, status: fields };
        this.#observedSpec = this.group.spec;
        this.conditions = conditions;
        this.refusal = plan.refusal?.message;
      },
    ]);
  }

  /** One pass of the OPackage controller. */
  deploy(): void {
    const { spec, status } = this.group;
    if (this.#observedSpec !== spec) return;
    const writes = spec.sites.map(({ environment, state = "Active" }) => () => {
      const site = this.#reached(environment);
      const row = status?.sites?.find((one) => one.environment === environment);
      const orders = siteOrdersOf(spec, status, environment);
      if (row?.state === "Removed" && (state === "Lost" || site !== undefined)) {
        if (state !== "Lost") site?.delete();
        this.edit({
          sites: this.group.spec.sites.filter((one) => one.environment !== environment),
        });
        this.#around.note(`hub: ${environment} is removed`);
      } else if (orders !== undefined && state !== "Lost") {
        site?.apply({ ...collectionSpecOf(spec), ...orders });
      }
    });
    this.#process.write(writes);
  }

  #reached(name: string): SimSite | undefined {
    const { cut, trusted } = this.#around.fleet;
    const site = this.#sites.get(name);
    const isAway = site?.isDown === true || cut.has(name) || cut.has(HUB) || !trusted.has(name);
    return isAway || this.unreadable.has(name) ? undefined : site;
  }

  #view(name: string): SiteView {
    const site = this.#reached(name);
    const collection = site?.collection;
    const now: SiteView =
      site === undefined
        ? { kind: "unknown", message: "its API server does not answer" }
        : collection === undefined
          ? { kind: "absent" }
          : { kind: "found", collection };
    const view = this.#process.isLate() ? (this.#cache.get(name) ?? now) : now;
    this.#cache.set(name, view);
    return view;
  }

  /** Undefined if the read of the served generation fails, which ends the pass. */
  #observe(): ObservedGroup | undefined {
    const { group } = this;
    const sites = group.spec.sites.map((spec) => ({
      spec,
      cluster: spec.environment,
      view: this.#view(spec.environment),
    }));
    const seen = { group, namespace: NAMESPACE, sites };
    const targets = membersToAsk(seen).map(({ site, ordinal }) =>
      targetOf({ site: site.spec.environment, ordinal }),
    );
    const heard = {
      ...seen,
      members: this.#process.hear(targets),
      targets: new Map(targets.map((target) => [target.ordinal, target])),
    };
    const server = newestServer(historyOf(heard));
    if (server === undefined) return heard;
    const disk = this.#around.fleet.reach(HUB, server.address);
    const served = disk?.store.served;
    return disk && (served === undefined ? heard : { ...heard, served });
  }

  #make(call: GroupCall): void {
    const { fleet, note } = this.#around;
    note(`hub: ${call.kind} ${call.spec.generation} at ${call.target.ordinal}`);
    const disk = this.#process.member(call.target);
    if (call.kind === "propose") fleet.propose(disk, call.expected, call.spec);
    else fleet[call.kind](disk, call.spec);
    if (call.kind === "apply" && call.votersLost === true) fleet.abandon(disk);
  }
}

// A hub and its sites, the steps that they take, and the rules that every generation must keep.
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { conditions } from "#api/meta/index.ts";
import type { GroupSite, OdgmGroupSpec } from "#api/oaas/v1alpha1/index.ts";
import { siteNumberOf, siteOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { Dice } from "#controllers/runtime/testing/simulation/dice.ts";

import { SiteFleet, type Disk } from "./fleet.ts";
import { collectionSpecOf, SimHub } from "./hub.ts";
import type { Surroundings } from "./process.ts";
import { SimSite } from "./site.ts";

/** The environments that exist. */
export const SITE_NAMES = ["a", "b", "c", "d", "e"] as const;

/** Rounds without faults in which everything must settle. */
const ROUNDS_MAX = 80;

/** The entry of a site in the spec. */
export function siteSpec(name: string): GroupSite {
  return { environment: name, collection: name, cluster: name };
}

/** The world of one seed. */
export class SitesWorld {
  readonly dice: Dice;
  readonly fleet: SiteFleet;
  readonly sites: ReadonlyMap<string, SimSite>;
  readonly trace: string[] = [];
  readonly violations = new Set<string>();
  readonly faults: Record<string, number> = {};
  /** Incarnations whose disk was lost. */
  readonly wiped = new Set<string>();
  hub: SimHub;
  hasFaults = false;
  readonly #around: Surroundings;

  constructor(seed: number, spec: OdgmGroupSpec) {
    const violate = (what: string): void => {
      this.violations.add(what);
      this.trace.push(`VIOLATION ${what}`);
    };
    this.dice = new Dice(seed);
    this.fleet = new SiteFleet(this.dice.fork(), violate);
    this.#around = {
      fleet: this.fleet,
      dice: this.dice,
      hasFaults: () => this.hasFaults,
      count: (fault) => this.count(fault),
      violate,
      note: (line) => void this.trace.push(line),
    };
    this.sites = new Map(SITE_NAMES.map((name) => [name, new SimSite(name, this.#around)]));
    for (const name of SITE_NAMES) this.fleet.trusted.add(name);
    this.hub = new SimHub(spec, this.sites, this.#around);
    this.fleet.onCommit = (next) => this.#judge(next);
    this.fleet.onMissedRemoval = () => this.count("removal-missed");
  }

  count(fault: string): void {
    this.faults[fault] = (this.faults[fault] ?? 0) + 1;
  }

  site(name: string): SimSite {
    const site = this.sites.get(name);
    if (site === undefined) throw new Error(`there is no site ${name}`);
    return site;
  }

  /** Runs the class in one site without a group, until it serves. */
  startAlone(name: string, replicas: number, nodes = replicas): void {
    const site = this.site(name);
    site.apply({ ...collectionSpecOf(this.hub.group.spec), replicas, nodes });
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      site.reconcile();
      site.runPods();
      this.fleet.tick();
      const { copies } = site.collection?.status ?? {};
      if (site.isIdle && copies === `${replicas}/${replicas}`) return;
    }
    this.#around.violate(`settles: ${name} does not start alone`);
  }

  /** Sets the state of a listed site. */
  setState(name: string, state: NonNullable<GroupSite["state"]>): void {
    const { sites } = this.hub.group.spec;
    this.hub.edit({
      sites: sites.map((one) => (one.environment === name ? { ...one, state } : one)),
    });
  }

  /** Gives up a site. The site keeps running on its own and keeps reporting its current status. */
  giveUp(name: string): void {
    const disks = this.fleet.disksOf(name);
    const statuses = disks.map((disk) => this.fleet.status(disk));
    for (const [index, disk] of disks.entries()) {
      const frozen = statuses[index];
      if (frozen !== undefined) disk.frozen = frozen;
    }
    this.setState(name, "Lost");
  }

  /** Another hub takes over with this spec, and knows nothing else. */
  replaceHub(spec = this.hub.group.spec): void {
    this.hub = new SimHub(spec, this.sites, this.#around);
  }

  /** Every step that a controller or a Raft group can take. */
  steps(): readonly (() => void)[] {
    const existing = [...this.sites.values()].filter(({ collection }) => collection !== undefined);
    return [
      () => this.hub.reconcile(),
      () => this.hub.deploy(),
      ...existing.map((site) => () => site.reconcile()),
      () => existing.forEach((site) => site.runPods()),
      () => this.fleet.tick(),
    ];
  }

  /** Takes every step in turn, `count` times. */
  rounds(count: number): void {
    for (let round = 0; round < count; round += 1) for (const step of this.steps()) step();
  }

  /** Takes rounds until the group is ready and nothing is left to do; false if that never comes. */
  settle(beforeRound: () => void = () => undefined): boolean {
    let quiet = 0;
    for (let round = 0; round < ROUNDS_MAX && quiet < 2; round += 1) {
      beforeRound();
      this.rounds(1);
      quiet = this.#isSettled() ? quiet + 1 : 0;
    }
    return quiet === 2;
  }

  /** The status of one of the group's conditions. */
  condition(type: string): string | undefined {
    return this.hub.conditions.find((condition) => condition.type === type)?.status;
  }

  #isSettled(): boolean {
    const { spec, status } = this.hub.group;
    const { committed } = this.fleet;
    const areWell = status?.sites?.every(
      ({ state, environment, nodes }) =>
        state === "Ready" &&
        this.fleet.disksOf(environment).filter(({ isRunning }) => isRunning).length === nodes,
    );
    const url = collectionSpecOf(spec).routes?.[0]?.url;
    return (
      this.hub.isIdle &&
      this.condition(conditions.FULLY_REPLICATED) === "True" &&
      this.condition(conditions.RECONCILING) === undefined &&
      areWell === true &&
      committed?.shardType === spec.shardType &&
      committed?.sites.length === spec.sites.length &&
      committed.sites.every(({ functions }) => functions[0]?.url === url)
    );
  }

  /** A member leaves only if it was lost or is not needed, and no stranger joins. */
  #judge(next: CollectionSpec): void {
    const { fleet } = this;
    const { violate, note } = this.#around;
    const diskOf = (incarnation: string): Disk | undefined =>
      [...fleet.disks.values()].find(({ store }) => store.format?.incarnation === incarnation);
    const names = ({ members }: CollectionSpec): readonly string[] =>
      members.map(({ incarnation }) => incarnation);
    const hasLearned = (site: string, number: number): boolean =>
      fleet.disksOf(site).some(({ ordinal }) => siteNumberOf(ordinal) === number);
    const before = fleet.committed === undefined ? [] : names(fleet.committed);
    note(`generation ${next.generation}: ${describe(next)}`);
    for (const incarnation of before.filter((one) => !names(next).includes(one))) {
      const disk = diskOf(incarnation);
      if (disk === undefined || disk.frozen !== undefined) continue;
      const holdings = fleet.holdings(disk);
      if (holdings.length === 0) continue;
      violate(`nothing-removed: member ${disk.ordinal} left with ${holdings.join()}`);
    }
    for (const { number, environment } of fleet.committed?.sites ?? []) {
      const entry = this.hub.group.spec.sites.find((one) => one.environment === environment);
      const isLeaving = entry?.state === "Draining" || entry?.state === "Lost";
      // A site that left the spec before it learned its number leaves only a reservation behind.
      const isReservation = entry === undefined && !hasLearned(environment, number);
      if (isLeaving || isReservation || next.sites.some((site) => site.number === number)) continue;
      violate(`nothing-removed: ${environment} left without being drained or given up`);
    }
    for (const { incarnation, ordinal } of next.members) {
      const disk = diskOf(incarnation);
      if (before.includes(incarnation) || disk === undefined) continue;
      const isElsewhere = next.sites.length > 0 && siteOf(next, ordinal)?.environment !== disk.site;
      if (disk.frozen !== undefined || isElsewhere) violate(`no-stranger: ${ordinal} has joined`);
    }
  }
}

function describe({ members, partitions, metaVoters, sites }: CollectionSpec): string {
  const ordinals = (ids: readonly bigint[]): string =>
    ids.map((id) => members.find((member) => member.id === id)?.ordinal).join();
  const placed = partitions.map((one) => `${ordinals(one.members)}|${ordinals(one.retiring)}`);
  const numbered = sites.map(({ environment, number }) => `${environment}=${number}`);
  const all = ordinals(members.map(({ id }) => id));
  const voters = ordinals(metaVoters);
  return `sites ${numbered.join()} members ${all} voters ${voters} ${placed.join(" ")}`;
}

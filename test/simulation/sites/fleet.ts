// The members of all sites, as far as their admin service shows them. Proposals are judged by the
// rules of odgm itself. A site that is cut off takes no part in any Raft group.
import { create } from "@bufbuild/protobuf";

import type { CollectionSpec, MemberStatus, SiteContact } from "#api/gen/oaas-admin_pb.ts";
import { RaftRole, RaftStatusSchema, SiteContactSchema } from "#api/gen/oaas-admin_pb.ts";
import { siteNumberOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import type { Dice } from "#controllers/runtime/testing/index.ts";
import { checkSpec, checkTransition } from "#workloads/core/grid/meta/index.ts";

import { SimGroup } from "../operators/world/groups.ts";
import { MemberError, MemberStore } from "../operators/world/stores.ts";

/** One claim with its store, and whether a pod runs on it. */
export interface Disk {
  readonly site: string;
  readonly ordinal: number;
  readonly store: MemberStore;
  isRunning: boolean;
  /** The fixed status of a member that continues on its own, outside this fleet's groups. */
  frozen?: MemberStatus;
}

/** All stores, and their Raft groups. */
export class SiteFleet {
  readonly disks = new Map<string, Disk>();
  /** Sites that no other site reaches. */
  readonly cut = new Set<string>();
  /** Sites whose cluster the others trust. */
  readonly trusted = new Set<string>();
  readonly groups = new Map<number | "meta", SimGroup>();
  /** The newest generation of the current meta group. */
  committed: CollectionSpec | undefined;
  /** Called with each new generation, before it takes effect. */
  onCommit: (next: CollectionSpec) => void = () => undefined;
  /** Called when the meta group removes a voter that is away. */
  onMissedRemoval: () => void = () => undefined;
  readonly #dice: Dice;
  readonly #violate: (what: string) => void;
  #incarnations = 0;

  constructor(dice: Dice, violate: (what: string) => void) {
    this.#dice = dice;
    this.#violate = violate;
  }

  /** The disk of a member; an empty one if it is new. */
  claim(site: string, ordinal: number): Disk {
    const address = addressOf(site, ordinal);
    const disk = this.disks.get(address) ?? {
      site,
      ordinal,
      store: new MemberStore(address),
      isRunning: false,
    };
    this.disks.set(address, disk);
    return disk;
  }

  disksOf(site: string): readonly Disk[] {
    return [...this.disks.values()].filter((disk) => disk.site === site);
  }

  /** The running member at `address`, if a program in site `from` reaches it. */
  reach(from: string, address: string): Disk | undefined {
    const disk = this.disks.get(address);
    if (disk?.isRunning !== true) return undefined;
    if (disk.site === from) return disk;
    const isCut = this.cut.has(from) || this.cut.has(disk.site);
    return isCut || !this.trusted.has(disk.site) ? undefined : disk;
  }

  status(disk: Disk): MemberStatus {
    const sites = this.#contactsOf(disk);
    if (disk.frozen !== undefined) return { ...disk.frozen, sites };
    const { format, served, committed } = disk.store;
    const incarnation = format?.incarnation ?? "";
    const inMeta = this.#statusIn("meta", disk, incarnation);
    // Generations are never changed, so the store need not copy its own.
    disk.store.committed = undefined;
    const status = disk.store.status(
      (name) => (name === "meta" ? inMeta : this.#statusIn(name, disk, incarnation)),
      (other, generation) =>
        this.#isUp(other) && this.#diskOf(other)?.store.served?.generation === generation,
    );
    const founder = served === undefined ? "" : served.founder || (format?.identity ?? "");
    const trustedClusters = [...this.trusted];
    disk.store.committed = committed;
    const meta = committed === undefined ? {} : { committed, metaGeneration: committed.generation };
    return { ...status, ...meta, servesSites: true, founder, trustedClusters, sites };
  }

  format(disk: Disk, collection: string, identity: string): void {
    this.#incarnations += 1;
    const incarnation = `store-${this.#incarnations}`;
    disk.store.doFormat({ collection, identity, ordinal: disk.ordinal, incarnation });
  }

  propose(disk: Disk, expected: bigint, wanted: CollectionSpec): void {
    const { store } = disk;
    this.#requireLeader(disk, expected === 0n);
    const current = store.committed;
    if (expected !== (current?.generation ?? 0n)) throw new MemberError("GENERATION_CONFLICT");
    const problem = checkSpec(wanted) ?? (current && checkTransition(current, wanted));
    if (problem !== undefined) {
      this.#violate(`valid-proposals: generation ${expected + 1n}: ${problem.message}`);
      throw new MemberError(problem.message);
    }
    if (current === undefined && this.committed !== undefined) {
      this.#violate("one-history: a second first generation was proposed");
    }
    if (!store.doPropose(expected, wanted) || store.committed === undefined) return;
    this.onCommit(store.committed);
    this.committed = store.committed;
    this.tick();
  }

  adopt(disk: Disk, spec: CollectionSpec): void {
    this.#requireLeader(disk, true);
    if (!disk.store.doAdopt(spec)) return;
    const heard = [...this.disks.values()].find(
      ({ site, frozen }) =>
        frozen !== undefined &&
        this.trusted.has(site) &&
        spec.sites.some(({ environment }) => environment === site),
    );
    if (heard !== undefined) this.#violate(`fenced-adoption: ${heard.site} is not revoked`);
    this.committed = spec;
    this.tick();
  }

  apply(disk: Disk, spec: CollectionSpec): void {
    if (disk.frozen !== undefined) throw this.#strayCall(disk);
    const incarnation = disk.store.format?.incarnation ?? "";
    if (!disk.store.doApply(spec) || spec.shardType === "Mst") return;
    for (const { partition, members, founders } of spec.partitions) {
      if (!this.groups.has(partition) && founders.includes(incarnation)) {
        this.#found(partition, founders);
      }
      const wanted = { generation: spec.generation, members: incarnationsOf(spec, members) };
      this.groups.get(partition)?.tell(incarnation, wanted);
    }
  }

  /** A former voter deletes its log, because the hub has found all voters to be lost. */
  abandon(disk: Disk): void {
    if (this.groups.get("meta")?.isAlive === true) {
      this.#violate("one-meta-group: a former voter was told that a live group is lost");
    }
    if (this.hasMissedRemoval(disk)) disk.store.committed = undefined;
  }

  /** Every Raft group makes one step, and the voters that run learn what is committed. */
  tick(): void {
    const meta = this.groups.get("meta");
    const { committed } = this;
    const informed = [...this.disks.values()].filter((disk) => !this.hasMissedRemoval(disk));
    for (const group of this.groups.values()) group.look();
    // A voter that witnesses its removal deletes its log. One that is away keeps it.
    for (const { store } of informed.filter((disk) => this.hasMissedRemoval(disk))) {
      if (this.#isUp(store.format?.incarnation ?? "")) store.committed = undefined;
      else this.onMissedRemoval();
    }
    if (meta?.leader === undefined || committed === undefined) return;
    const members = incarnationsOf(committed, committed.metaVoters);
    for (const { store, frozen } of this.disks.values()) {
      const incarnation = store.format?.incarnation ?? "";
      if (frozen !== undefined || !this.#isUp(incarnation)) continue;
      const isVoter = this.#hasJoinedMeta(store, incarnation);
      if (isVoter) {
        store.committed = committed;
        meta.tell(incarnation, { generation: committed.generation, members });
      } else if (knowsItHasNoVote(store)) store.committed = undefined;
    }
  }

  /** Lists the roles for which a store is needed: its partitions, and "meta" if it has a vote. */
  holdings({ store }: Disk): readonly (number | "meta")[] {
    const incarnation = store.format?.incarnation ?? "";
    const id = this.committed?.members.find((one) => one.incarnation === incarnation)?.id;
    const named = (this.committed?.partitions ?? []).filter(({ members, retiring }) =>
      [...members, ...retiring].some((member) => member === id),
    );
    const voting = [...this.groups].filter(([, group]) => group.voters.includes(incarnation));
    return [...named.map(({ partition }) => partition), ...voting.map(([name]) => name)];
  }

  /** Whether the class can go on without these stores, by a majority or by adoption. */
  survivesWithout(disks: readonly Disk[]): boolean {
    const gone = new Set(disks.map(({ store }) => store.format?.incarnation));
    const isLeft = (member: string): boolean => !gone.has(member) && this.#exists(member);
    const hasMajority = (voters: readonly string[]): boolean =>
      2 * voters.filter(isLeft).length > voters.length;
    const { committed } = this;
    const meta = this.groups.get("meta");
    if (committed === undefined || meta?.isAlive !== true) return false;
    const others = [...this.disks.values()].filter(({ store }) =>
      isLeft(store.format?.incarnation ?? ""),
    );
    const mayAdopt =
      !incarnationsOf(committed, committed.metaVoters).some(isLeft) &&
      others.every(({ store }) => !meta.holds(store.format?.incarnation ?? "")) &&
      others.every(({ store }) => store.served?.generation === committed.generation);
    const arePartitionsLeft = committed.partitions.every(({ partition, members }) => {
      const stores = incarnationsOf(committed, members);
      if (committed.shardType !== "Raft") return stores.some(isLeft);
      return hasMajority(stores) && hasMajority(this.groups.get(partition)?.voters ?? []);
    });
    return arePartitionsLeft && others.length > 0 && (mayAdopt || hasMajority(meta.voters));
  }

  /** True if the meta group has removed this member, which still has its log. */
  hasMissedRemoval({ store, frozen }: Disk): boolean {
    const isOut = this.groups.get("meta")?.holds(store.format?.incarnation ?? "") === false;
    return isOut && frozen === undefined && store.committed !== undefined;
  }

  /** A member answers only the sites that its own generation lists. */
  #contactsOf({ site: own, store: { served } }: Disk): SiteContact[] {
    return (served?.sites ?? []).flatMap(({ number: site, environment }) => {
      const members = served?.members.filter(({ ordinal }) => siteNumberOf(ordinal) === site) ?? [];
      if (environment === own || members.length === 0) return [];
      const answers = members
        .flatMap(
          ({ ordinal }) => this.reach(own, addressOf(environment, ordinal))?.store.served ?? [],
        )
        .filter(({ sites }) => sites.some((one) => one.environment === own));
      const generation = BigInt(Math.max(0, ...answers.map((one) => Number(one.generation))));
      return create(SiteContactSchema, { site, reachable: answers.length > 0, generation });
    });
  }

  #statusIn(name: number | "meta", disk: Disk, incarnation: string): MemberStatus["meta"] {
    if (name === "meta" && this.hasMissedRemoval(disk)) {
      return create(RaftStatusSchema, { role: RaftRole.FOLLOWER });
    }
    if (name === "meta" && !this.#hasJoinedMeta(disk.store, incarnation)) return undefined;
    return this.groups.get(name)?.statusOf(incarnation);
  }

  /** A member opens its replica of the meta group once it has founded it or serves a generation. */
  #hasJoinedMeta(store: MemberStore, incarnation: string): boolean {
    const meta = this.groups.get("meta");
    if (meta?.holds(incarnation) !== true) return false;
    return store.served !== undefined || meta.voters.includes(incarnation);
  }

  #requireLeader(disk: Disk, mayFound: boolean): void {
    if (disk.frozen !== undefined) throw this.#strayCall(disk);
    const incarnation = disk.store.format?.incarnation;
    if (incarnation === undefined) throw new MemberError("STORE_EMPTY");
    const meta = this.groups.get("meta");
    if (meta?.leader === incarnation) return;
    const hasLog = meta?.holds(incarnation) === true || this.hasMissedRemoval(disk);
    if (hasLog || !mayFound) throw new MemberError("NOT_LEADER");
    if (meta?.isAlive === true) this.#violate("one-meta-group: a second one was founded");
    this.#found("meta", [incarnation]);
  }

  #strayCall({ site, ordinal }: Disk): MemberError {
    this.#violate(`abandoned-untouched: member ${ordinal} in ${site} was called`);
    return new MemberError("OTHER_HISTORY");
  }

  #found(name: number | "meta", founders: readonly string[]): void {
    const members = {
      isUp: (member: string) => this.#isUp(member),
      exists: (member: string) => this.#exists(member),
      isResigned: () => false,
      changed: () => undefined,
      schedule: () => undefined,
    };
    this.groups.set(name, new SimGroup(members, this.#dice, founders));
  }

  #diskOf(incarnation: string): Disk | undefined {
    for (const disk of this.disks.values()) {
      if (disk.store.format?.incarnation === incarnation && disk.frozen === undefined) return disk;
    }
    return undefined;
  }

  #exists(incarnation: string): boolean {
    return this.#diskOf(incarnation) !== undefined;
  }

  #isUp(incarnation: string): boolean {
    const disk = this.#diskOf(incarnation);
    return disk?.isRunning === true && !this.cut.has(disk.site);
  }
}

/** The address of a member. */
export function addressOf(site: string, ordinal: number): string {
  return `${site}/${ordinal}`;
}

/** Such a member asks the leader whether it was removed. */
function knowsItHasNoVote({ served, committed, format }: MemberStore): boolean {
  const newest = (served?.generation ?? 0n) > (committed?.generation ?? 0n) ? served : committed;
  const voters = newest === undefined ? [] : incarnationsOf(newest, newest.metaVoters);
  return !voters.includes(format?.incarnation ?? "");
}

function incarnationsOf(spec: CollectionSpec, ids: readonly bigint[]): readonly string[] {
  return ids.flatMap((id) => spec.members.find((member) => member.id === id)?.incarnation ?? []);
}

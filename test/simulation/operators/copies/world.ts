// The real RawstorVolume controller over an API server in the process, with simulated disks and
// clients. It checks the rules of redundancy and pace after every step.
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import type {
  MapCopy,
  RawstorMap,
  RawstorMapSpec,
  RawstorVolume,
} from "#api/rawstor/v1alpha1/index.ts";
import { OST_TARGET, RAWSTOR_MAP, RAWSTOR_VOLUME } from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, copiesIn, isInPlace } from "#api/workload/rawstor/volume/volume-map.ts";
import { hasSnapshotWork } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import { stripeIdsOf } from "#api/workload/rawstor/volume/volume-stripes.ts";
import { MAP, VOLUME } from "#controllers/rawstor-volume/observe.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import { Manager, type KubeObject, type Live } from "#controllers/runtime/index.ts";
import {
  Dice,
  FakeApiServer,
  fakeWorld,
  memoryLogger,
} from "#controllers/runtime/testing/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";

import { Disk, hostOf } from "./disk.ts";
import { Holder } from "./holder.ts";

/** The number of bytes in one GiB. */
export const GIB = 2 ** 30;
const STEP_MS = 10_000;
const NAMESPACE = "default";

/** The settings of a {@link CopiesWorld}. */
export interface CopiesOptions {
  readonly seed?: number;
  readonly rebalance?: boolean;
  /** The chance that a target reports in a step, and that a client's rebuild proceeds. */
  readonly reportChance?: number;
  readonly progressChance?: number;
}

/** Disks, volumes and the operator. Time passes only in {@link CopiesWorld.run}. */
export class CopiesWorld {
  readonly clock = fakeWorld().clock;
  readonly server = new FakeApiServer({
    clock: this.clock,
    kinds: [RAWSTOR_VOLUME, RAWSTOR_MAP, OST_TARGET],
  });
  readonly disks = new Map<string, Disk>();
  readonly violations = new Set<string>();
  /** The moves that have begun, as `REASON VOLUME FROM TO`. */
  readonly moves: string[] = [];
  readonly #options: CopiesOptions;
  readonly #dice: Dice;
  /** The maps as of the last check. */
  readonly #seen = new Map<string, RawstorMapSpec>();
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;

  constructor(options: CopiesOptions = {}) {
    const { seed = 1, rebalance = false } = options;
    this.#options = options;
    this.#dice = new Dice(seed);
    const { clock, server: cluster } = this;
    const parts = { cluster, logger: memoryLogger(), clock, timers: clock, rng: seededRng(seed) };
    const manager = new Manager({ name: "rawstor-operator", identity: "pod-0", ...parts });
    const port = new OperatorVolumePort(manager.client);
    manager.add(rawstorVolumeController({ replaceAfterMs: 300_000, rebalance }, port));
    this.#running = manager.run(this.#stopping.signal);
  }

  addDisk(name: string, capacityGiB: number): Disk {
    const disk = new Disk(this.server, name, capacityGiB * GIB);
    this.disks.set(name, disk);
    disk.report(this.clock.nowMs());
    return disk;
  }

  addVolume(name: string, sizeGiB: number, policy: object = {}): void {
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume" };
    const spec = { size: `${sizeGiB * 1024}Mi`, policy };
    const volume = { ...head, metadata: { namespace: NAMESPACE, name }, spec };
    this.server.userApply(RAWSTOR_VOLUME, volume as KubeObject);
  }

  patchVolume(name: string, patch: object): void {
    this.server.userPatch(RAWSTOR_VOLUME, { namespace: NAMESPACE, name }, patch);
  }

  /** Sets the annotation that moves a copy, or removes it. */
  requestMove(name: string, value: string | null): void {
    this.patchVolume(name, { metadata: { annotations: { "rawstor.io/move-copy": value } } });
  }

  requestSnapshot(name: string, id: string): void {
    const [map] = this.mapsOf(name);
    const outcome =
      map && changeMap(map.spec, { kind: "request-snapshot", snapshot: { id, name: id } });
    if (map !== undefined && outcome?.kind === "changed") this.#store(map, outcome.spec);
  }

  volume(name: string): Live<RawstorVolume> | undefined {
    return this.server.read(VOLUME, { namespace: NAMESPACE, name });
  }

  /** The maps of the volume's stripes. */
  mapsOf(name: string): readonly Live<RawstorMap>[] {
    const read = (id: string) => this.server.read(MAP, { namespace: "", name: id });
    const first = read(this.volume(name)?.metadata.uid ?? "");
    if (first === undefined) return [];
    return stripeIdsOf(first.metadata.name, first.spec).flatMap((id) => read(id) ?? []);
  }

  get maps(): readonly Live<RawstorMap>[] {
    return this.server.readAll(MAP);
  }

  /** Lets time pass, or less if `isMet` comes true. Returns whether it has. */
  async run(seconds: number, isMet = (): boolean => false): Promise<boolean> {
    const { reportChance = 1, progressChance = 1 } = this.#options;
    for (let passedMs = 0; passedMs < seconds * 1_000 && !isMet(); passedMs += STEP_MS) {
      if (this.#isAtWork) {
        for (const { metadata } of this.server.readAll(VOLUME))
          this.#work(metadata.name, progressChance);
        this.#check();
      }
      for (const disk of this.disks.values()) {
        if (this.#dice.chance(reportChance)) disk.report(this.clock.nowMs());
      }
      await this.clock.advance(STEP_MS);
      if (!this.#isAtWork) continue;
      this.#check();
      this.#checkStatus();
    }
    return isMet();
  }

  async end(): Promise<void> {
    this.#stopping.abort();
    for (let turn = 0; turn < 40; turn += 1) await this.clock.advance(1_000);
    await this.#running;
  }

  /** Whether a client has anything to do. Most steps have nothing, and skipping them saves time. */
  get #isAtWork(): boolean {
    return (
      [...this.disks.values()].some(({ isDown }) => isDown) ||
      this.maps.some(({ spec }) => !isDone(spec) || spec.copies.length > spec.policy.copies)
    );
  }

  #work(name: string, progressChance: number): void {
    const maps = this.mapsOf(name);
    if (maps.length < (maps[0]?.spec.stripe?.count ?? 1)) return;
    const stripes = maps.map((map) => ({ map, holder: new Holder(map, this.disks) }));
    for (const { holder } of stripes) holder.step(this.#dice.chance(progressChance));
    Holder.snapshot(stripes.map(({ holder }) => holder));
    for (const { map, holder } of stripes) {
      if (holder.spec !== map.spec) this.#store(map, holder.spec);
      if (holder.trouble === map.status?.work?.trouble) continue;
      const status = { work: holder.trouble === undefined ? null : { trouble: holder.trouble } };
      this.server.userPatch(RAWSTOR_MAP, { namespace: "", name: holder.id }, { status }, "status");
    }
  }

  #store({ metadata, spec: before }: Live<RawstorMap>, after: RawstorMapSpec): void {
    const gone = Object.keys(before).filter((field) => !(field in after));
    const spec = { ...after, ...Object.fromEntries(gone.map((field) => [field, null])) };
    this.server.userPatch(RAWSTOR_MAP, { namespace: "", name: metadata.name }, { spec });
  }

  #check(): void {
    const { maps } = this;
    for (const { metadata, spec } of maps) {
      const before = this.#seen.get(metadata.name) ?? spec;
      this.#seen.set(metadata.name, spec);
      const name = spec.volume?.name ?? "";
      const isUp = ({ target }: MapCopy): boolean => this.disks.get(target)?.isDown === false;
      const spread = (one: RawstorMapSpec): number =>
        hostCount(copiesIn(one, "Current").filter(isUp));
      if (before.epoch > 0 && spread(spec) < Math.min(spread(before), spec.policy.copies)) {
        this.violations.add(`redundancy: ${name} has given up a copy that it needs`);
      }
      for (const { target, move } of spec.copies) {
        if (move === undefined || before.copies.some((one) => one.target === target)) continue;
        this.moves.push(`${move.reason} ${name} ${move.from} ${target}`);
      }
    }
    for (const name of this.disks.keys()) {
      const sizes = maps.flatMap(({ spec }) =>
        spec.copies
          .filter(({ move, retiring }) => move?.reason === "Rebalancing" && retiring !== true)
          .filter(({ target, move }) => target === name || move?.from === name)
          .map(() => spec.sizeBytes),
      );
      if (sizes.length > 8 || sizes.filter((bytes) => bytes >= 2 * GIB).length > 2) {
        this.violations.add(`pace: ${name} takes part in ${sizes.length} moves`);
      }
    }
  }

  #checkStatus(): void {
    for (const { metadata, status } of this.server.readAll(VOLUME)) {
      const redundant = status?.conditions?.find(({ type }) => type === "Redundant");
      const isShort = ({ spec }: RawstorMap): boolean =>
        hostCount(copiesIn(spec, "Current")) < spec.policy.copies;
      if (redundant?.status === "True" && this.mapsOf(metadata.name).some(isShort)) {
        this.violations.add(`status: ${metadata.name} is Redundant with too few hosts`);
      }
    }
  }
}

/** Whether the map has its copies, its size and its snapshots. */
export function isDone(spec: RawstorMapSpec): boolean {
  return isInPlace(spec) && spec.growToBytes === undefined && !hasSnapshotWork(spec);
}

function hostCount(copies: readonly MapCopy[]): number {
  return new Set(copies.map(({ target }) => hostOf(target))).size;
}

import type {
  MapWork,
  OstTarget,
  RawstorMap,
  RawstorMapSpec,
  SnapshotSpace,
} from "#api/rawstor/v1alpha1/index.ts";
import { changeMap, type MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { MapRefusedError, type MapStore } from "#workloads/mds/maps.ts";

/** The map of one volume in memory, as the map service has it in the cluster's API. */
export class OneMapStore implements MapStore {
  /** The current map. */
  map: RawstorMap;
  readonly #id: string;
  readonly #nodes: Readonly<Record<string, string>>;
  readonly #listeners = new Set<(id: string) => void>();

  /** `nodes`: the node of each target that exists. */
  constructor(id: string, spec: RawstorMapSpec, nodes: Readonly<Record<string, string>>) {
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorMap" } as const;
    this.map = { ...head, metadata: { name: id }, spec };
    this.#id = id;
    this.#nodes = nodes;
  }

  get(id: string): RawstorMap | undefined {
    return id === this.#id ? this.map : undefined;
  }

  read(id: string): Promise<RawstorMap> {
    if (id !== this.#id) throw new MapRefusedError("Missing", "there is no such volume");
    return Promise.resolve(this.map);
  }

  list(): readonly RawstorMap[] {
    return [this.map];
  }

  targets(): readonly OstTarget[] {
    return Object.entries(this.#nodes).map(
      ([name, nodeName]) => ({ metadata: { name }, spec: { nodeName } }) as OstTarget,
    );
  }

  watch(listener: (id: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  change(id: string, change: MapChange): Promise<RawstorMapSpec> {
    if (id !== this.#id) throw new MapRefusedError("Missing", "there is no such volume");
    const outcome = changeMap(this.map.spec, change);
    if (outcome.kind === "refused") throw new MapRefusedError(outcome.reason, outcome.message);
    if (outcome.kind === "changed") this.map = { ...this.map, spec: outcome.spec };
    for (const tell of this.#listeners) tell(id);
    return Promise.resolve(this.map.spec);
  }

  async confirmObjects(): Promise<boolean> {
    await this.change(this.#id, { kind: "made" });
    return true;
  }

  report(_id: string, work: MapWork | undefined): Promise<void> {
    this.map = {
      ...this.map,
      ...(work === undefined ? {} : { status: { ...this.map.status, work } }),
    };
    return Promise.resolve();
  }

  reportSnapshots(_id: string, snapshots: readonly SnapshotSpace[]): Promise<void> {
    this.map = { ...this.map, status: { ...this.map.status, snapshots } };
    return Promise.resolve();
  }

  finish(): Promise<void> {
    return Promise.resolve();
  }
}

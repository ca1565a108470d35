// The kube objects that the stream has delivered, and whether each kind is up to date.
import type { KubeResource, StatusBase } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection, OPackage } from "#api/oaas/v1alpha1/index.ts";
import type {
  OstTarget,
  RawstorMap,
  RawstorVolume,
  S3Bucket,
  S3Key,
  S3Store,
} from "#api/rawstor/v1alpha1/index.ts";
import type { ResourceEvent } from "#cli/console/protocol.ts";

/** A kube object of any kind. */
export type Item = Omit<KubeResource<unknown, StatusBase>, "spec">;

/** The kinds whose fields the pages read. */
export interface Kinds {
  readonly OPackage: OPackage;
  readonly ClassRuntime: ClassRuntime;
  readonly OdgmCollection: OdgmCollection;
  readonly Node: Item & { readonly spec?: { readonly unschedulable?: boolean } };
  readonly OstTarget: OstTarget;
  readonly RawstorVolume: RawstorVolume;
  readonly RawstorMap: RawstorMap;
  readonly S3Store: S3Store;
  readonly S3Bucket: S3Bucket;
  readonly S3Key: S3Key;
}

/** The state of the stream. `refused` is final: the server does not accept the token. */
export type Link = "connecting" | "live" | "lost" | "refused";

/** An event of the server, or a change of the stream's state. */
export type ClusterEvent = ResourceEvent | { readonly type: "link"; readonly link: Link };

/** Why the objects of a kind are missing or out of date. */
export interface Gap {
  readonly reason: Extract<ResourceEvent, { type: "unavailable" }>["reason"] | "Disconnected";
  readonly message: string;
}

interface Kind {
  readonly items: ReadonlyMap<string, Item>;
  readonly gap?: Gap;
}

/** The known kube objects by kind. A kind is absent until its first event. */
export interface Cluster {
  readonly link: Link;
  readonly kinds: ReadonlyMap<string, Kind>;
}

/** The state before the first event. */
export const EMPTY_CLUSTER: Cluster = { link: "connecting", kinds: new Map() };

const DISCONNECTED: Gap = { reason: "Disconnected", message: "The stream of updates was lost." };
const ORDER = new Intl.Collator("en", { numeric: true });

/** Identifies an object within its kind. */
export function keyOf({ metadata }: Item): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

/**
 * Applies events, copying each changed kind only once. After a lost stream, a kind has a gap until
 * its next list.
 */
export function applyEvents(cluster: Cluster, events: readonly ClusterEvent[]): Cluster {
  let { link } = cluster;
  const kinds = new Map(cluster.kinds);
  const copies = new Map<string, Map<string, Item>>();
  for (const event of events) {
    if (event.type === "link") {
      link = event.link;
      if (link !== "live") markDisconnected(kinds);
      continue;
    }
    const known = kinds.get(event.kind);
    const items = copies.get(event.kind) ?? new Map(known?.items);
    copies.set(event.kind, items);
    if (event.type === "list") {
      items.clear();
      for (const item of event.items) items.set(keyOf(item), item);
      kinds.set(event.kind, { items });
    } else if (event.type === "unavailable") {
      if (event.reason === "NotInstalled") items.clear();
      kinds.set(event.kind, { items, gap: event });
    } else {
      if (event.type === "put") items.set(keyOf(event.item), event.item);
      else items.delete(keyOf(event.item));
      kinds.set(event.kind, { ...known, items });
    }
  }
  return { link, kinds };
}

function markDisconnected(kinds: Map<string, Kind>): void {
  for (const [name, kind] of kinds) kinds.set(name, { ...kind, gap: kind.gap ?? DISCONNECTED });
}

type ItemOf<K> = K extends keyof Kinds ? Kinds[K] : Item;

/** The objects of a kind, by namespace and name. */
export function itemsOf<K extends string>(cluster: Cluster, kind: K): readonly ItemOf<K>[] {
  return [...(cluster.kinds.get(kind)?.items ?? [])]
    .sort(([a], [b]) => ORDER.compare(a, b))
    .map(([, item]) => item as ItemOf<K>);
}

/** One object; cluster-scoped kinds take no namespace. */
export function findItem<K extends string>(
  cluster: Cluster,
  kind: K,
  name: string,
  namespace = "",
): ItemOf<K> | undefined {
  return cluster.kinds.get(kind)?.items.get(`${namespace}/${name}`) as ItemOf<K> | undefined;
}

/** Narrows an object to its kind. */
export function isKind<K extends keyof Kinds>(item: Item, kind: K): item is Kinds[K] {
  return item.kind === kind;
}

/** Whether a kind has been listed and is still watched. */
export function isCurrent(cluster: Cluster, kind: string): boolean {
  return cluster.kinds.has(kind) && cluster.kinds.get(kind)?.gap === undefined;
}

/** All objects that report their health. A RawstorMap has no conditions. */
export function reportingItems(cluster: Cluster): readonly Item[] {
  const kinds = [...cluster.kinds.keys()].filter((kind) => kind !== "RawstorMap");
  return kinds.sort().flatMap((kind) => itemsOf(cluster, kind));
}

/** Filters out the kinds that are known not to be installed in the cluster. */
export function installed(
  cluster: Cluster,
  kinds: readonly string[] = [...cluster.kinds.keys()],
): readonly string[] {
  return kinds.filter((kind) => cluster.kinds.get(kind)?.gap?.reason !== "NotInstalled");
}

const EXPECTED_KINDS = [
  ...["OPackage", "ClassRuntime", "OdgmCollection", "OdgmGroup", "OdgmBackup", "OdgmRestore"],
  ...[
    "Environment",
    "Issuer",
    "Node",
    "OstTarget",
    "RawstorVolume",
    "S3Store",
    "S3Bucket",
    "S3Key",
  ],
];

/** Whether every installed kind that reports health has been listed and is still watched. */
export function isComplete(cluster: Cluster): boolean {
  return installed(cluster, EXPECTED_KINDS).every((kind) => isCurrent(cluster, kind));
}

// What users have written about their data: the history of their own objects, and what each version
// says of a class. Nothing here reads a child's policy, or shares code with the controllers.
import { LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection, OPackage } from "#api/oaas/v1alpha1/index.ts";
import { collectionNameOf } from "#api/oaas/v1alpha1/index.ts";
import type { Live } from "#controllers/runtime/index.ts";

import { COLLECTIONS, PACKAGES, RUNTIMES } from "./kinds.ts";
import type { World } from "./world.ts";

/** An object that a user wrote. */
export type Root = Live<OPackage> | Live<ClassRuntime> | Live<OdgmCollection>;

/** The data of a class. In a grid, it belongs to no particular deployment. */
export interface Data {
  readonly class: string;
  /** The deployment's name and environment. */
  readonly deployment?: string | undefined;
}

/** A state of a root. */
export interface Version {
  readonly root: Root;
  readonly isDeleted: boolean;
}

const ROOT_KINDS = [PACKAGES, RUNTIMES, COLLECTIONS].map(({ plural }) => plural);

/** Whether a user wrote this object. */
export function isRoot(plural: string, { metadata }: Live): boolean {
  return ROOT_KINDS.includes(plural) && metadata.annotations?.["oaas.io/owner"] === undefined;
}

/** The entries of a root's spec for this class, with their policies. */
function entriesOf(root: Root, cls: string): readonly (Data & { readonly isDelete: boolean })[] {
  const { spec, metadata } = root;
  if ("class" in spec || "collection" in spec) {
    const own = "class" in spec ? spec.class : spec.collection;
    return own === cls ? [{ class: cls, isDelete: spec.deletionPolicy === "Delete" }] : [];
  }
  return (spec.deployments ?? [])
    .filter((one) => `${metadata.name}.${one.class}` === cls)
    .map(({ name, deletionPolicy, environments: [environment = "default"] = [] }) => ({
      class: cls,
      deployment: `${name} ${environment}`,
      isDelete: deletionPolicy === "Delete",
    }));
}

/** The history of all roots. */
export class Roots {
  /** The states of each root by uid, in order. */
  readonly #versions = new Map<string, Version[]>();
  /** For each root, the index of its state when an operator last asked the API server for it. */
  readonly #readFrom = new Map<string, number>();
  /** The deployment of each OdgmCollection that a package has made, by the collection's name. */
  readonly #deployments = new Map<string, string | undefined>();

  readonly #server: World["sim"]["server"];

  constructor({ sim }: World) {
    this.#server = sim.server;
    sim.server.storage.subscribe(({ kind, type, stored }) => {
      const root = stored.object as unknown as Root;
      const { namespace = "", name, uid, labels, deletionTimestamp } = root.metadata;
      if (kind.plural === RUNTIMES.plural) {
        const { [LABELS.instance]: deployment, [LABELS.environment]: environment } = labels ?? {};
        const key = deployment && `${deployment} ${environment ?? ""}`;
        this.#deployments.set(collectionNameOf(namespace, name), key);
      }
      if (!isRoot(kind.plural, root)) return;
      const isDeleted = type === "DELETED" || deletionTimestamp !== undefined;
      this.#versions.set(uid, [...(this.#versions.get(uid) ?? []), { root, isDeleted }]);
    });
    sim.witnesses.push((_process, { method, path }) => {
      if (method !== "GET") return;
      for (const [uid, versions] of this.#versions) {
        const { kind = "", metadata } = versions[0]?.root ?? {};
        if (!path.endsWith(`/${kind.toLowerCase()}s/${metadata?.name ?? ""}`)) continue;
        this.#readFrom.set(uid, versions.length - 1);
      }
    });
  }

  /** The data that the OdgmCollection of this name holds on stores of its own. */
  dataOf(collection: string, cls: string): Data {
    return { class: cls, deployment: this.#deployments.get(collection) };
  }

  /**
   * Whether the newest root of this class asks for the erasure of the data. An edit cannot count
   * while a request is on its way, so any state since the operator's last direct read suffices.
   * Nor can a new root count that has replaced the one which the operator read last.
   */
  consents(data: Data): boolean {
    const roots = [...this.#versions].filter(([, all]) =>
      all.some(({ root }) => entriesOf(root, data.class).length > 0),
    );
    const read = roots.findLast(([uid]) => this.#readFrom.has(uid));
    const wasReadAlive = read !== undefined && this.#readFrom.get(read[0]) !== read[1].length - 1;
    return [...roots.slice(-1), ...(wasReadAlive ? [read] : [])].some(([uid, versions]) => {
      const recent = versions.slice(this.#readFrom.get(uid) ?? -1);
      const isGone = !this.#server.storage.has(uid);
      return recent.some((version) => asksForErasure(version, versions, data, isGone));
    });
  }
}

/** The user deleted the root under Delete, or removed a deployment that said Delete just before. */
function asksForErasure(
  version: Version,
  history: readonly Version[],
  data: Data,
  isGone: boolean,
): boolean {
  const isOwn = ({ deployment }: Data): boolean => (data.deployment ?? deployment) === deployment;
  const saysDelete = ({ root }: Version): boolean =>
    entriesOf(root, data.class).some((entry) => isOwn(entry) && entry.isDelete);
  const entries = entriesOf(version.root, data.class);
  if (entries.some(({ isDelete }) => !isDelete)) return false;
  const { annotations } = version.root.metadata;
  if (annotations?.["oaas.io/abandon"] === "true") return false;
  // While its finalizer holds the root, the orphans may be deleted before an operator sees them.
  const hasOrphaned = history.some(({ root }) => root.metadata.finalizers?.includes("orphan"));
  if (version.isDeleted) return saysDelete(version) && !(hasOrphaned && isGone);
  const { generation = 0 } = version.root.metadata;
  const preceding = history
    .slice(0, history.indexOf(version))
    .findLast(({ root }) => root.metadata.generation === generation - 1);
  return !entries.some(isOwn) && preceding !== undefined && saysDelete(preceding);
}

// The observation of one pass over a package, as plain data.

import { REASONS, type RemoteProblem } from "#api/meta/index.ts";
import {
  ASSUMED_AVAILABILITY,
  DEFAULT_ENVIRONMENT,
  effectiveEnvironment,
  isGivenUp,
  type ClassRuntime,
  type Environment,
  type OdgmCollection,
  type OdgmGroup,
  type OPackage,
  type OPackageSpec,
} from "#api/oaas/v1alpha1/index.ts";
import type { StampedData } from "#controllers/objects/index.ts";

/** All state that one reconcile pass has read. */
export interface ObservedPackage {
  readonly package: OPackage;
  /** The other packages of the namespace, by name. */
  readonly packages: ReadonlyMap<string, OPackage>;
  /** All Environments, by name; `default` may be missing and is then implied. */
  readonly environments: ReadonlyMap<string, Environment>;
  /** The ClassRuntimes of this package in all clusters that can be read, in any state. */
  readonly runtimes: readonly ClassRuntime[];
  /** The OdgmCollections of its grids. */
  readonly grids?: readonly OdgmCollection[];
  /** The ClassRuntimes in which other packages deploy classes of this one. */
  readonly foreignRuntimes?: readonly ForeignRuntime[];
  /** The OdgmGroups of its deployments. */
  readonly groups?: readonly OdgmGroup[];
  /** UID of this cluster. */
  readonly clusterUid?: string | undefined;
  /** True if the operator runs without `--sites`, and so works in no other cluster. */
  readonly isLocalOnly?: boolean;
  /** The other clusters that the package names or has used, by environment. */
  readonly remotes?: ReadonlyMap<string, ObservedRemote>;
  /** ConfigMaps with sources and bundle parts, by name. Read only if there are `remotes`. */
  readonly sources?: ReadonlyMap<string, SourceVersion>;
  /** The state of the package's anchor ConfigMap. Read only on deletion, if there are `remotes`. */
  readonly anchor?: "Owned" | "Released" | "Missing";
  /** Its data in this cluster. Read only on deletion, or if a deployment under Delete has left. */
  readonly stamped?: readonly StampedData[];
  /**
   * By name of a runtime that is about to be created: the traces of its retained data.
   * Read only for a single site in this cluster, outside of a grid.
   */
  readonly retained?: ReadonlyMap<
    string,
    { readonly replicasMax: number; readonly partitions?: number | undefined }
  >;
}

/** The package's namespace in another cluster. With a problem, the lists are empty. */
export interface ObservedRemote {
  readonly problem: RemoteProblem | undefined;
  /** The reason why the last write to that cluster failed. */
  readonly writeFailure: RemoteProblem | undefined;
  readonly runtimes: readonly ClassRuntime[];
  readonly copies: readonly SourceCopy[];
  /** The OdgmCollections of those runtimes. */
  readonly collections?: readonly OdgmCollection[];
}

/** Identifies the content of a ConfigMap with code. */
export interface SourceVersion {
  readonly uid: string;
  readonly resourceVersion: string;
}

/** The copy of a ConfigMap with code in another cluster. */
export interface SourceCopy {
  readonly name: string;
  readonly uid: string;
  /** Digest of the {@link SourceVersion} that was copied. */
  readonly digest: string | undefined;
}

/** A runtime of another package. */
export interface ForeignRuntime {
  /** Name of the OPackage that owns it. */
  readonly owner: string;
  readonly runtime: ClassRuntime;
}

/** Name of the observed package. */
export function packageName(observed: ObservedPackage): string {
  return observed.package.metadata.name ?? "";
}

/** True if the package may have objects in other clusters. */
export function usesRemotes({ remotes }: ObservedPackage): boolean {
  return (remotes?.size ?? 0) > 0;
}

/** The packages that can be referred to from the observed one, itself included. */
export function knownPackages(observed: ObservedPackage): ReadonlyMap<string, OPackageSpec> {
  const others = [...observed.packages].map(([name, other]) => [name, other.spec] as const);
  return new Map([...others, [packageName(observed), observed.package.spec]]);
}

/** Names of packages of the namespace that depend on the observed one, sorted. */
export function dependentsOf(observed: ObservedPackage): readonly string[] {
  const own = packageName(observed);
  return [...observed.packages]
    .filter(([, other]) => (other.spec.dependencies ?? []).some((d) => d.name === own))
    .filter(([, other]) => other.metadata.deletionTimestamp === undefined)
    .map(([name]) => name)
    .sort();
}

/** An environment in which a deployment can run, with the facts that planning needs. */
export interface Place {
  readonly name: string;
  readonly region: string | undefined;
  readonly zone: string | undefined;
  readonly cordoned: boolean;
  /**
   * The declared availability, else the assumed one. Plans use it, so that the same manifests
   * always give the same place and shard type, and find their retained data.
   */
  readonly availability: number;
  /** The observed availability, if none is declared. */
  readonly observedAvailability?: number | undefined;
  /** The number of its nodes, ready or not; undefined until it has reported one. */
  readonly nodes?: number | undefined;
  /** True if the environment is another cluster. */
  readonly remote: boolean;
  /** True for the default environment when no Environment object declares it. */
  readonly implied: boolean;
  /** UID of its cluster, if that is known. */
  readonly cluster?: string | undefined;
  /** Why its cluster can be neither read nor written now. */
  readonly problem?: RemoteProblem | undefined;
  /** True if the environment's data was given up with the annotation accept-data-loss. */
  readonly isGivenUp?: boolean;
}

/**
 * A placeholder for a site whose Environment no longer describes it. Nothing is written or deleted
 * there.
 */
export function absentPlace(name: string, cluster: string | undefined, message: string): Place {
  const problem = { reason: REASONS.Unreachable, message };
  return { ...plainPlace(name, cluster), remote: true, problem };
}

function plainPlace(name: string, cluster: string | undefined): Place {
  return {
    name,
    region: undefined,
    zone: undefined,
    cordoned: false,
    availability: Number(ASSUMED_AVAILABILITY),
    remote: false,
    implied: false,
    cluster,
  };
}

/** All environments in which the package can be placed, sorted by name. */
export function placesOf(observed: ObservedPackage): readonly Place[] {
  const found = [...observed.environments.values()]
    .filter((environment) => environment.metadata.deletionTimestamp === undefined)
    .map((environment) => placeOf(environment, observed));
  const implied: Place = { ...plainPlace(DEFAULT_ENVIRONMENT, observed.clusterUid), implied: true };
  const all = observed.environments.has(DEFAULT_ENVIRONMENT) ? found : [...found, implied];
  return all.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function placeOf(environment: Environment, { clusterUid, remotes }: ObservedPackage): Place {
  const { spec, status } = environment;
  const { name = "" } = environment.metadata;
  const remote = spec.kubeconfigSecretRef !== undefined;
  const unread = { reason: REASONS.Pending, message: "its cluster has not been read yet" };
  const seen = remotes?.get(name) ?? { problem: unread };
  const declared = spec.availability;
  const observed = status?.availabilitySource === "Observed" ? status.availability : undefined;
  return {
    name,
    region: spec.region,
    zone: spec.zone,
    cordoned: effectiveEnvironment(spec).cordoned,
    availability: Number(declared ?? ASSUMED_AVAILABILITY),
    observedAvailability:
      declared === undefined && observed !== undefined ? Number(observed) : undefined,
    nodes: status?.nodes === 0 ? undefined : status?.nodes,
    remote,
    implied: false,
    cluster: remote ? status?.site?.uid : clusterUid,
    problem: remote ? seen.problem : undefined,
    isGivenUp: isGivenUp(environment),
  };
}

import type { ConfigMap, Pod } from "kubernetes-types/core/v1.js";

import { errorReasons, type Logger } from "#api/base/index.ts";
import type { CollectionSpec } from "#api/gen/oaas-admin_pb.ts";
import { FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { podOwnerName } from "#api/workload/oaas/programs/odgm-names.ts";
import { SITE_ORDINALS } from "#api/workload/oaas/programs/odgm-sites.ts";
import { ODGM_PORTS } from "#api/workload/oaas/programs/odgm.ts";
import { ISSUERS } from "#controllers/issuer/observe.ts";
import { withExternalRoutes, type FunctionUrlSettings } from "#controllers/objects/index.ts";
import { collectionIdentity } from "#controllers/odgm-collection/plan/san.ts";
import type { CollectionKey, MemberTarget } from "#controllers/odgm-collection/port.ts";
import { COMPONENT, podSelector } from "#controllers/odgm-collection/render.ts";
import type { CacheView, Client, Live, Manager } from "#controllers/runtime/index.ts";
import { defineKind, KINDS, sleep, systemTimers, whenAborted } from "#controllers/runtime/index.ts";

import type { AddressBook } from "./addresses.ts";
import type { MemberClient } from "./grpc/member-client.ts";
import type { MemberPool } from "./grpc/member-pool.ts";
import type { ClusterIssuer } from "./issuers/cluster-issuer.ts";
import { issuerRoutes } from "./issuers/routes.ts";
import { CONFINEMENT_WATCHES, urlScopes, withStaticCredentials } from "./route-confinement.ts";
import { classGeneration, routedClasses, type OnRouteFailure } from "./routed.ts";
import { parseRoutesJson, routesFile, RouteTable } from "./routes.ts";
import { ServedGenerations } from "./served.ts";

const COLLECTION = defineKind<OdgmCollection>(ODGM_COLLECTION);
const RUNTIME = defineKind<ClassRuntime>(CLASS_RUNTIME);

/** Name and key of the ConfigMap that gateways start from. */
export const ROUTES_CONFIG_MAP = { name: "oaas-routes", key: "routes.json" } as const;

/** Voters of the meta group are among the members of the lowest ordinals in each site. */
const VOTERS_MAX = 5;
const RETRY_MS = 2_000;

/** Settings and ports of {@link Routing}. */
export interface RoutingOptions {
  readonly manager: Manager;
  readonly namespace: string;
  readonly clusterUid: string;
  /** A pool of its own: it watches only the first members of each collection. */
  readonly pool: MemberPool<MemberClient>;
  readonly addresses: AddressBook;
  readonly clusterIssuer: ClusterIssuer;
  readonly functionUrls?: FunctionUrlSettings;
  /** See `--require-collection-rules`. */
  readonly requireCollectionRules?: boolean | undefined;
  readonly log: Logger;
}

/**
 * Keeps the routing table of one replica: reads issuers, collections and the generations that their
 * meta groups committed. The leader also writes the table to ConfigMap `oaas-routes`, from which a
 * gateway starts while no operator is reachable.
 */
export class Routing {
  readonly table = new RouteTable();
  readonly #options: RoutingOptions;
  readonly #view: CacheView;
  readonly #written: CacheView;
  readonly #served: ServedGenerations;
  /** True while `keep` runs. A later update would open connections that stay open. */
  #isKeeping = false;
  #scheduled = false;
  /** The failures of the last update, so that each is logged once. */
  #failures: ReadonlySet<string> = new Set();

  constructor(options: RoutingOptions) {
    this.#options = options;
    this.#served = new ServedGenerations({
      ask: (target) => options.pool.call(target, (member) => member.served()),
      onChange: () => this.#schedule(),
      timers: systemTimers,
      log: options.log,
    });
    const pods = `${LABELS.component}=${COMPONENT}`;
    this.#view = options.manager.view([
      { kind: COLLECTION },
      { kind: RUNTIME },
      { kind: ISSUERS },
      { kind: KINDS.Pod, labelSelector: pods },
      ...(options.functionUrls?.restrictFunctionUrls === true ? CONFINEMENT_WATCHES : []),
    ]);
    this.#written = options.manager.view([
      {
        kind: KINDS.ConfigMap,
        namespaces: [options.namespace],
        fieldSelector: `metadata.name=${ROUTES_CONFIG_MAP.name}`,
      },
    ]);
  }

  /** Keeps the table until `signal` aborts. Runs on every replica. */
  async keep(signal: AbortSignal): Promise<void> {
    const { pool, addresses, clusterIssuer } = this.#options;
    await Promise.race([this.#synced(), whenAborted(signal)]);
    if (signal.aborted) return;
    const text = this.#writtenMap()?.data?.[ROUTES_CONFIG_MAP.key];
    const seed = text === undefined ? undefined : parseRoutesJson(text);
    if (seed !== undefined) this.table.seed(seed);
    clusterIssuer.seed(seed?.issuers ?? []);
    const stops = [
      this.#view.onChange(() => this.#schedule()),
      addresses.onChange(() => this.#schedule()),
      pool.subscribe(() => this.#schedule()),
      clusterIssuer.subscribe(() => this.#schedule()),
    ];
    this.#isKeeping = true;
    this.#update();
    await whenAborted(signal);
    for (const stop of stops) stop();
    this.#isKeeping = false;
    pool.close();
  }

  /** Writes the table whenever it changes until `signal` aborts. Runs on the leader. */
  async write(signal: AbortSignal, client: Client): Promise<void> {
    await Promise.race([this.#written.whenSynced(), whenAborted(signal)]);
    let wake: () => void = () => undefined;
    const stop = this.table.subscribe(() => wake());
    // Add the listener once, not per change, because it stays for as long as the operator runs.
    signal.addEventListener("abort", () => wake(), { once: true });
    while (!signal.aborted) {
      const changed = new Promise<void>((resolve) => (wake = resolve));
      const written = await this.#writeOnce(client);
      if (!written) await sleep(systemTimers, RETRY_MS, signal);
      else await changed;
    }
    stop();
  }

  async #synced(): Promise<void> {
    const { addresses } = this.#options;
    await Promise.all([
      this.#view.whenSynced(),
      this.#written.whenSynced(),
      addresses.whenSynced(),
    ]);
  }

  #writtenMap(): Live<ConfigMap> | undefined {
    const { namespace } = this.#options;
    return this.#written.reader.get(KINDS.ConfigMap, { namespace, name: ROUTES_CONFIG_MAP.name });
  }

  /** Writes the ConfigMap if it is outdated. Returns false if the write must be retried. */
  async #writeOnce(client: Client): Promise<boolean> {
    const table = this.table.current();
    if (table === undefined) return false;
    const { namespace, log } = this.#options;
    const { text, omitted } = routesFile(table);
    if (this.#writtenMap()?.data?.[ROUTES_CONFIG_MAP.key] === text) return true;
    const object = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: {
        name: ROUTES_CONFIG_MAP.name,
        namespace,
        labels: { [LABELS.managedBy]: "oaas-operator" },
      },
      data: { [ROUTES_CONFIG_MAP.key]: text },
    };
    try {
      await client.apply(KINDS.ConfigMap, object, { fieldManager: FIELD_MANAGERS.routes });
      if (omitted.length > 0) {
        log.warn("some routes do not fit into the ConfigMap", {
          classes: omitted.length,
          namespaces: [...new Set(omitted.map((route) => route.namespace))].join(", "),
          effect: "a gateway that starts while no operator is reachable does not serve them",
        });
      }
      return true;
    } catch (cause) {
      log.warn("routes could not be written, trying again", { error: errorReasons(cause) });
      return false;
    }
  }

  /** Schedules an update, so that all changes in one turn of the event loop produce one table. */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      if (this.#isKeeping) this.#update();
    });
  }

  #update(): void {
    const { clusterUid, pool, addresses, clusterIssuer, functionUrls = {} } = this.#options;
    const { requireCollectionRules, log } = this.#options;
    const { reader } = this.#view;
    const collections = reader.list(COLLECTION).map((one) => withExternalRoutes(one, functionUrls));
    const runtimes = reader.list(RUNTIME).map((one) => withStaticCredentials(one, functionUrls));
    pool.retain(collections.map(keyOf));
    this.#served.retain(collections.map((one) => collectionIdentity(clusterUid, keyOf(one))));
    const failures = new Set<string>();
    const onFailure: OnRouteFailure = ({ cls, namespace }, cause) => {
      const fields = { namespace, class: cls, error: errorReasons(cause) };
      const text = JSON.stringify(fields);
      if (!this.#failures.has(text)) log.error("a class is disabled: it cannot be routed", fields);
      failures.add(text);
    };
    const generationOf = (collection: OdgmCollection) => this.#generationOf(collection);
    const options = { requireCollectionRules, onFailure };
    const classes = routedClasses(runtimes, collections, generationOf, options);
    const issuers = issuerRoutes(reader.list(ISSUERS), clusterIssuer.current());
    const scopes = urlScopes(reader, functionUrls);
    this.table.update(classes, {
      clusterUid,
      addresses: addresses.current(),
      issuers,
      scopes,
      onFailure,
    });
    this.#failures = failures;
  }

  #generationOf(collection: OdgmCollection): CollectionSpec | undefined {
    const { pool } = this.#options;
    const key = { ...keyOf(collection), name: podOwnerName(collection) };
    const { status } = this.#view.reader.get(COLLECTION, key) ?? {};
    // The leader reports Ready from its own connections, while these may still be in backoff.
    pool.catchUp(key, BigInt(status?.assignmentGeneration ?? 0));
    const isSite = collection.spec.group !== undefined;
    const targets = this.#firstMembers(key, isSite);
    const views = pool.views(key, targets);
    const committed = pool.committed(key);
    const known = isSite ? this.#served.newest(targets, views, committed) : committed;
    return classGeneration(collection, known);
  }

  /**
   * The first members of a collection in this cluster. Routes then need no link to another cluster.
   */
  #firstMembers(key: CollectionKey, isSite: boolean): readonly MemberTarget[] {
    const identity = collectionIdentity(this.#options.clusterUid, key);
    return this.#view.reader
      .list(KINDS.Pod, { namespace: key.namespace, labels: podSelector(key.name) })
      .filter(running)
      .map((pod) => ({
        ordinal: ordinalOf(pod.metadata.name),
        address: `${bracketed(pod.status?.podIP ?? "")}:${ODGM_PORTS.admin}`,
        identity,
      }))
      .filter(({ ordinal }) => (isSite ? ordinal % SITE_ORDINALS : ordinal) < VOTERS_MAX);
  }
}

function ordinalOf(podName: string): number {
  return Number(/-(\d+)$/.exec(podName)?.[1] ?? "0");
}

function keyOf({ metadata }: OdgmCollection): CollectionKey {
  return { namespace: metadata.namespace ?? "", name: metadata.name ?? "" };
}

function running(pod: Live<Pod>): boolean {
  const { status, metadata } = pod;
  return (
    status?.phase === "Running" &&
    (status.podIP ?? "") !== "" &&
    metadata.deletionTimestamp === undefined
  );
}

function bracketed(ip: string): string {
  return ip.includes(":") ? `[${ip}]` : ip;
}

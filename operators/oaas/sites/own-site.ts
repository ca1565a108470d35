import { isDeepStrictEqual } from "node:util";

import type { ConfigMap } from "kubernetes-types/core/v1.js";

import { errorMessage, type Logger } from "#api/base/index.ts";
import { conditions } from "#api/meta/index.ts";
import { HUB_KEY, SITE_CONFIG_MAPS, type Environment } from "#api/oaas/v1alpha1/index.ts";
import type { Peer } from "#api/workload/oaas/programs/peers.ts";
import { ENVIRONMENTS } from "#controllers/environment/observe.ts";
import type { EnvironmentReport } from "#controllers/environment/plan/site.ts";
import type { CacheView, Manager } from "#controllers/runtime/index.ts";
import { KINDS, systemClock, systemTimers } from "#controllers/runtime/index.ts";

import { awaitedPeers } from "./acknowledgements.ts";
import { Alarm } from "./alarm.ts";
import { writeConfigMap } from "./config-maps.ts";
import type { KnownCluster, PeersOffer } from "./documents.ts";
import { DOCUMENT_KEY, encodeDocument, parsePeersOffer, parseSiteReport } from "./documents.ts";
import { acceptOffer, peersOf, type ClusterIdentity } from "./ledger.ts";
import { probeRelay } from "./probe-relay.ts";
import { RelayProbes } from "./relay-probes.ts";

/** A site renews oaas-site this often, so that its hub can tell that its operator runs. */
export const HEARTBEAT_MS = 60_000;
/**
 * The interval between checks. It also bounds the retry of a write and the publishing of a new CA.
 */
const RECHECK_MS = 2_000;

/** Settings of {@link OwnSite}. */
export interface OwnSiteOptions {
  readonly manager: Manager;
  readonly namespace: string;
  readonly clusterUid: string;
  /** Returns the CA bundle, or undefined until the CA is known. */
  readonly caBundle: () => string | undefined;
  readonly log: Logger;
}

/**
 * Tracks this cluster's hub and the peers that it trusts. Every replica watches the three
 * ConfigMaps. The leader publishes oaas-site, which also stores the peers.
 */
export class OwnSite {
  /** The probes of the peers' relays, which run during {@link publish}. */
  readonly relays = new RelayProbes({ probe: probeRelay, timers: systemTimers });
  readonly #options: OwnSiteOptions;
  readonly #view: CacheView;
  readonly #listeners = new Set<() => void>();
  /** Whether the caches are filled. Until then, the ConfigMaps only seem to be absent. */
  #isSynced = false;
  /**
   * The known clusters are also kept here, so that they stay trusted if oaas-site is deleted or
   * damaged.
   */
  #known: readonly KnownCluster[] = [];
  #peers: readonly Peer[] = [];
  /** Those of the hub's present offer; set together with `#known`. */
  #acknowledgements: PeersOffer["acknowledgements"];
  /** This cluster's own offer; set while this replica leads a hub. */
  #ownOffer: PeersOffer | undefined;

  constructor(options: OwnSiteOptions) {
    this.#options = options;
    const maps = Object.values(SITE_CONFIG_MAPS).map((name) => ({
      kind: KINDS.ConfigMap,
      namespaces: [options.namespace],
      fieldSelector: `metadata.name=${name}`,
    }));
    this.#view = options.manager.view([...maps, { kind: ENVIRONMENTS }]);
    this.#view.onChange(({ object }) => {
      if (object.kind === KINDS.ConfigMap.kind) this.#update();
    });
  }

  /** Resolves once {@link peers} is known. */
  async whenSynced(): Promise<void> {
    await this.#view.whenSynced();
    this.#isSynced = true;
    this.#update();
  }

  /** UID of this cluster's hub; its own UID if its administrator has named none. */
  get hub(): string {
    const named = this.#map(SITE_CONFIG_MAPS.hub);
    return named === undefined ? this.#options.clusterUid : (named.data?.[HUB_KEY]?.trim() ?? "");
  }

  /** This cluster's identity; undefined until the CA is known. */
  get identity(): ClusterIdentity | undefined {
    const { clusterUid: cluster, namespace } = this.#options;
    const caBundle = this.#options.caBundle();
    return caBundle === undefined ? undefined : { cluster, namespace, caBundle };
  }

  get known(): readonly KnownCluster[] {
    return this.#known;
  }

  /** The peer clusters; undefined until the ConfigMaps have been read. */
  get peers(): readonly Peer[] | undefined {
    return this.#isSynced ? this.#peers : undefined;
  }

  /** The peers that have not acknowledged this CA of the own cluster. */
  awaitedPeers(authority: string): readonly string[] {
    const cluster = this.#options.clusterUid;
    return awaitedPeers({ cluster, authority }, this.#known, this.#acknowledgements);
  }

  /** Calls the listener when the peers change. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Sets the offer from which a hub takes its own peers. Undefined withdraws the offer, but keeps
   * those peers.
   */
  offer(offer: PeersOffer | undefined): void {
    if (isDeepStrictEqual(offer, this.#ownOffer)) return;
    this.#ownOffer = offer;
    this.#update();
  }

  /** Keeps oaas-site up to date until `signal` aborts. For the leader, after the caches synced. */
  async publish(operatorVersion: string, signal: AbortSignal): Promise<void> {
    const alarm = new Alarm(systemTimers);
    const stops = [this.onChange(() => alarm.ring()), this.#view.onChange(() => alarm.ring())];
    stops.push(this.relays.onChange(() => alarm.ring()));
    while (!signal.aborted) {
      this.relays.follow(this.#known);
      try {
        await this.#write(operatorVersion, signal);
      } catch (cause) {
        const fields = { cause: errorMessage(cause) };
        if (!signal.aborted) this.#options.log.warn("oaas-site cannot be written", fields);
      }
      await alarm.wait(RECHECK_MS, signal);
    }
    for (const stop of stops) stop();
    this.relays.follow([]);
  }

  async #write(operatorVersion: string, signal: AbortSignal): Promise<void> {
    const { manager, namespace, clusterUid } = this.#options;
    const { identity, hub } = this;
    if (identity === undefined) return;
    const environments = this.#view.reader.list(ENVIRONMENTS).flatMap(reportOf);
    const relays = this.relays.results;
    const report = { ...identity, operatorVersion, hub, environments, peers: this.#known, relays };
    const beat = hub === clusterUid ? 0 : Math.floor(systemClock.nowMs() / HEARTBEAT_MS);
    const data = { [DOCUMENT_KEY]: encodeDocument(report), heartbeat: String(beat) };
    const name = SITE_CONFIG_MAPS.site;
    const present = this.#map(name);
    await writeConfigMap(manager.client, { namespace, name }, { present, data }, signal);
  }

  #update(): void {
    if (!this.#isSynced) return;
    const { clusterUid } = this.#options;
    const { hub } = this;
    const stored = this.#read(SITE_CONFIG_MAPS.site, parseSiteReport);
    const offer =
      hub === clusterUid ? this.#ownOffer : this.#read(SITE_CONFIG_MAPS.peers, parsePeersOffer);
    // The leader writes oaas-site, so its in-memory state is never older than the ConfigMap.
    const isStoredNewer = !this.#options.manager.isLeading || this.#known.length === 0;
    const before = stored?.cluster === clusterUid && isStoredNewer ? stored.peers : this.#known;
    const known = offer?.hub === hub ? acceptOffer(clusterUid, before, offer) : before;
    const peers = peersOf(known, hub);
    const next = [known, peers, offer?.hub === hub ? offer.acknowledgements : undefined] as const;
    if (isDeepStrictEqual(next, [this.#known, this.#peers, this.#acknowledgements])) return;
    [this.#known, this.#peers, this.#acknowledgements] = next;
    for (const listener of [...this.#listeners]) listener();
  }

  #read<T>(name: string, parse: (source: string | undefined) => T): T | undefined {
    const map = this.#map(name);
    try {
      return map === undefined ? undefined : parse(map.data?.[DOCUMENT_KEY]);
    } catch (cause) {
      this.#options.log.warn("a ConfigMap is ignored", { name, cause: errorMessage(cause) });
      return undefined;
    }
  }

  #map(name: string): ConfigMap | undefined {
    return this.#view.reader.get(KINDS.ConfigMap, { namespace: this.#options.namespace, name });
  }
}

/** The report on a local Environment; empty for a remote one or one that is not reconciled yet. */
function reportOf({ metadata, spec, status }: Environment): readonly EnvironmentReport[] {
  const ready = status?.conditions?.find(({ type }) => type === conditions.READY);
  if (spec.kubeconfigSecretRef !== undefined || ready === undefined) return [];
  const { nodes = 0, readyNodes = 0, availability = "", availabilitySource } = status ?? {};
  const observedAvailability = availabilitySource === "Observed" ? availability : "";
  const { name = "" } = metadata;
  const isReady = ready.status === "True";
  return [{ name, isReady, message: ready.message, nodes, readyNodes, observedAvailability }];
}

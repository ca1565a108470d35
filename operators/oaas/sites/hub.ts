import { isDeepStrictEqual } from "node:util";

import { REASONS, type RemoteProblem } from "#api/meta/index.ts";
import { DEFAULT_ENVIRONMENT, isGivenUp, type Environment } from "#api/oaas/v1alpha1/index.ts";
import { ENVIRONMENTS } from "#controllers/environment/observe.ts";
import type { ObservedRelay, ObservedSite } from "#controllers/environment/plan/site.ts";
import type { SitesPort } from "#controllers/environment/port.ts";
import type { CacheView, Manager, ObjectKey } from "#controllers/runtime/index.ts";
import { Remotes, whenAborted } from "#controllers/runtime/index.ts";

import type { PeersOffer } from "./documents.ts";
import { computeOffer, stillTrusting, trustedClusterOf } from "./ledger.ts";
import { Link, NOT_PROBED, type LinkOptions } from "./link.ts";
import { observedRelayOf } from "./observed-relay.ts";
import type { OwnSite } from "./own-site.ts";

/**
 * This cluster as a hub: one {@link Link} per Environment with a kubeconfig, while this replica
 * leads. It hands usable clusters to the controllers, and computes what all clusters shall trust.
 */
export class Hub implements SitesPort {
  /** The remote clusters by Environment name, for the controllers that work in them. */
  readonly remotes = new Remotes((name) => this.#unlinked(name));
  readonly #own: OwnSite;
  readonly #view: CacheView;
  readonly #linkOptions: LinkOptions;
  /** The links by Environment name; empty between leadership terms. */
  readonly #links = new Map<string, Link>();
  readonly #running = new Set<Promise<void>>();
  /** The observation for which each Environment was last woken. */
  readonly #told = new Map<string, ObservedSite>();
  /** The same for the relay, which local Environments have too. Replaced by `#wakeForRelays`. */
  #toldRelays: ReadonlyMap<string, ObservedRelay | undefined> = new Map();
  #offer: PeersOffer | undefined;
  #wake: ((key: ObjectKey) => void) | undefined;

  constructor(
    own: OwnSite,
    options: { readonly manager: Manager; readonly namespace: string; readonly clusterUid: string },
  ) {
    const { manager, namespace, clusterUid } = options;
    this.#own = own;
    this.#view = manager.view([{ kind: ENVIRONMENTS }]);
    this.#linkOptions = {
      manager,
      namespace,
      clusterUid,
      obeyedHub: () => own.hub,
      joined: () => [...this.#links.values()],
      known: () => own.known,
      offer: () => this.#offer,
      onChange: () => this.#spread(),
    };
  }

  start(wake: (key: ObjectKey) => void): () => void {
    this.#wake = wake;
    return () => (this.#wake = undefined);
  }

  observe(environment: Environment): ObservedSite {
    const { name = "", uid } = environment.metadata;
    const found = this.#links.get(name);
    const link = found?.environment.metadata.uid === uid ? found : undefined;
    const state = link?.state ?? NOT_PROBED;
    const problem = "reason" in state ? state : undefined;
    const report = problem === undefined ? link?.report : undefined;
    const named = (wanted: string) => report?.environments.find((one) => one.name === wanted);
    const isLost = link !== undefined && isGivenUp(environment);
    return {
      uid: link?.uid ?? environment.status?.site?.uid,
      problem,
      hasAnswered: link?.hasAnswered ?? false,
      operator: report && { version: report.operatorVersion, isSilent: link?.isSilent ?? false },
      report: named(name) ?? named(DEFAULT_ENVIRONMENT),
      trustedBy: isLost ? this.#trusting(link) : undefined,
    };
  }

  observeRelay({ metadata, spec }: Environment): ObservedRelay | undefined {
    const offer = this.#offer;
    if (offer === undefined) return undefined;
    const isLocal = spec.kubeconfigSecretRef === undefined;
    const cluster = isLocal ? offer.hub : this.#links.get(metadata.name ?? "")?.uid;
    const reports = [...this.#links.values()].flatMap(({ state, isSilent, report }) =>
      "reason" in state || isSilent || report === undefined ? [] : [report],
    );
    const own = { cluster: offer.hub, relays: this.#own.relays.results };
    return observedRelayOf(cluster, offer, [own, ...reports]);
  }

  /** Keeps the links until `signal` aborts. For the leader, after the caches synced. */
  async run(signal: AbortSignal): Promise<void> {
    const stop = this.#view.onChange(() => this.#follow());
    const stopRelays = this.#own.relays.onChange(() => this.#wakeForRelays());
    this.#follow();
    await whenAborted(signal);
    stop();
    stopRelays();
    for (const name of [...this.#links.keys()]) this.#unlink(name);
    this.#offer = undefined;
    this.#own.offer(undefined);
    await Promise.all(this.#running);
  }

  /** Gives each Environment with a kubeconfig its link, and ends the other links. */
  #follow(): void {
    const remote = this.#view.reader
      .list(ENVIRONMENTS)
      .filter(({ spec }) => spec.kubeconfigSecretRef !== undefined);
    for (const [name, { environment }] of this.#links) {
      const isThere = remote.some(({ metadata }) => metadata.uid === environment.metadata.uid);
      if (!isThere) this.#unlink(name);
    }
    const added: Link[] = [];
    for (const environment of remote) {
      const { name } = environment.metadata;
      let link = this.#links.get(name);
      if (link === undefined) {
        const uid = environment.status?.site?.uid ?? trustedClusterOf(this.#own.known, name);
        link = new Link(environment, uid, this.#linkOptions);
        this.#links.set(name, link);
        added.push(link);
      }
      if (!isDeepStrictEqual(link.environment.spec, environment.spec)) link.wake();
      link.environment = environment;
    }
    this.#spread();
    for (const link of added) {
      const running = link.run().finally(() => this.#running.delete(running));
      this.#running.add(running);
    }
  }

  #unlink(name: string): void {
    this.#links.get(name)?.stop();
    this.#links.delete(name);
    this.#told.delete(name);
    this.remotes.set(name, undefined);
  }

  /** Propagates the state of the links to the offer, the ports and the Environment controller. */
  #spread(): void {
    const offer = this.#computeOffer();
    if (!isDeepStrictEqual(offer, this.#offer)) {
      this.#offer = offer;
      this.#own.offer(offer);
      for (const link of this.#links.values()) link.wake();
    }
    for (const [name, link] of this.#links) {
      this.remotes.set(name, link.state);
      const observed = this.observe(link.environment);
      if (isDeepStrictEqual(observed, this.#told.get(name))) continue;
      this.#told.set(name, observed);
      this.#wake?.({ namespace: "", name });
    }
    this.#wakeForRelays();
  }

  #wakeForRelays(): void {
    const before = this.#toldRelays;
    const all = this.#view.reader.list(ENVIRONMENTS);
    this.#toldRelays = new Map(all.map((one) => [one.metadata.name, this.observeRelay(one)]));
    for (const [name, relay] of this.#toldRelays) {
      if (!isDeepStrictEqual(relay, before.get(name))) this.#wake?.({ namespace: "", name });
    }
  }

  #computeOffer(): PeersOffer | undefined {
    const { identity: own, hub, known } = this.#own;
    if (own?.cluster !== hub || this.#links.size === 0) return undefined;
    const environments = this.#view.reader.list(ENVIRONMENTS);
    return computeOffer({ own, environments, joined: [...this.#links.values()], known });
  }

  #trusting(lost: Link): readonly string[] {
    const others = stillTrusting(lost, [...this.#links.values()]);
    return this.#offer === undefined ? ["this cluster", ...others] : others;
  }

  #unlinked(name: string): RemoteProblem {
    const environment = this.#view.reader.get(ENVIRONMENTS, { namespace: "", name });
    if (environment?.spec.kubeconfigSecretRef !== undefined) return NOT_PROBED;
    return { reason: REASONS.Unreachable, message: `no Environment ${name} has a kubeconfig` };
  }
}

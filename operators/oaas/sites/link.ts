import type { Secret } from "kubernetes-types/core/v1.js";

import { errorMessage } from "#api/base/index.ts";
import { REASONS, type RemoteProblem } from "#api/meta/index.ts";
import type { Environment } from "#api/oaas/v1alpha1/index.ts";
import {
  effectiveEnvironment,
  isGivenUp,
  RESTORE_TRUST_ANNOTATION,
  SITE_CONFIG_MAPS,
} from "#api/oaas/v1alpha1/index.ts";
import type { Cluster, Manager } from "#controllers/runtime/index.ts";
import {
  ApiError,
  KINDS,
  KubeconfigError,
  parseInlineKubeconfig,
  remoteProblemOf,
  systemClock,
  systemTimers,
} from "#controllers/runtime/index.ts";

import { Alarm } from "./alarm.ts";
import { writeConfigMap } from "./config-maps.ts";
import type { KnownCluster, PeersOffer, SiteReport } from "./documents.ts";
import { DOCUMENT_KEY, DocumentError, encodeDocument, parseSiteReport } from "./documents.ts";
import { claimProblem, staysRevoked, type Joined } from "./ledger.ts";
import { HEARTBEAT_MS } from "./own-site.ts";

const PROBE_PAUSE_MS = 3_000;
const PROBE_MS_MAX = 10_000;

/** The problem of a cluster whose first probe is under way. */
export const NOT_PROBED: RemoteProblem = {
  reason: REASONS.Pending,
  message: "waiting for the first answer of its cluster",
};

/** The settings and callbacks that all links of a hub share. */
export interface LinkOptions {
  readonly manager: Manager;
  /** The operator's namespace, which has the same name in every cluster. */
  readonly namespace: string;
  readonly clusterUid: string;
  /** Returns the UID of the hub that this cluster follows. */
  readonly obeyedHub: () => string;
  /** All links of the hub. */
  readonly joined: () => readonly Joined[];
  /** The other clusters that this one trusts or has revoked. */
  readonly known: () => readonly KnownCluster[];
  /** Returns this cluster's offer, or undefined until its CA is known. */
  readonly offer: () => PeersOffer | undefined;
  /** Called when a public field of a link may have changed. */
  readonly onChange: () => void;
}

/** Ends a probe because of a problem other than a failed request. */
class Objection extends Error {
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/**
 * The hub's connection to the cluster of one Environment. Each probe reads the kubeconfig's Secret,
 * reads oaas-site, checks that the cluster is the joined one and obeys this hub, and writes
 * oaas-peers. Links share no connection and no loop, so a silent cluster delays no other.
 */
export class Link {
  environment: Environment;
  /** UID of the cluster that the Environment has joined. Once set, it never changes. */
  uid: string | undefined;
  /**
   * The report from the last probe that found the cluster obeying this hub. Only a refusal clears
   * it.
   */
  report: SiteReport | undefined;
  /** Whether the API server answered the last probe, also with a refusal. */
  hasAnswered = false;
  readonly #options: LinkOptions;
  readonly #alarm = new Alarm(systemTimers);
  readonly #stop = new AbortController();
  #probed: Cluster | RemoteProblem = NOT_PROBED;
  /** Replaced when the kubeconfig changes, and after an outage, which may leave dead sockets. */
  #connection: { readonly source: string; readonly cluster: Cluster } | undefined;
  /** The version of oaas-site, and when it was first seen. */
  #renewed = { version: "", atMs: 0 };

  constructor(environment: Environment, uid: string | undefined, options: LinkOptions) {
    this.environment = environment;
    this.uid = uid;
    this.#options = options;
  }

  /** The cluster if the hub may work there now, and otherwise the reason. */
  get state(): Cluster | RemoteProblem {
    return this.#objection() ?? this.#probed;
  }

  /** True if the site's operator has missed several heartbeats. */
  get isSilent(): boolean {
    return systemClock.monotonicMs() - this.#renewed.atMs > 3 * HEARTBEAT_MS;
  }

  /** Starts a probe immediately. */
  wake(): void {
    this.#alarm.ring();
  }

  /** Makes {@link run} return. */
  stop(): void {
    this.#stop.abort();
  }

  /** Probes until {@link stop}. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      this.#probed = await this.#probeInTime(signal);
      if (!signal.aborted) this.#options.onChange();
      if ("reason" in this.#probed) await this.#disconnect();
      await this.#alarm.wait(PROBE_PAUSE_MS, signal);
    }
    await this.#disconnect();
  }

  /** The reason why the hub must not contact the cluster at all, if any. */
  #objection(): RemoteProblem | undefined {
    const { environment } = this;
    if (isGivenUp(environment)) {
      return { reason: REASONS.Revoked, message: "it is given up by oaas.io/accept-data-loss" };
    }
    if (staysRevoked(this, this.#options.known())) {
      const fix =
        "to trust it again, clean it up as docs/runbooks/lost-site.md describes, " +
        `then annotate with ${RESTORE_TRUST_ANNOTATION}=${this.uid ?? ""}`;
      return { reason: REASONS.Revoked, message: `its cluster was given up; ${fix}` };
    }
    if (environment.spec.remoteNamespace !== undefined) {
      return { reason: REASONS.Unsupported, message: "spec.remoteNamespace: not supported yet" };
    }
    if (this.#options.obeyedHub() === this.#options.clusterUid) return undefined;
    const fix = `to make it the hub, delete its ConfigMap ${SITE_CONFIG_MAPS.hub}`;
    return { reason: REASONS.NotJoined, message: `this cluster obeys another hub; ${fix}` };
  }

  async #probeInTime(stop: AbortSignal): Promise<Cluster | RemoteProblem> {
    if (this.#objection() !== undefined) {
      this.hasAnswered = false;
      this.report = undefined;
      return NOT_PROBED;
    }
    const limit = new AbortController();
    const abort = (): void => limit.abort();
    const cancel = systemTimers.schedule(PROBE_MS_MAX, abort);
    stop.addEventListener("abort", abort, { once: true });
    try {
      return await this.#probe(limit.signal);
    } catch (cause) {
      this.hasAnswered = [ApiError, DocumentError, Objection].some((one) => cause instanceof one);
      return problemOf(cause, limit.signal.aborted);
    } finally {
      cancel();
      stop.removeEventListener("abort", abort);
    }
  }

  async #probe(signal: AbortSignal): Promise<Cluster> {
    const { namespace, onChange } = this.#options;
    const cluster = await this.#connect(signal);
    const { client } = cluster;
    const key = { namespace, name: SITE_CONFIG_MAPS.site };
    const site = await client.get(KINDS.ConfigMap, key, { signal });
    if (site === undefined) {
      const lacks = `its cluster has no ConfigMap ${namespace}/${key.name}`;
      throw new Objection(REASONS.OperatorMissing, `${lacks}; run the operator there with --sites`);
    }
    this.#accept(parseSiteReport(site.data?.[DOCUMENT_KEY]));
    const version = site.metadata.resourceVersion;
    if (version !== this.#renewed.version) {
      this.#renewed = { version, atMs: systemClock.monotonicMs() };
    }
    onChange();
    const peers = { namespace, name: SITE_CONFIG_MAPS.peers };
    const present = await client.get(KINDS.ConfigMap, peers, { signal });
    const offer = this.#options.offer();
    if (offer !== undefined && this.#objection() === undefined) {
      const data = { [DOCUMENT_KEY]: encodeDocument(offer) };
      await writeConfigMap(client, peers, { present, data }, signal);
    }
    this.hasAnswered = true;
    return cluster;
  }

  /** Throws unless the report comes from the joined cluster, and that cluster follows this hub. */
  #accept(report: SiteReport): void {
    const { clusterUid, joined, known } = this.#options;
    const hub = { cluster: clusterUid, joined: joined(), known: known() };
    const problem = claimProblem(this, report.cluster, hub);
    if (problem !== undefined) {
      this.report = undefined;
      throw new Objection(REASONS.ConfigError, problem);
    }
    if (report.hub !== clusterUid) {
      const obeys = report.hub === report.cluster ? "no hub" : `the hub "${report.hub}"`;
      const fix = `apply the site's manifests of "oaas join --hub ${clusterUid}" there`;
      throw new Objection(REASONS.NotJoined, `its cluster obeys ${obeys}; ${fix}`);
    }
    this.uid = report.cluster;
    this.report = report;
  }

  /** Connects to the cluster with its kubeconfig. Throws KubeconfigError. */
  async #connect(signal: AbortSignal): Promise<Cluster> {
    const { metadata, spec } = this.environment;
    const name = spec.kubeconfigSecretRef?.name ?? "";
    const key = effectiveEnvironment(spec).kubeconfigKey ?? "";
    const { manager, namespace } = this.#options;
    try {
      const only = { namespace, fieldSelector: `metadata.name=${name}`, signal };
      const [secret] = await manager.client.list<Secret>(KINDS.Secret, only);
      if (secret === undefined) throw new KubeconfigError("it does not exist");
      const source = secret.data?.[key];
      if (source === undefined) throw new KubeconfigError(`it has no key ${key}`);
      if (this.#connection?.source === source) return this.#connection.cluster;
      const access = parseInlineKubeconfig(Buffer.from(source, "base64").toString());
      if (this.#probed === this.#connection?.cluster) this.#probed = NOT_PROBED;
      this.#options.onChange();
      await this.#disconnect();
      const cluster = manager.clusters.connect(metadata.name ?? "", access);
      this.#connection = { source, cluster };
      return cluster;
    } catch (cause) {
      const which = `spec.kubeconfigSecretRef: Secret ${namespace}/${name}`;
      throw new KubeconfigError(`${which}: ${errorMessage(cause)}`, { cause });
    }
  }

  async #disconnect(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.cluster.close();
  }
}

function problemOf(cause: unknown, isLate: boolean): RemoteProblem {
  const message = errorMessage(cause);
  if (cause instanceof Objection) return { reason: cause.reason, message };
  if (cause instanceof KubeconfigError) return { reason: REASONS.ConfigError, message };
  if (cause instanceof DocumentError) {
    return { reason: REASONS.ConfigError, message: `its ConfigMap oaas-site: ${message}` };
  }
  if (!isLate) return remoteProblemOf(cause);
  const late = `its API server did not answer within ${PROBE_MS_MAX / 1000} s`;
  return { reason: REASONS.Unreachable, message: late };
}

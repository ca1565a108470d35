// Which rules and routes the gateways hold, for the conditions Protected and Ready. The leader asks
// each gateway pod on its health port, but only while some class has rules or is not Ready.
import type { Pod } from "kubernetes-types/core/v1.js";

import { errorReasons } from "#api/base/index.ts";
import { LABELS } from "#api/meta/index.ts";
import { requestText } from "#api/node/index.ts";
import type { RulesReport } from "#api/workload/oaas/access/class-access.ts";
import {
  parseRulesReport,
  routeDigest,
  RULES_PATH,
} from "#api/workload/oaas/access/class-access.ts";
import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { formatHostPort } from "#api/workload/host-port.ts";
import { RUNTIMES } from "#controllers/class-runtime/observe.ts";
import type { GatewayFaults, SeenGateway } from "#controllers/class-runtime/plan/observed.ts";
import type { RulesPort } from "#controllers/class-runtime/port.ts";
import { awaitsRoute } from "#controllers/class-runtime/status/route.ts";
import { readySinceMs } from "#controllers/class-runtime/status/workload.ts";
import type { CacheView, Manager, ObjectKey } from "#controllers/runtime/index.ts";
import { keyOf, KINDS, sleep, whenAborted } from "#controllers/runtime/index.ts";

import { GatewayRuns, type GatewayRunsOptions } from "./gateway-runs.ts";

const POLL_MS = 1_000;
const TIMEOUT_MS = 3_000;
const REPORT_BYTES_MAX = 4 * 1024 * 1024;

/** Settings and ports of {@link GatewayRules}. */
export interface GatewayRulesOptions extends GatewayRunsOptions {
  readonly manager: Manager;
  /** Namespace of the gateways. */
  readonly namespace: string;
  readonly clusterUid: string;
  readonly caBundle: () => string | undefined;
  /** Fetches a gateway's report; see {@link askGateway}. */
  readonly ask: (address: string) => Promise<RulesReport>;
}

/** The report of the gateway at this host:port. Throws if it gives none. */
export async function askGateway(address: string): Promise<RulesReport> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const url = `http://${address}${RULES_PATH}`;
  const { status, text } = await requestText(url, { signal }, REPORT_BYTES_MAX);
  // A gateway without this page enforces no rules.
  if (status === 404) return { digests: [] };
  const report = status === 200 ? parseRulesReport(JSON.parse(text)) : undefined;
  if (report === undefined) throw new Error(`HTTP status ${status} without a report`);
  return report;
}

interface AskedGateway extends SeenGateway {
  /** Undefined for a gateway that is silent, older or not ready. No class waits for such a one. */
  readonly routes?: ReadonlySet<string> | undefined;
}

/** The port of the ClassRuntime controller to the gateways. */
export class GatewayRules implements RulesPort {
  readonly clusterUid: string;
  readonly #options: GatewayRulesOptions;
  readonly #view: CacheView;
  readonly #runs: GatewayRuns;
  /** The result of the last round; undefined while no rounds are made. */
  #gateways: readonly AskedGateway[] | undefined;
  /** The result of `missingRoute` after the last round, by UID of each runtime that awaits it. */
  #missing: ReadonlyMap<string, string | undefined> = new Map();

  constructor(options: GatewayRulesOptions) {
    const { manager, namespace, clusterUid } = options;
    this.clusterUid = clusterUid;
    this.#options = options;
    this.#view = manager.view([
      { kind: RUNTIMES },
      { kind: KINDS.Pod, namespaces: [namespace], labelSelector: `${LABELS.name}=gateway` },
    ]);
    this.#runs = new GatewayRuns(this.#view, options);
  }

  caBundle(): string | undefined {
    return this.#options.caBundle();
  }

  gateways(): readonly SeenGateway[] | undefined {
    return this.#gateways;
  }

  missingRoute(namespace: string, cls: string): string | undefined {
    if (this.#gateways === undefined) return "no gateway was asked for its routes yet";
    const digest = routeDigest(namespace, cls);
    const behind = this.#gateways.find(({ routes }) => routes?.has(digest) === false);
    return behind && `gateway ${behind.name} does not route the class yet`;
  }

  gatewayFaults(namespace: string, cls: string): GatewayFaults {
    return this.#runs.faults(namespace, cls);
  }

  start(wake: (key: ObjectKey) => void): () => void {
    const stop = new AbortController();
    void this.#run(wake, stop.signal);
    void this.#runs.run(wake, stop.signal);
    return () => stop.abort();
  }

  async #run(wake: (key: ObjectKey) => void, signal: AbortSignal): Promise<void> {
    await Promise.race([this.#view.whenSynced(), whenAborted(signal)]);
    const { reader } = this.#view;
    const withRules = () =>
      reader.list(RUNTIMES).filter(({ spec }) => spec.resolvedClass?.allow !== undefined);
    let told = "";
    let toldBundle: string | undefined;
    while (!signal.aborted) {
      const isNeeded = withRules().length > 0 || reader.list(RUNTIMES).some(awaitsRoute);
      this.#gateways = isNeeded ? await this.#askAll() : undefined;
      this.#wakeUnrouted(wake);
      const reports = this.#gateways?.map(({ name, digests }) => [name, digests && [...digests]]);
      const [news, bundle] = [JSON.stringify([reports]), this.caBundle()];
      // The functions of a halted runtime may still have rules that its spec has lost.
      if (bundle !== toldBundle) reader.list(RUNTIMES).forEach((one) => wake(keyOf(one)));
      else if (news !== told) withRules().forEach((one) => wake(keyOf(one)));
      [told, toldBundle] = [news, bundle];
      await sleep(this.#options.timers, POLL_MS, signal);
    }
    this.#gateways = undefined;
  }

  #wakeUnrouted(wake: (key: ObjectKey) => void): void {
    const missing = new Map<string, string | undefined>();
    for (const { metadata, spec } of this.#view.reader.list(RUNTIMES).filter(awaitsRoute)) {
      const { uid, namespace = "", name } = metadata;
      const why = this.missingRoute(namespace, spec.class);
      if (!this.#missing.has(uid) || this.#missing.get(uid) !== why) wake({ namespace, name });
      missing.set(uid, why);
    }
    this.#missing = missing;
  }

  async #askAll(): Promise<readonly AskedGateway[]> {
    const pods = this.#view.reader.list(KINDS.Pod);
    return (await Promise.all(pods.map((pod) => this.#ask(pod)))).flat();
  }

  /** A pod that is not ready counts only if it answers: it may still have open connections. */
  async #ask(pod: Pod): Promise<readonly AskedGateway[]> {
    const { phase, podIP: host } = pod.status ?? {};
    const name = pod.metadata?.name ?? "";
    if (phase !== "Running" || host === undefined) return [];
    try {
      const report = await this.#options.ask(formatHostPort({ host, port: GATEWAY_PORTS.health }));
      const routes = readySinceMs(pod) === undefined ? undefined : report.routes;
      return [{ name, digests: new Set(report.digests), routes: routes && new Set(routes) }];
    } catch (cause: unknown) {
      if (readySinceMs(pod) === undefined) return [];
      const isKnown = this.#gateways?.some((one) => one.name === name && !one.digests) ?? false;
      const fields = { pod: name, error: errorReasons(cause) };
      if (!isKnown) this.#options.log.warn("a gateway does not report its rules", fields);
      return [{ name, digests: undefined }];
    }
  }
}

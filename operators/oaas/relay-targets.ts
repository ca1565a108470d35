// Maintains the list of addresses that the relay may reach: only the link and admin ports of the
// data pods of sites. Pods are listed as soon as they are planned, because the kubelet takes up to
// a minute to bring the ConfigMap to the relay.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS, MANAGED_BY } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { effectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import { firstOrdinalOf } from "#api/workload/oaas/programs/odgm-sites.ts";
import { encodeRelayTargets, RELAY_TARGETS } from "#api/workload/oaas/programs/relay.ts";
import { RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { COLLECTION } from "#controllers/odgm-collection/observe.ts";
import type { CacheView, Client, Manager, Timers } from "#controllers/runtime/index.ts";
import { KINDS, sleep, systemTimers, whenAborted } from "#controllers/runtime/index.ts";

const RETRY_MS = 2_000;
/** The pause between checks. Collections change often, but the list rarely does. */
const PAUSE_MS = 100;

/**
 * Whether another cluster needs this collection: its group has a site there, which it lists until
 * that site has drained, or its package is there. The hub may administer every listed pod.
 */
function isShared(
  { metadata, spec }: OdgmCollection,
  runtimes: readonly ClassRuntime[],
  clusterUid: string,
): boolean {
  const members = spec.group?.members ?? [];
  if (members.some(({ cluster = clusterUid }) => cluster !== clusterUid)) return true;
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  const runtime = owner && runtimes.find((one) => one.metadata.uid === owner.uid);
  return runtime?.metadata.labels?.[LABELS.remotePackage] !== undefined;
}

/** The addresses of these sites' pods: those that the spec asks for, and those that are leaving. */
export function relayTargetsOf(collections: readonly OdgmCollection[]): readonly string[] {
  return collections.flatMap(({ metadata: { namespace = "", name = "" }, spec, status }) => {
    const site = status?.site;
    // A site whose spec is refused still reports its stores, and the others still need them.
    if (site === undefined) return [];
    const first = firstOrdinalOf(site.number);
    const wanted = Array.from({ length: effectiveOdgmCollection(spec).nodes }, (_, i) => first + i);
    const recorded = (site.stores ?? []).map(({ ordinal }) => ordinal);
    return [...new Set([...wanted, ...recorded])].flatMap((ordinal) => {
      const { link, admin } = memberAddresses(namespace, name, ordinal);
      return [link, admin];
    });
  });
}

/** Maintains the ConfigMap oaas-relay-targets. */
export class RelayTargets {
  readonly #view: CacheView;
  readonly #namespace: string;
  readonly #clusterUid: string;
  readonly #log: Logger;
  readonly #timers: Timers;

  constructor(
    manager: Manager,
    { namespace, clusterUid }: { readonly namespace: string; readonly clusterUid: string },
    log: Logger,
    timers: Timers = systemTimers,
  ) {
    this.#namespace = namespace;
    this.#clusterUid = clusterUid;
    this.#log = log;
    this.#timers = timers;
    const fieldSelector = `metadata.name=${RELAY_TARGETS.configMap}`;
    this.#view = manager.view([
      { kind: COLLECTION },
      { kind: RUNTIMES },
      { kind: KINDS.ConfigMap, namespaces: [namespace], fieldSelector },
    ]);
  }

  /** Writes the list whenever it changes, until `signal` aborts. Runs on the leader. */
  async write(signal: AbortSignal, client: Client): Promise<void> {
    let wake: () => void = () => undefined;
    const stop = this.#view.onChange(() => wake());
    signal.addEventListener("abort", () => wake(), { once: true });
    await Promise.race([this.#view.whenSynced(), whenAborted(signal)]);
    while (!signal.aborted) {
      const changed = new Promise<void>((resolve) => (wake = resolve));
      const isDone = await this.#writeOnce(client);
      if (isDone) await changed;
      await sleep(this.#timers, isDone ? PAUSE_MS : RETRY_MS, signal);
    }
    stop();
  }

  /** Writes the ConfigMap if it is outdated. Returns false if the write must be retried. */
  async #writeOnce(client: Client): Promise<boolean> {
    const { reader } = this.#view;
    const key = { namespace: this.#namespace, name: RELAY_TARGETS.configMap };
    const runtimes = reader.list(RUNTIMES);
    const sites = reader.list(COLLECTION).filter(({ status }) => status?.site !== undefined);
    const shared = sites.filter((one) => isShared(one, runtimes, this.#clusterUid));
    const text = encodeRelayTargets(relayTargetsOf(shared), this.#clusterUid);
    if ((reader.get(KINDS.ConfigMap, key)?.data?.[RELAY_TARGETS.key] ?? "") === text) return true;
    const object = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { ...key, labels: { [LABELS.managedBy]: MANAGED_BY.oaas } },
      data: { [RELAY_TARGETS.key]: text },
    };
    try {
      const options = { fieldManager: FIELD_MANAGERS.routes, force: true };
      await client.apply(KINDS.ConfigMap, object, options);
      return true;
    } catch (cause: unknown) {
      const error = errorMessage(cause);
      this.#log.warn("the relay's list could not be written, trying again", { error });
      return false;
    }
  }
}

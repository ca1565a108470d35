// Fills the feed from a cluster, with one reflector per kind.
import { setMaxListeners } from "node:events";

import type { Logger } from "#api/base/index.ts";
import type { KindId } from "#api/meta/index.ts";
import { createMetrics } from "#controllers/runtime/base/metrics.ts";
import type { CancelTimer, World } from "#controllers/runtime/base/timers.ts";
import { Reflector, type ReflectorOptions } from "#controllers/runtime/cache/reflector.ts";
import { Store } from "#controllers/runtime/cache/store.ts";
import { isStatus } from "#controllers/runtime/client/errors.ts";
import { RestClient } from "#controllers/runtime/client/rest-client.ts";
import type { Transport } from "#controllers/runtime/client/transport.ts";

import type { ResourceFeed, Unavailable } from "./feed.ts";
import { CONSOLE_KINDS, trimmed } from "./kinds.ts";
import { explanationOf } from "./refusal.ts";

/** A watch that resumes within this time, as after a 410, is not reported as an outage. */
const GRACE_MS = 3000;

/** Which cluster to watch, and until when. */
export interface WatchOptions {
  readonly transport: Transport;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  readonly world: World;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Starts the watches. They report each failure in the feed, and retry until the signal aborts. */
export function watchCluster(feed: ResourceFeed, options: WatchOptions): void {
  const { transport, namespace = "", world, logger, signal } = options;
  const shared = { world, logger, metrics: createMetrics() };
  const rest = new RestClient({ ...shared, transport });
  setMaxListeners(0, signal);
  for (const kind of CONSOLE_KINDS) {
    const reflector = reflectInto(feed, {
      ...shared,
      rest,
      kind: { ...kind, optional: false },
      namespace: kind.namespaced ? namespace : "",
      labelSelector: "",
      fieldSelector: "",
      metadataOnly: false,
      transform: trimmed,
      store: new Store({ logger }),
    });
    void reflector.run(signal);
  }
}

function reflectInto(feed: ResourceFeed, options: ReflectorOptions): Reflector {
  const { store, world } = options;
  const { kind } = options.kind;
  let cancelGrace: CancelTimer | undefined;
  const report = (): void => {
    cancelGrace?.();
    cancelGrace = undefined;
    const { failure } = reflector;
    if (failure === undefined) feed.publish({ type: "list", kind, items: [...store.values()] });
    else feed.publish({ type: "unavailable", kind, ...reasonOf(failure, options) });
  };
  const reflector: Reflector = new Reflector({
    ...options,
    onHealthChange: () => {
      if (reflector.failure === undefined || !reflector.synced) report();
      else cancelGrace ??= world.timers.schedule(GRACE_MS, report);
    },
  });
  store.subscribe(({ object, gone }) => {
    feed.publish({ type: gone ? "delete" : "put", kind, item: object });
  });
  return reflector;
}

function reasonOf(
  failure: unknown,
  { kind, namespace }: { readonly kind: KindId; readonly namespace: string },
): Pick<Unavailable, "reason" | "message"> {
  const resource = kind.group === "" ? kind.plural : `${kind.plural}.${kind.group}`;
  if (isStatus(failure, 404)) {
    return { reason: "NotInstalled", message: `the cluster has no CRD ${resource}` };
  }
  if (isStatus(failure, 403)) {
    const scope = namespace === "" ? "the whole cluster" : `namespace ${namespace}`;
    return { reason: "Forbidden", message: `you need list and watch on ${resource} in ${scope}` };
  }
  const message = isStatus(failure, 401)
    ? "the API server refuses your login; log in again, and the console reconnects"
    : explanationOf(failure);
  return { reason: "Unreachable", message };
}

// A shared worker that holds the one stream of kube objects for all tabs, because a browser opens
// at most six connections to a host. The token is the name of the worker and of its channel.
import { CONSOLE_PATHS, type ResourceEvent } from "#cli/console/protocol.ts";

import { applyEvents, EMPTY_CLUSTER, type Cluster, type ClusterEvent } from "../model/cluster.ts";
import { HttpError, pause, readEvents } from "./http.ts";

/** The whole state whenever a tab connects, and otherwise batches of events. */
export type WorkerMessage = { readonly cluster: Cluster } | { readonly events: ClusterEvent[] };

/** Events are collected for this long, so that a burst renders once. */
const BATCH_MS = 200;
const RECONNECT_MS = 1_000;

const channel = new BroadcastChannel(self.name);
const pending: ClusterEvent[] = [];
/** The result of all batches that have been posted. */
let cluster = EMPTY_CLUSTER;

function publish(event: ClusterEvent): void {
  if (pending.push(event) > 1) return;
  setTimeout(() => {
    const events = pending.splice(0);
    cluster = applyEvents(cluster, events);
    channel.postMessage({ events } satisfies WorkerMessage);
  }, BATCH_MS);
}

async function follow(): Promise<void> {
  for (;;) {
    let isFirst = true;
    const failure = await readEvents(CONSOLE_PATHS.resources, self.name, ({ data }) => {
      if (isFirst) publish({ type: "link", link: "live" });
      isFirst = false;
      publish(JSON.parse(data) as ResourceEvent);
    }).catch((cause: unknown) => cause);
    const isRefused = failure instanceof HttpError && [401, 403].includes(failure.status);
    publish({ type: "link", link: isRefused ? "refused" : "lost" });
    if (isRefused) return;
    await pause(RECONNECT_MS);
  }
}

function postState(): void {
  channel.postMessage({ cluster } satisfies WorkerMessage);
}

// A tab that joins the channel after the worker asks for the state. An earlier tab gets it now.
channel.onmessage = postState;
postState();
void follow();

// This tab's copy of the shared worker's state.
import { useSyncExternalStore } from "react";

import { applyEvents, EMPTY_CLUSTER, type Cluster } from "../model/cluster.ts";
import type { WorkerMessage } from "./cluster-worker.ts";
import { TOKEN } from "./token.ts";

const listeners = new Set<() => void>();
/** Undefined until the worker has sent its whole state; earlier batches are part of that state. */
let cluster: Cluster | undefined;

function receive(message: WorkerMessage): void {
  cluster =
    "cluster" in message ? message.cluster : cluster && applyEvents(cluster, message.events);
  for (const listener of listeners) listener();
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** Starts the worker, or joins that of another tab. */
export function connectCluster(): void {
  const channel = new BroadcastChannel(TOKEN);
  channel.onmessage = ({ data }: MessageEvent<WorkerMessage | "hello">) => {
    if (data !== "hello") receive(data);
  };
  channel.postMessage("hello");
  const worker = new SharedWorker(new URL("./cluster-worker.ts", import.meta.url), {
    type: "module",
    name: TOKEN,
  });
  worker.onerror = () => receive({ cluster: { ...EMPTY_CLUSTER, link: "lost" } });
  // A page that returns from the back-forward cache has missed events.
  addEventListener("pageshow", ({ persisted }) => {
    if (persisted) location.reload();
  });
}

/** The kube objects. The component renders again when they change. */
export function useCluster(): Cluster {
  return useSyncExternalStore(subscribe, () => cluster ?? EMPTY_CLUSTER);
}

// A Prometheus beside the cluster: it scrapes the gateways at the addresses of their pods, and pods
// reach it at this host's address in the nodes' network.
import { createServer, connect, type AddressInfo, type Socket } from "node:net";

import { startService } from "../../support/services/index.ts";
import type { AnyObject } from "./kube.ts";
import { hostAddress, type World } from "./world.ts";

const METRICS_PORT = 9090;

/** A running Prometheus: its URL for pods, and a way to stop it. */
export interface ClusterPrometheus {
  readonly url: string;
  /** Ends the process, runs `during`, and starts an empty one at the same address. */
  away(during: () => Promise<void>): Promise<void>;
  stop(): Promise<void>;
}

/** Starts a Prometheus that scrapes every gateway and these `others` every five seconds. */
export async function startClusterPrometheus(
  world: World,
  others: readonly AnyObject[] = [],
): Promise<ClusterPrometheus> {
  const gateways = await world.system.list("pods", "app.kubernetes.io/name=gateway");
  const targets = [...gateways, ...others].map(
    ({ status }) => `${String(status?.["podIP"])}:${METRICS_PORT}`,
  );
  const config = {
    global: { scrape_interval: "5s" },
    scrape_configs: [{ job_name: "oaas", static_configs: [{ targets }] }],
  };
  const start = () => startService("prometheus", { config: JSON.stringify(config) });
  let service = await start();
  const sockets = new Set<Socket>();
  const relay = createServer((socket) => {
    const { hostname, port } = new URL(service.url);
    const onward = connect(Number(port), hostname);
    for (const [from, to] of [[socket, onward] as const, [onward, socket] as const]) {
      sockets.add(from);
      from.pipe(to);
      from.on("error", () => to.destroy()).on("close", () => sockets.delete(from));
    }
  });
  const host = hostAddress(world);
  await new Promise<void>((resolve) => relay.listen(0, host, resolve));
  const { port } = relay.address() as AddressInfo;
  return {
    url: `http://${host}:${port}`,
    away: async (during) => {
      await service.stop();
      await during();
      service = await start();
    },
    stop: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => relay.close(resolve));
      await service.stop();
    },
  };
}

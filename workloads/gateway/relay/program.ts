// The gateway program as a relay: the one address at which other clusters reach the members of this
// one (api/workload/oaas/programs/relay.ts). It runs in pods of its own, so that neither client
// load nor a rollout of the gateways disturbs Raft.
import { once } from "node:events";
import { createServer } from "node:net";

import { errorMessage, hostToBind, type Logger } from "#api/base/index.ts";
import type { RelayConfig } from "#api/workload/oaas/programs/relay.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";

import { RelayConnections } from "./connections.ts";
import { RelayMetrics } from "./metrics.ts";
import { TargetsFile } from "./targets.ts";

const POLL_MS = 1_000;
/** Maximum connections that await their ClientHello. Their buffers total 16 MiB. */
const GREETINGS_MAX = 1_024;
const HELLO_MS = 5_000;

/** A running relay. */
export interface Relay {
  readonly port: number;
  readonly healthPort: number;
  /** Stops listening, and drains the connections (drain.ts). */
  close(): Promise<void>;
}

/** Reads the list of allowed members and starts to listen. Rejects if a port cannot be bound. */
export async function startRelay(config: RelayConfig, log: Logger): Promise<Relay> {
  const metrics = new RelayMetrics();
  const connections = new RelayConnections(
    { connectionsMax: config.maxConnections, greetingsMax: GREETINGS_MAX, helloMs: HELLO_MS },
    metrics,
    log,
  );
  metrics.observe(connections);
  const file = new TargetsFile(config.targetsFile, log);
  const follow = async (): Promise<void> => {
    const targets = await file.readChange();
    if (targets !== undefined) connections.allow(targets.addresses, targets.cluster);
  };
  await follow();
  const server = createServer((client) => connections.accept(client));
  await once(server.listen(config.listen.port, hostToBind(config.listen.host)), "listening");
  server.on("error", (cause) => log.warn("accept failed", { error: errorMessage(cause) }));
  const { registry } = metrics;
  const health = await startHealthServer({ listen: config.healthListen, registry, log });
  const poll = setInterval(() => void follow(), POLL_MS);
  const address = server.address();
  return {
    port: typeof address === "object" && address !== null ? address.port : 0,
    healthPort: health.port,
    close: async () => {
      const closed = once(server.close(), "close");
      await Promise.all([closed, connections.drain()]);
      clearInterval(poll);
      await health.close();
    },
  };
}

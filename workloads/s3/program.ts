// A gateway in a cluster: the index on odgm, segments on Rawstor, and its four ports.
import { createHmac } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";

import { collectDefaultMetrics } from "prom-client";

import { ANY_HOST, type Logger } from "#api/base/index.ts";
import { s3Master, s3Ports, secretAccessKeyOf, type S3GatewayConfig } from "#api/workload/s3/s3.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";
import type { ShutdownStep } from "#workloads/platform/shutdown/index.ts";
import { openTlsFolder } from "#workloads/platform/tls/index.ts";

import { startAdmin } from "./admin/server.ts";
import { createS3Handler } from "./http/index.ts";
import { openOdgmIndex } from "./index/odgm-index.ts";
import { Journal } from "./journal/index.ts";
import { listen, type Endpoint, type Listener } from "./listener.ts";
import { createMetrics } from "./metrics.ts";
import { Readiness } from "./readiness.ts";
import { runStore } from "./running-store.ts";
import { openVolumeSegments } from "./segments/volume-segments.ts";

/** The resources that a gateway gets from its pod. */
export interface Pod {
  readonly node: string;
  readonly kube: KubeClient;
  readonly log: Logger;
}

/**
 * This grace period leaves time to seal the open segments within the pod's grace period of 30 s.
 */
const GRACE_MS = 15_000;
const HANDSHAKE_MS = 10_000;

function endpointOf(name: keyof typeof s3Ports): Endpoint {
  return { host: ANY_HOST, port: s3Ports[name] };
}

/** Returns the steps that end the gateway. After a failure the caller must end the process. */
export async function startGateway(
  config: S3GatewayConfig,
  { node, kube, log }: Pod,
): Promise<readonly ShutdownStep[]> {
  const { store: name, domains, reclaimDelayMs, tlsFolder } = config;
  const secretOf = await readSecrets(config.masterKeyFile);
  const index = await openOdgmIndex({ ...config.index, log });
  const segments = await openVolumeSegments({ ...config.segments, store: name, node, kube, log });
  const journal = new Journal({ store: name, index, segments, log });
  const running = runStore({ name, index, segments, journal, log, reclaimDelayMs });
  const { store } = running;
  const { registry, onRequest } = createMetrics(name, running);
  collectDefaultMetrics({ register: registry });
  const s3 = await createS3Handler({
    store: store.objects,
    secretOf,
    log,
    domains,
    allowPublicReads: config.allowPublicReads,
    onRequest,
  });
  const readiness = new Readiness(store.admin, log);
  const handler = readiness.shedding(s3);
  const listeners =
    config.isTlsOnly === true ? [] : [await listen(createServer(), handler, endpointOf("s3"))];
  if (tlsFolder !== undefined) listeners.push(await listenWithTls(tlsFolder, handler, log));
  const admin = await startAdmin({
    listen: endpointOf("admin"),
    tlsFolder: config.adminTlsFolder,
    readiness,
    index,
    store,
    journal,
    passphrase: running.passphrase,
    secretOf,
    log,
  });
  const ready = (): string | undefined => readiness.problem?.message;
  const health = await startHealthServer({ listen: endpointOf("health"), registry, log, ready });
  const drain = async (): Promise<void> => {
    readiness.close();
    await Promise.all([admin.close(), ...listeners.map((one) => one.close(GRACE_MS))]);
  };
  return [
    { name: "requests", run: drain },
    { name: "store", run: () => running.close() },
    { name: "health", run: () => health.close() },
  ];
}

/** Secret keys by access key id. A short master key would make them guessable, so it is refused. */
async function readSecrets(file: string): Promise<(accessKeyId: string) => string> {
  const master = await readFile(file);
  if (master.length < s3Master.bytes) {
    const sizes = `${master.length} bytes instead of ${s3Master.bytes}`;
    throw new Error(`the master key in ${file} has ${sizes}; restore the store's master Secret`);
  }
  const hmac = (text: string): Uint8Array => createHmac("sha256", master).update(text).digest();
  return (accessKeyId) => secretAccessKeyOf(accessKeyId, hmac);
}

async function listenWithTls(
  path: string,
  handler: RequestListener,
  log: Logger,
): Promise<Listener> {
  const folder = await openTlsFolder(path, { log, isServerOnly: true });
  const context = (): { cert: Buffer; key: Buffer } => {
    const { certificate, privateKey } = folder.current();
    return { cert: certificate, key: privateKey };
  };
  const server = createTlsServer({ ...context(), handshakeTimeout: HANDSHAKE_MS });
  folder.onRenewed(() => server.setSecureContext(context()));
  server.once("close", () => folder.close());
  return await listen(server, handler, endpointOf("tls"));
}

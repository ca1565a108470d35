// Assembles the target. It starts the disk, the store, the recovery and the server in this order,
// and stops them in reverse.
import type { Logger } from "#api/base/index.ts";
import type { OstConfig } from "#api/workload/rawstor/ost.ts";
import { BufferPool } from "#workloads/platform/bytes/index.ts";
import type { HealthServer } from "#workloads/platform/http/index.ts";

import { startAdmin } from "./serve/admin.ts";
import { startHealth, type HealthOptions } from "./serve/health.ts";
import { OstMetrics } from "./metrics.ts";
import { OstServer } from "./serve/server.ts";
import { OstStore } from "./store/store.ts";
import { openDisk, type OpenDisk } from "./disk/superblock.ts";
import { KeyRing } from "./volumes/keys.ts";

/** How long a peer may take to read its last answers during shutdown. */
const END_GRACE_MS = 5000;
/** The maximum READ bytes in flight per connection, which allows a few of the largest requests. */
const READ_BACKLOG_BYTES_MAX = 128 << 20;

/** A running storage target. */
export interface RunningOst {
  /** The bound port of the Rawstor protocol, even if 0 was requested. */
  readonly port: number;
  /** Finishes the running requests, flushes, marks the disk clean and releases it. */
  close(): Promise<void>;
}

/**
 * Opens the disk and serves it. Health is served first, so that a long recovery is seen as not
 * ready and not as dead. Throws DiskRefusedError, or the system's error if a port cannot be bound.
 */
export async function startOst(config: OstConfig, logger: Logger): Promise<RunningOst> {
  const metrics = new OstMetrics();
  const buffers = new BufferPool();
  let store: OstStore | undefined;
  let server: OstServer | undefined;
  const health = await startHttp(config, {
    metrics,
    logger,
    notReady: () => (server === undefined ? "starting" : store?.problem()),
    notice: () => store?.notice(),
    status: () => store?.status() ?? Promise.resolve(undefined),
    // Offer the gate only while serving: after shutdown the disk is no longer ours.
    allocationGate: () => (server === undefined ? undefined : store?.allocationGate),
  });
  let disk: OpenDisk | undefined;
  try {
    disk = await openDisk(config);
    const { superblock, formatted } = disk;
    logger.info(formatted ? "formatted a blank disk" : "opened the disk", { ...superblock });
    const opened = await OstStore.open({
      ...storeOptions(config),
      disk,
      buffers,
      logger,
      metrics,
    });
    store = opened.store;
    await store.recover(opened.left);
    const keys = new KeyRing(config.keyFile, logger);
    server = await OstServer.listen({
      ...serverOptions(config),
      store,
      buffers,
      keys,
      metrics,
      logger,
    });
  } catch (cause: unknown) {
    disk?.release();
    await health?.close();
    throw cause;
  }
  const running = { disk, store, server, health };
  logger.info("serving", { host: config.listen.host, port: server.port });
  return { port: server.port, close: () => close(running, () => (server = undefined)) };
}

function storeOptions(config: OstConfig) {
  const { capacityBytes, overcommitPercent, listLimit } = config;
  const scrub = {
    intervalSeconds: config.scrubIntervalSeconds,
    bytesPerSecond: config.scrubBytesPerSecond,
  };
  return {
    listLimit,
    overcommitPercent,
    scrub,
    ...(capacityBytes === undefined ? {} : { capacityBytes }),
  };
}

function serverOptions(config: OstConfig) {
  const { listen, connectionsMax, publishedProtocol, spinMicroseconds, writeBacklogBytes } = config;
  const limits = {
    writeBacklogBytesMax: writeBacklogBytes,
    readBacklogBytesMax: READ_BACKLOG_BYTES_MAX,
  };
  return { listen, connectionsMax, publishedProtocol, spinMicroseconds, limits };
}

/** The health and admin ports, as far as they are configured. */
async function startHttp(
  { tlsDir, adminListen, healthListen }: OstConfig,
  options: Omit<HealthOptions, "listen" | "adminPort">,
): Promise<Pick<HealthServer, "close"> | undefined> {
  const admin =
    tlsDir === undefined
      ? undefined
      : await startAdmin({ ...options, tlsDir, listen: adminListen });
  if (healthListen === undefined) return admin;
  try {
    const health = await startHealth({ ...options, listen: healthListen, adminPort: admin?.port });
    options.logger.info("serving health", { port: health.port });
    return { close: async () => void (await Promise.all([health.close(), admin?.close()])) };
  } catch (cause: unknown) {
    await admin?.close();
    throw cause;
  }
}

async function close(
  running: {
    readonly disk: OpenDisk;
    readonly store: OstStore;
    readonly server: OstServer;
    readonly health: Pick<HealthServer, "close"> | undefined;
  },
  stopped: () => void,
): Promise<void> {
  stopped();
  await running.server.close(END_GRACE_MS);
  await running.store.close();
  running.disk.release();
  await running.health?.close();
}

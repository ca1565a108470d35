// Assembles the driver, which serves CSI on a Unix socket as the controller, for a node, or as
// both.
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import type { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";
import { Controller, Identity, Node } from "#api/gen/csi_pb.ts";
import { startGrpcServer } from "#workloads/platform/grpc/index.ts";
import { podKubeClient } from "#workloads/platform/kube/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";
import { NodeAttachments } from "#workloads/rawstor/index.ts";

import { CallTracker } from "./call-tracker.ts";
import { bothVolumes } from "./controller/both.ts";
import { ClaimReverter } from "./controller/claim-reverter.ts";
import { LeftoverSweeper } from "./controller/leftover-sweeper.ts";
import { publishedVolumes } from "./controller/published.ts";
import { rawstorVolumes } from "./controller/rawstor-volumes.ts";
import { controllerService } from "./controller/service.ts";
import { watchShortages } from "./controller/shortage.ts";
import { SnapshotScheduler } from "./controller/snapshot-scheduler.ts";
import { abortGuarded, isGuarding, useWatchdog } from "./device/exit-guard.ts";
import { ExitWait, IDLE_MS } from "./device/exit-wait.ts";
import { WatchdogClient, watchdogSocket } from "./device/watchdog.ts";
import { identityService } from "./identity.ts";
import { KeeperClient } from "./keeper/client.ts";
import { startRegistration } from "./node/registration.ts";
import { nodeService } from "./node/service.ts";
import { watchUnused } from "./node/unused.ts";
import { NodeVolumes } from "./node/volumes.ts";
import { isDoneWithin } from "./node/within.ts";
import { addPart } from "./services.ts";
import { mdsOfCluster, openSource } from "./source.ts";

const CALLS_END_MS = 5000;
const ABORTED_END_MS = 2000;

/** The services that the driver offers, and its sockets. */
export interface DriverOptions {
  readonly mode: "controller" | "node" | "all";
  readonly socket: string;
  readonly keeperSocket: string;
  readonly node: string;
  /** The kubelet's folder for plugin sockets. If absent, another program registers the driver. */
  readonly registry?: string | undefined;
  /** A volume that no pod has used for this long is unstaged. */
  readonly unusedSeconds: number;
  /** How long `close` waits for mounts, unmounts and write-backs. */
  readonly exitSeconds: number;
  readonly log: Logger;
  readonly metrics: Registry;
  /** The environment of the process, which names the API server. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** A running CSI driver. */
export interface RunningDriver {
  /**
   * Returns why the driver is not ready: it has yet to adopt some volumes. Returns undefined if it
   * is ready.
   */
  readonly notReady: () => string | undefined;
  /** Ends the driver's calls, and leaves its volumes to the next process. */
  close(): Promise<void>;
}

/**
 * Starts to adopt this node's volumes and to serve CSI calls. Rejects if the keeper is unreachable.
 */
export async function startDriver(options: DriverOptions): Promise<RunningDriver> {
  const volumes = options.mode === "controller" ? undefined : await restoredVolumes(options);
  try {
    return await serve(options, volumes);
  } catch (cause: unknown) {
    await volumes?.leave();
    throw cause;
  }
}

async function serve(
  options: DriverOptions,
  volumes: NodeVolumes | undefined,
): Promise<RunningDriver> {
  const { mode, log } = options;
  const calls = new CallTracker();
  const kube = podKubeClient(options.env);
  const allVolumes = bothVolumes(publishedVolumes(), kube && rawstorVolumes(kube));
  const serial = new KeyedSerialQueue();
  const onFailure = (call: string, error: string): void => log.warn(`${call} failed`, { error });
  await rm(options.socket, { force: true });
  const server = await startGrpcServer({ listen: { path: options.socket } }, (services) => {
    addPart(
      services,
      Identity,
      identityService(() => true),
      onFailure,
    );
    if (mode !== "node") {
      addPart(services, Controller, controllerService(allVolumes, serial), onFailure);
    }
    if (volumes !== undefined) {
      const handlers = nodeService({ nodeName: options.node, volumes, serial });
      addPart(services, Node, calls.track(handlers), onFailure);
    }
  });
  const { registry: folder, socket: endpoint } = options;
  const registration =
    folder === undefined ? undefined : await startRegistration({ folder, endpoint, log });
  const isController = mode !== "node" && kube !== undefined;
  const stops = isController
    ? [
        watchShortages(kube, log),
        new LeftoverSweeper(kube).start(log),
        new SnapshotScheduler(kube, options.metrics).start(log),
      ]
    : [];
  if (isController) stops.push(new ClaimReverter(kube).start(log));
  const unusedMs = options.unusedSeconds * 1000;
  const stopUnstaging = volumes && watchUnused({ volumes, serial, log, unusedMs });
  return {
    notReady: () => {
      const waiting = volumes?.adopting ?? [];
      return waiting.length === 0 ? undefined : `adopting ${waiting.join(", ")}`;
    },
    close: async () => {
      const limitMs = options.exitSeconds * 1000;
      const wait = new ExitWait(limitMs, isGuarding);
      for (const stop of stops) stop();
      volumes?.endLimits();
      const [hasEnded] = await Promise.all([
        wait.for(Promise.all([calls.ended(), volumes?.snapshotSyncs.stop(), stopUnstaging?.()])),
        registration?.close(CALLS_END_MS),
        server.close(volumes === undefined ? CALLS_END_MS : IDLE_MS),
      ]);
      // Write back only after the calls have ended: an open sync would make their unmount fail.
      // No sync begins late, because an unfinished one fails its volume.
      const maySync = hasEnded && wait.leftMs >= limitMs / 2;
      if (maySync && volumes !== undefined) await wait.for(volumes.writeBack());
      const aborted = abortGuarded(log);
      await volumes?.abandon(aborted);
      await isDoneWithin(ABORTED_END_MS, calls.ended());
      await volumes?.leave();
    },
  };
}

async function restoredVolumes(options: DriverOptions): Promise<NodeVolumes> {
  const { keeperSocket, log, env } = options;
  const mds = mdsOfCluster(options.node);
  const keeper = new KeeperClient(keeperSocket);
  const volumes = new NodeVolumes({
    keeper,
    open: (volumeId, context, attach, keys = {}, beforeSnapshot) =>
      openSource(volumeId, context, { ...mds, attach, keys, beforeSnapshot }),
    attachments:
      env["KUBERNETES_SERVICE_HOST"] === undefined ? undefined : new NodeAttachments(mds),
    log,
    storeFile: join(dirname(keeperSocket), "volumes.json"),
  });
  const watchdog = new WatchdogClient(watchdogSocket(keeperSocket), log);
  useWatchdog(watchdog);
  await Promise.all([watchdog.started(), volumes.restore()]);
  return volumes;
}

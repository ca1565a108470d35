// Assembles mds: the map store, the gRPC service, and the worker that maintains volumes without a
// client.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { ApiException, CoreV1Api, KubeConfig } from "@kubernetes/client-node";
import { Registry } from "prom-client";

import type { Logger } from "#api/base/index.ts";
import { mdsTls } from "#api/workload/rawstor/mds.ts";
import { startGrpcServer, type GrpcServerOptions } from "#workloads/platform/grpc/index.ts";
import { volumeKeyOf } from "#workloads/platform/hash/index.ts";
import { startHealthServer } from "#workloads/platform/http/index.ts";
import { exposeExpiry, openTlsFolder } from "#workloads/platform/tls/index.ts";

import { admitAccounts } from "./admission.ts";
import { CloneFiller } from "./clones/filler.ts";
import { LostNodes, type FindNode } from "./lost-nodes.ts";
import { KubeMaps } from "./maps.ts";
import { secretsOf } from "./passphrases/secrets.ts";
import { PassphraseWorker } from "./passphrases/worker.ts";
import { Repair } from "./repair.ts";
import { addMds } from "./services.ts";
import { SnapshotWorker } from "./snapshot-worker.ts";
import { targetObjects } from "./target-objects.ts";
import { Worker } from "./worker.ts";

/** A host and a port. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Settings of mds. */
export interface MdsConfig {
  readonly listen: Endpoint;
  readonly healthListen: Endpoint;
  /** The kubeconfig file. If absent, the pod's ServiceAccount is used. */
  readonly kubeconfig?: string;
  /**
   * The folder with the certificates of mds and the identity of its clients. If absent, connections
   * are not encrypted.
   */
  readonly tlsFolder?: string;
  /** Clients without a certificate are refused. */
  readonly requireTls?: boolean;
  /** The path of the file with the key of the cluster's targets. */
  readonly keyFile: string;
  /** The node on which this mds runs. */
  readonly node: string;
  /** ServiceAccounts that may use all volumes, as NAMESPACE/NAME. */
  readonly admit: readonly string[];
  /** Callers that may use only their namespace's volumes. Without either list, all may call. */
  readonly admitOwnNamespace?: readonly string[];
}

/** A running mds. */
export interface RunningMds {
  readonly port: number;
  close(graceMs: number): Promise<void>;
}

/**
 * Reads all maps, then serves. Throws if the API server is unreachable or an address cannot be
 * bound.
 */
export async function startMds(config: MdsConfig, log: Logger): Promise<RunningMds> {
  const { kubeconfig, node, admit: accounts, admitOwnNamespace: confined = [] } = config;
  const cluster = clusterOf(kubeconfig);
  const key = await readFile(config.keyFile);
  const keyOf = (volumeId: string): Uint8Array => volumeKeyOf(key, volumeId);
  const maps = await KubeMaps.open(cluster, log);
  const repair = new Repair(maps, { keyOf, node, log });
  const clones = new CloneFiller({ maps, keyOf, optionsOf: (id) => repair.optionsOf(id), log });
  const worker = new Worker(maps, targetObjects(keyOf), repair, log, clones);
  worker.start();
  const snapshots = new SnapshotWorker({ maps, optionsOf: (id) => repair.optionsOf(id), log });
  snapshots.start();
  const passphrases = new PassphraseWorker({
    maps,
    optionsOf: (id) => repair.optionsOf(id),
    readSecret: secretsOf(cluster),
    log,
  });
  passphrases.start();
  const lostNodes = new LostNodes(maps, findNodeIn(cluster), log);
  lostNodes.start();
  const isOpen = accounts.length === 0 && confined.length === 0;
  const admit = isOpen ? {} : { admit: admitAccounts(cluster, accounts, confined) };
  const tls = await tlsOf(config, log);
  const server = await startGrpcServer({ listen: config.listen, ...tls }, (services) =>
    addMds(services, { maps, keyOf, ...admit }),
  );
  const registry = new Registry();
  if (tls.tls !== undefined) exposeExpiry(registry, tls.tls.folder);
  const health = await startHealthServer({ listen: config.healthListen, registry, log });
  return {
    port: server.port,
    close: async (graceMs) => {
      worker.stop();
      snapshots.stop();
      passphrases.stop();
      lostNodes.stop();
      repair.isStopped = true;
      await Promise.all([server.close(graceMs), clones.stop()]);
      tls.tls?.folder.close();
      await maps.close();
      await health.close();
    },
  };
}

async function tlsOf(
  { tlsFolder, requireTls = false }: MdsConfig,
  log: Logger,
): Promise<Pick<GrpcServerOptions, "tls">> {
  if (tlsFolder === undefined) return {};
  const client = (await readFile(join(tlsFolder, mdsTls.peer), "utf8")).trim();
  const folder = await openTlsFolder(tlsFolder, { log });
  return { tls: { folder, admit: [client], allowsPlaintext: !requireTls } };
}

/** The cluster of a kubeconfig, or the one that the program runs in. */
export function clusterOf(kubeconfig: string | undefined): KubeConfig {
  const cluster = new KubeConfig();
  if (kubeconfig === undefined) cluster.loadFromCluster();
  else cluster.loadFromFile(kubeconfig);
  return cluster;
}

function findNodeIn(cluster: KubeConfig): FindNode {
  const api = cluster.makeApiClient(CoreV1Api);
  return async (name) => {
    try {
      return await api.readNode({ name });
    } catch (cause: unknown) {
      if (cause instanceof ApiException && cause.code === 404) return undefined;
      throw cause;
    }
  };
}

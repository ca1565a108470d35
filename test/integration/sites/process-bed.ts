// Clusters without kubelets, 100 ms apart: real control planes, and the pods of each as processes
// (node/). A cluster reaches another only through two delaying proxies, which it knows as
// relay.NAME.test and api.NAME.test.
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { GATEWAY_PORTS } from "#api/workload/oaas/programs/gateway.ts";
import { RELAY_PORTS } from "#api/workload/oaas/programs/relay.ts";
import { API_PORT } from "#hack/cluster/engines/local/layout.ts";
import { openControlPlane } from "#hack/cluster/index.ts";
import { installKinds } from "#hack/scripts/deploy/deploy.ts";
import { FAILURE_LOGS } from "#hack/scripts/deploy/e2e-cluster.ts";
import { GatewayClient } from "#test/e2e/support/gateway.ts";
import { Kube } from "#test/e2e/support/kube.ts";
import type { Bed, Plane, Site } from "#test/e2e/support/sites/bed.ts";
import {
  NAMESPACE,
  ONE_WAY_MS,
  readPlane,
  SYSTEM,
  writeContexts,
} from "#test/e2e/support/sites/bed.ts";
import { SlowLink } from "#test/support/slow-link.ts";
import { waitUntil } from "#test/support/wait.ts";

import { ProcessNode } from "./node/process-node.ts";
import { writePrograms, type Programs } from "./node/programs.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const IMAGES = ["operator-oaas", "gateway", "odgm", "runner"];

interface ProcessPlane extends Plane {
  /**
   * The prefix of the cluster's loopback addresses. It follows from the cluster's slot, so no other
   * test has it.
   */
  readonly prefix: string;
}

/** A bed of clusters whose pods are processes, so it needs no root. */
export class ProcessBed implements Bed {
  readonly kubeconfigPath: string;
  readonly folder: string;
  readonly #logs: string;
  readonly #planes: ProcessPlane[] = [];
  readonly #nodes = new Map<string, ProcessNode>();
  readonly #links: { readonly ends: readonly string[]; readonly link: SlowLink }[] = [];
  readonly #name: string;

  /** `name` has at most six characters. The logs of all pods stay in a folder of that name. */
  constructor(name: string) {
    this.#name = name;
    this.folder = join(ROOT, ".build", "beds", name);
    this.kubeconfigPath = join(this.folder, "kubeconfig");
    this.#logs = join(ROOT, FAILURE_LOGS, name);
  }

  async open(names: readonly string[]): Promise<readonly Site[]> {
    for (const path of [this.folder, this.#logs]) {
      await rm(path, { recursive: true, force: true });
      await mkdir(path, { recursive: true });
    }
    const programs = await writePrograms(IMAGES, join(this.folder, "programs"));
    for (const name of names) await this.#openPlane(name);
    await writeContexts(this.kubeconfigPath, this.#planes);
    for (const plane of this.#planes) await this.#install(plane, programs);
    return await Promise.all(this.#planes.map((plane) => this.#siteOf(plane)));
  }

  cut({ name }: Site): Promise<void> {
    for (const { ends, link } of this.#links) if (ends.includes(name)) link.cut();
    return Promise.resolve();
  }

  heal({ name }: Site): Promise<void> {
    for (const { ends, link } of this.#links) if (ends.includes(name)) link.heal();
    return Promise.resolve();
  }

  async powerOff({ name }: Site): Promise<void> {
    await this.#nodeOf(name).powerOff();
  }

  powerOn({ name }: Site): Promise<void> {
    this.#nodeOf(name).powerOn();
    return Promise.resolve();
  }

  crashed(): Promise<readonly string[]> {
    return Promise.resolve([...this.#nodes.values()].flatMap(({ crashed }) => [...crashed]));
  }

  /** Writes the objects of every cluster beside the logs, and removes everything else. */
  async close(): Promise<void> {
    try {
      await Promise.all([...this.#nodes.values()].map((node) => node.close()));
      await Promise.all(this.#planes.map((plane) => this.#keepObjects(plane)));
    } finally {
      await Promise.all(this.#links.map(({ link }) => link.close()));
      await Promise.all(this.#planes.map(({ cluster }) => cluster.down()));
      await rm(this.folder, { recursive: true, force: true });
    }
  }

  async #keepObjects({ name, cluster }: Plane): Promise<void> {
    const args = ["get", "oaas,statefulsets,pods,configmaps,events", "-A", "-o", "yaml"];
    const { stdout } = await cluster.kubectl(args, { check: false });
    await writeFile(join(this.#logs, `${name}.yaml`), stdout);
  }

  async #openPlane(name: string): Promise<void> {
    const cluster = await openControlPlane(`${this.#name}-${name}`);
    const plane = await readPlane(name, cluster);
    const prefix = `127.${100 + Number(plane.apiHost.split(".")[2])}.`;
    this.#planes.push({ ...plane, prefix });
  }

  #nodeOf(name: string): ProcessNode {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new Error(`${name} has no node`);
    return node;
  }

  async #install(plane: ProcessPlane, programs: Programs): Promise<void> {
    const { name, cluster, admin, apiHost, prefix } = plane;
    await installKinds(cluster);
    await cluster.kubectl(["apply", "--server-side", "-k", SYSTEM]);
    await cluster.kubectl(["create", "namespace", NAMESPACE]);
    const token = await new Kube(cluster, "oaas-system").run("create", "token", "oaas-operator");
    const users = [{ ...admin.users[0], user: { token: token.trim() } }];
    const kubeconfig = join(this.folder, `${name}-operator.kubeconfig`);
    await writeFile(kubeconfig, JSON.stringify({ ...admin, users }));
    const node = new ProcessNode({
      kubeconfigPath: cluster.kubeconfigPath,
      apiHost,
      prefix,
      names: await this.#openProxies(plane),
      programs,
      kubeconfigs: { "oaas-operator": kubeconfig },
      folder: join(this.folder, name),
      logsFolder: join(this.#logs, name),
    });
    this.#nodes.set(name, node);
  }

  /** The proxies that lead from this cluster to the others; returns their addresses by name. */
  async #openProxies(from: ProcessPlane): Promise<Readonly<Record<string, string>>> {
    const names: Record<string, string> = {};
    for (const [at, to] of this.#planes.entries()) {
      if (to === from) continue;
      const link = new SlowLink({ oneWayMs: ONE_WAY_MS });
      this.#links.push({ ends: [from.name, to.name], link });
      const host = `${from.prefix}2.${at + 1}`;
      const findRelay = (): string | undefined => this.#nodes.get(to.name)?.addressOf("relay");
      const relay = {
        port: RELAY_PORTS.peer,
        // The host is read for each connection. No program listens at the fallback address.
        get host(): string {
          return findRelay() ?? `${to.prefix}3.1`;
        },
      };
      await link.proxy(relay, { listen: { host, port: relay.port } });
      await link.proxy({ host: to.apiHost, port: API_PORT }, { listen: { host, port: API_PORT } });
      names[`relay.${to.name}.test`] = host;
      names[`api.${to.name}.test`] = host;
    }
    return names;
  }

  async #siteOf({ name, cluster }: Plane): Promise<Site> {
    const node = this.#nodeOf(name);
    const what = `the gateway of ${name}; see ${this.#logs}`;
    const host = await waitUntil(() => node.addressOf("gateway"), { what, deadlineMs: 240_000 });
    const address = `${host}:${GATEWAY_PORTS.api}`;
    return {
      name,
      kube: new Kube(cluster, NAMESPACE),
      address,
      gateway: new GatewayClient(`http://${address}`, NAMESPACE, 5_000),
      peerAddress: `relay.${name}.test:${RELAY_PORTS.peer}`,
      server: `https://api.${name}.test:${API_PORT}`,
    };
  }
}

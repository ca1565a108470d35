import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Cluster } from "#hack/cluster/index.ts";
import { pushImages } from "#hack/images/index.ts";
import { writeRelease } from "#hack/release/write.ts";

import { GatewayClient } from "./gateway.ts";
import { thisSuite } from "./images.ts";
import { eventually } from "./kube.ts";
import { startNodeRegistry, type NodeRegistry } from "./node-registry.ts";
import { openOwnCluster } from "./own-cluster.ts";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const NODE = "node-1";
/** The version of the release. */
export const VERSION = "1.2.3";
/** The kubectl flag that selects the system namespace. */
export const SYSTEM = "--namespace=oaas-system";

/** A fresh cluster, a registry with the images of a release, and the release's folder. */
export class ReleaseCluster {
  readonly cluster: Cluster;
  /** Scratch folder; the release is in `release`. */
  readonly folder: string;
  /** The prefix of its images. */
  readonly images: string;
  readonly #registry: NodeRegistry;

  private constructor(options: {
    readonly cluster: Cluster;
    readonly folder: string;
    readonly registry: NodeRegistry;
  }) {
    this.#registry = options.registry;
    this.cluster = options.cluster;
    this.folder = options.folder;
    this.images = `${options.registry.onNode}/oaas`;
  }

  /** `name` has at most 13 characters. */
  static async open(name: string): Promise<ReleaseCluster> {
    const folder = await mkdtemp(join(tmpdir(), `${name}-`));
    const cluster = await openOwnCluster(name, 1);
    const registry = await startNodeRegistry(cluster, NODE);
    const made = new ReleaseCluster({ cluster, folder, registry });
    try {
      await pushImages({
        destination: `${registry.fromHost}/oaas`,
        tag: VERSION,
        names: thisSuite().images,
        architectures: [process.arch === "arm64" ? "arm64" : "amd64"],
        plainHttp: true,
      });
      const out = made.path();
      await writeRelease(ROOT, { version: VERSION, registry: made.images, out });
    } catch (cause) {
      await made.close();
      throw cause;
    }
    return made;
  }

  /** A file of the release. */
  path(...parts: readonly string[]): string {
    return join(this.folder, "release", ...parts);
  }

  async kubectl(...args: readonly string[]): Promise<string> {
    return (await this.cluster.kubectl(args, { timeoutMs: 310_000 })).stdout;
  }

  /** A client of the gateway's Service, which must exist. */
  async gateway(): Promise<GatewayClient> {
    const address = await this.kubectl(
      ...["get", "service", "gateway", SYSTEM, "-o", "jsonpath={.spec.clusterIP}"],
    );
    return new GatewayClient(`http://${address}`);
  }

  /** Waits until the gateway serves the quickstart, and then counts once. */
  async count(amount: number): Promise<unknown> {
    const gateway = await this.gateway();
    const cls = "quickstart.Counter";
    await eventually("an echo", 120_000, async () => {
      const path = `/api/class/${cls}/0/invokes/echo`;
      const { status, text } = await gateway.request("POST", path, "hello");
      if (status === 200) return text === "hello" || undefined;
      throw new Error(`${status} ${text}`);
    });
    const body = JSON.stringify({ amount });
    const { status, text } = await gateway.invokeOn(cls, "visits", "counter", body);
    return { status, ...(JSON.parse(text) as object) };
  }

  async close(): Promise<void> {
    await this.#registry.stop();
    await this.cluster.down();
    await rm(this.folder, { recursive: true, force: true });
  }
}

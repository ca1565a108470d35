// The API server as the CSI controller reaches it from its pod, with the rights of `config/csi`.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { podKubeClient, type KubeClient } from "#workloads/platform/kube/index.ts";

/** The client; its token and the CA are written into `folder`. */
export async function controllerClient(cluster: Cluster, folder: string): Promise<KubeClient> {
  const kubectl = async (...args: readonly string[]) => (await cluster.kubectl(args)).stdout;
  const view = ["config", "view", "--minify", "--flatten", "-o"];
  const field = (name: string) => kubectl(...view, `jsonpath={.clusters[0].cluster.${name}}`);
  const { hostname, port } = new URL(await field("server"));
  const ca = Buffer.from(await field("certificate-authority-data"), "base64");
  await writeFile(join(folder, "ca.crt"), ca);
  const token = await kubectl("create", "token", "csi-controller", "-n", "rawstor-csi");
  await writeFile(join(folder, "token"), token);
  const env = { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port };
  const client = podKubeClient(env, folder);
  assert(client !== undefined, "the environment names a server");
  return client;
}

import { expect, it } from "@jest/globals";

import type { Cluster } from "#hack/cluster/index.ts";

import { writeToClaim } from "./first-claim.ts";

interface Applied {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec?: { readonly storageClassName?: string };
}

async function applied(engine: Cluster["engine"], nodes: readonly string[]): Promise<string[]> {
  const objects: Applied[] = [];
  const kubectl: Cluster["kubectl"] = (_, options) => {
    const input = String(options?.input ?? '{"items": []}');
    objects.push(...(JSON.parse(input) as { readonly items: readonly Applied[] }).items);
    return Promise.resolve({ code: 0, stdout: "", stderr: "" });
  };
  await writeToClaim({ engine, nodes, kubectl }, () => undefined);
  return objects.map(
    ({ kind, metadata, spec }) => `${kind} ${spec?.storageClassName ?? metadata.name}`,
  );
}

it("offers a disk of each node before it claims a volume with two copies", async () => {
  expect(await applied("local", ["node-1", "node-2"])).toEqual([
    "OstTarget node-1-disk-1",
    "OstTarget node-2-disk-1",
    "PersistentVolumeClaim rawstor",
    "Deployment quickstart-volume",
  ]);
});

it("claims one copy on a cluster with one node", async () => {
  expect(await applied("local", ["node-1"])).toEqual(
    expect.arrayContaining([
      "StorageClass rawstor-one-copy",
      "PersistentVolumeClaim rawstor-one-copy",
    ]),
  );
});

it("offers no disk of a cluster that it did not make", async () => {
  expect(await applied("kubeconfig", ["a", "b"])).toEqual([]);
});

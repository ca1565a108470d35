// A package with a Raft class, and an Mst class in a grid, that is deployed while one of three
// nodes is cordoned. Two data pods of each class then share a node, until the runbook moves one.
import { expect } from "@jest/globals";

import { ruleFile } from "../../integration/monitoring/queries.ts";
import { Collection } from "./collection.ts";
import { placesOf, type Place } from "./faults.ts";
import { eventually, waitCondition } from "./kube.ts";
import type { ClusterPrometheus } from "./prometheus.ts";
import { RetryingClient } from "./retrying-client.ts";
import { openRunbook } from "./runbook.ts";
import { Traffic } from "./traffic.ts";
import type { World } from "./world.ts";

/** The package, as kubectl names it. */
export const CROWDED = { kind: "opackage", name: "crowded" };

const AGREED = "crowded.Agreed";
const MERGED = "crowded.Merged";
const PARTITIONS = 2;
/** Leaves two cores some time for the pods that start, so that pauses are those of the move. */
const PAUSE_MS = 150;

/** The collections of the package. */
export interface Crowded {
  readonly agreed: Collection;
  readonly merged: Collection;
}

/** Resolves once both classes have all their replicas, and the node is no longer cordoned. */
export async function deployCrowded(world: World): Promise<Crowded> {
  const shape = { partitions: PARTITIONS, replicas: 3, deletionPolicy: "Delete" };
  const storage = { size: "128Mi" };
  const spec = {
    classes: [
      { name: "Agreed", consistency: "Strong", storage },
      { name: "Merged", storage },
    ],
    deployments: [
      { ...shape, name: "agreed", class: "Agreed", shardType: "Raft" },
      { ...shape, name: "merged", class: "Merged", shardType: "Mst", grid: "main" },
    ],
  };
  const head = { apiVersion: "oaas.io/v1alpha1", kind: "OPackage" };
  const cordoned = world.cluster.nodes.at(-1) ?? "";
  await world.kube.run("cordon", cordoned);
  try {
    await world.kube.apply(JSON.stringify({ ...head, metadata: { name: CROWDED.name }, spec }));
    await waitCondition(world.kube, CROWDED, { type: "Ready", status: "True" }, 180_000);
    const [agreed, merged] = await Promise.all([whole(world, AGREED), whole(world, MERGED)]);
    return { agreed, merged };
  } finally {
    await world.kube.run("uncordon", cordoned);
  }
}

async function whole(world: World, cls: string): Promise<Collection> {
  const all = await world.kube.list("odgmcollections");
  const found = all.find(({ spec }) => spec?.["collection"] === cls);
  const collection = new Collection(world, found?.metadata.name ?? "");
  await collection.whole(120_000, 3);
  return collection;
}

/** The label selector of the collection's data pods and their claims. */
export async function selectorOf(collection: Collection): Promise<string> {
  return String((await collection.get()).status?.["selector"]);
}

/** Moves the later of the two pods that share a node, and checks that each node then has one. */
export async function moveApart(world: World, collection: Collection): Promise<void> {
  const selector = await selectorOf(collection);
  const places = (): Promise<readonly Place[]> => placesOf(world.kube, selector);
  const before = await places();
  const crowded = before.find(({ node }, at) => before.findIndex((one) => one.node === node) < at);
  const runbook = await openRunbook("crowded-replicas", world.cluster);
  await runbook.run("kubectl annotate pvc", { NS: world.kube.namespace, POD: crowded?.pod ?? "" });
  await collection.says("Reconciling", "spare", 60_000);
  await collection.whole(400_000, 3);
  const nodes = (await places()).map(({ node }) => node);
  expect(nodes.toSorted()).toEqual(world.cluster.nodes.toSorted());
}

/** Waits until the alert's expression holds for the collection, or does not. */
export async function untilAlert(
  prometheus: ClusterPrometheus,
  collection: Collection,
  isSo: boolean,
): Promise<void> {
  const rules = ruleFile().groups.flatMap((group) => group.rules);
  const query = rules.find(({ alert }) => alert === "OaasReplicasCrowded")?.expr ?? "";
  const url = `${prometheus.url}/api/v1/query?query=${encodeURIComponent(query)}`;
  const { name } = (await collection.get()).metadata;
  await eventually(`OaasReplicasCrowded to be ${isSo}`, 60_000, async () => {
    const answer = await fetch(url);
    const text = await answer.text();
    if (!answer.ok || text.includes(`"${name}"`) !== isSo) throw new Error(text);
    return true;
  });
}

/** Runs `during` under load on the Raft class, and checks that its history is linearizable. */
export async function underLoad(
  addresses: readonly string[],
  prefix: string,
  during: (load: Traffic) => Promise<void>,
): Promise<void> {
  const load = { cls: AGREED, partitions: PARTITIONS, pauseMs: PAUSE_MS };
  const traffic = new Traffic({ ...load, addresses, prefix });
  try {
    await traffic.everywhere();
    await during(traffic);
  } finally {
    await traffic.stop();
  }
  const silences = `${traffic.takeSilences().join(", ")} ms without a write`;
  const codes = `other answers: ${traffic.takeCodes().join(", ") || "none"}`;
  process.stderr.write(`crowded: ${prefix}: ${traffic.summary()}; ${silences}; ${codes}\n`);
  await traffic.check();
}

/** Stores 1, 2, 3, ... in an object each while `during` runs. None may fail, or be missing. */
export async function withSums(world: World, during: () => Promise<unknown>): Promise<void> {
  const clients = [AGREED, MERGED].map((cls) => ({
    cls,
    client: new RetryingClient((n) => world.gateway.put(cls, `n${n}`, { n: String(n + 1) })),
  }));
  try {
    await during();
  } finally {
    await Promise.all(clients.map(({ client }) => client.stop()));
  }
  for (const { cls, client } of clients) {
    const { acknowledged, failure, retries, longestMs } = client;
    process.stderr.write(
      `crowded: ${cls}: ${acknowledged} writes, ${retries} retries, at most ${longestMs} ms\n`,
    );
    expect({ failure, retries }).toEqual({ failure: undefined, retries: 0 });
    // The replicas of Mst may still be exchanging the last write.
    await eventually(`the exact sum of ${cls}`, 30_000, async () => {
      let sum = 0;
      for (let n = 0; n < acknowledged; n += 1) {
        sum += Number((await world.gateway.entries(cls, `n${n}`))?.["n"] ?? 0);
      }
      expect(sum).toBe((acknowledged * (acknowledged + 1)) / 2);
      return true;
    });
  }
}

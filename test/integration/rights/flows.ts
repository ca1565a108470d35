// User flows that exercise every way in which the operators act on the API server.
import { classAddressName } from "#api/workload/oaas/classes/class-address.ts";

import { eventually, type Reported, type World } from "./world.ts";

const OAAS = "oaas.io/v1alpha1";
const RAWSTOR = "rawstor.io/v1alpha1";

/** Describes the parts that a test package contains. */
export interface PackageShape {
  readonly name: string;
  readonly functions: readonly string[];
  readonly template: "Dev" | "Cloud";
  /** Whether the package is deployed. */
  readonly deployed: boolean;
  readonly dependencies?: readonly string[];
  readonly deletionPolicy?: "Retain" | "Delete";
  /** The storage settings of the package's class. */
  readonly storage?: { readonly size: string; readonly class: string };
}

/** A package with one class. */
export function packageOf(shape: PackageShape, namespace: string): object {
  const { name, functions, template, deployed, dependencies = [], deletionPolicy } = shape;
  const image = "example/fn:1";
  const members = [{ id: 1, environment: "default", template }];
  const policy = deletionPolicy ?? "Delete";
  return {
    apiVersion: OAAS,
    kind: "OPackage",
    metadata: { name, namespace },
    spec: {
      version: "1.0",
      ...(dependencies.length === 0
        ? {}
        : { dependencies: dependencies.map((dependency) => ({ name: dependency })) }),
      classes: [
        {
          name: "Counter",
          functions: functions.map((one) => ({ name: one })),
          ...(shape.storage === undefined ? {} : { storage: shape.storage }),
        },
      ],
      functions: functions.map((one) => ({ name: one, provision: { deployment: { image } } })),
      deployments: deployed
        ? [{ name: "counter", class: "Counter", members, partitions: 2, deletionPolicy: policy }]
        : [],
    },
  };
}

/** Waits until a kind has the given number of objects. */
async function untilCount(world: World, kind: string, namespace: string, count: number) {
  await eventually(`${count} ${kind} in ${namespace}`, async () => {
    return (await world.list(kind, namespace)).length === count;
  });
}

/** Creates, shrinks and deletes packages, including ones that depend on each other. */
export async function packages(world: World, namespace: string): Promise<void> {
  const full = { name: "a", functions: ["f", "g"], template: "Cloud", deployed: true } as const;
  await world.apply(packageOf(full, namespace));
  await untilCount(world, "deployments", namespace, 2);
  await untilCount(world, "horizontalpodautoscalers", namespace, 2);
  await untilCount(world, "statefulsets", namespace, 1);
  await eventually("the collection's certificate is there", async () => {
    const secrets = await world.list("secrets", namespace);
    return secrets.some(({ metadata }) => metadata.name.endsWith("-tls"));
  });
  // The new template removes autoscalers and budgets, and one function is removed with its
  // children.
  await world.apply(packageOf({ ...full, functions: ["f"], template: "Dev" }, namespace));
  await untilCount(world, "deployments", namespace, 1);
  await untilCount(world, "horizontalpodautoscalers", namespace, 0);
  await world.apply(packageOf({ ...full, deployed: false }, namespace));
  await untilCount(world, "classruntimes", namespace, 0);
  await world.cluster.kubectl(["delete", "opackage", full.name, "-n", namespace]);
}

/** Removes a class that never served. The record of its address goes with it. */
export async function unusedAddress(world: World, namespace: string): Promise<void> {
  const off = { apiVersion: OAAS, kind: "OPackage", metadata: { name: "off", namespace } };
  const spec = { state: "Disabled", classes: [{ name: "Note" }] };
  const deployments = [{ name: "note", class: "Note" }];
  const record = () => world.get("configmap", classAddressName("off.Note"), "oaas-system");
  await world.apply({ ...off, spec: { ...spec, deployments } });
  await untilReason(world, "opackage", off.metadata, "Ready");
  await eventually("the address is recorded", record);
  await world.apply({ ...off, spec });
  await eventually("the record is gone", async () => (await record()) === undefined);
}

/** Runs the flow in which a package is held because another one depends on it. */
export async function dependencies(world: World, namespace: string): Promise<void> {
  const held = { name: "base", functions: ["f"], template: "Dev", deployed: false } as const;
  await world.apply(packageOf(held, namespace));
  await world.apply(packageOf({ ...held, name: "user", dependencies: ["base"] }, namespace));
  await eventually("the package is held", async () => {
    const base = await world.get("opackage", "base", namespace);
    return ((base?.metadata["finalizers"] ?? []) as readonly string[]).length > 0;
  });
  await world.cluster.kubectl(["delete", "opackage", "base", "-n", namespace, "--wait=false"]);
  await world.cluster.kubectl(["delete", "opackage", "user", "-n", namespace]);
  await eventually("both are gone", async () => {
    const left = (await world.list("opackages", namespace)).map(({ metadata }) => metadata.name);
    return !left.includes("base") && !left.includes("user");
  });
}

/** Removes the label from a child. The operator finds the child by its name and adopts it again. */
export async function lostLabel(world: World, namespace: string): Promise<void> {
  const name = "lost";
  const shape = { name, functions: ["f"], template: "Dev", deployed: true } as const;
  await world.apply(packageOf(shape, namespace));
  const child = await eventually("it has an account", async () => {
    const accounts = await world.list("serviceaccounts", namespace);
    return accounts.find(({ metadata }) => metadata.name.startsWith(name));
  });
  const at = ["serviceaccount", child.metadata.name, "-n", namespace];
  await world.cluster.kubectl(["label", ...at, "oaas.io/owner-uid-"]);
  await eventually("the label is back", async () => {
    const live = await world.get("serviceaccount", child.metadata.name, namespace);
    const labels = live?.metadata["labels"] as Readonly<Record<string, string>> | undefined;
    return labels?.["oaas.io/owner-uid"] !== undefined;
  });
  await world.cluster.kubectl(["delete", "opackage", name, "-n", namespace]);
}

async function untilReason(
  world: World,
  kind: string,
  at: { readonly name: string; readonly namespace: string },
  type: string,
): Promise<void> {
  await eventually(`${kind} ${at.name} is ${type}`, async () => {
    const live = await world.get<Reported>(kind, at.name, at.namespace);
    return live?.status?.conditions?.some((one) => one.type === type && one.status === "True");
  });
}

interface ClaimSpec {
  readonly accessModes: readonly string[];
  readonly resources: { readonly requests: { readonly storage: string } };
}

/** Retains the volume behind a member's claim, and grows the claim. */
export async function keptVolume(world: World, namespace: string): Promise<void> {
  const shape = {
    name: "kept",
    functions: ["f"],
    template: "Dev",
    deployed: true,
    deletionPolicy: "Retain",
  } as const;
  const storage = { size: "1Gi", class: "grows" };
  await world.apply({
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: storage.class },
    provisioner: "kubernetes.io/no-provisioner",
    allowVolumeExpansion: true,
  });
  await world.apply(packageOf({ ...shape, storage }, namespace));
  const claim = await eventually("the member has a claim", async () => {
    const claims = await world.list("persistentvolumeclaims", namespace);
    return claims.find(({ metadata }) => metadata.name.includes("kept"));
  });
  const { accessModes } = claim["spec"] as ClaimSpec;
  await world.apply({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "kept" },
    spec: {
      capacity: { storage: "2Gi" },
      accessModes,
      persistentVolumeReclaimPolicy: "Delete",
      storageClassName: storage.class,
      hostPath: { path: "/nowhere" },
      claimRef: { namespace, name: claim.metadata.name },
    },
  });
  await eventually("the volume is kept", async () => {
    const [volume] = await world.list<{
      readonly spec: { readonly persistentVolumeReclaimPolicy: string };
    }>("persistentvolumes");
    return volume?.spec.persistentVolumeReclaimPolicy === "Retain";
  });
  await world.apply(packageOf({ ...shape, storage: { ...storage, size: "4Gi" } }, namespace));
  await eventually("the claim asks for more", async () => {
    const live = await world.get("persistentvolumeclaim", claim.metadata.name, namespace);
    return (live?.["spec"] as ClaimSpec | undefined)?.resources.requests.storage === "4Gi";
  });
  await world.cluster.kubectl(["delete", "opackage", "kept", "-n", namespace]);
}

/** Starts a backup and a restore of it. There is no node to run them. */
export async function backups(world: World, namespace: string): Promise<void> {
  await world.apply({
    apiVersion: OAAS,
    kind: "OdgmCollection",
    metadata: { name: "backed-up", namespace },
    spec: { collection: "shop.Backed", suspend: true, deletionPolicy: "Delete" },
  });
  const target = { claim: { name: "backups" } };
  await world.apply({
    apiVersion: OAAS,
    kind: "OdgmBackup",
    metadata: { name: "often", namespace },
    spec: { collections: ["backed-up"], target },
  });
  await untilCount(world, "jobs", namespace, 1);
  await world.apply({
    apiVersion: OAAS,
    kind: "OdgmRestore",
    metadata: { name: "back", namespace },
    spec: { backup: "often" },
  });
  await eventually("the restore has a status", async () => {
    const live = await world.get<Reported>("odgmrestore", "back", namespace);
    return live?.status?.conditions?.some(({ type }) => type === "Ready");
  });
  await world.cluster.kubectl([
    "delete",
    "odgmrestore,odgmbackup,odgmcollection",
    "--all",
    "-n",
    namespace,
  ]);
}

/** An environment that an admin describes; without one the operator assumes the whole cluster. */
export async function environment(world: World): Promise<void> {
  const name = "default";
  await world.apply({ apiVersion: OAAS, kind: "Environment", metadata: { name }, spec: {} });
  await eventually("the environment has a status", async () => {
    const live = await world.get<Reported>("environment", name);
    return live?.status?.conditions?.some(({ type }) => type === "Ready");
  });
}

/** An Issuer gets a status and reaches the routes, beside the issuer of service accounts. */
export async function issuer(world: World, name: string): Promise<void> {
  // Nothing listens there: an Issuer is distributed even if it is not Ready.
  const url = `https://127.0.0.1:1/${name}`;
  const spec = { url, audiences: ["shop"], namespaces: ["*"] };
  await world.apply({ apiVersion: OAAS, kind: "Issuer", metadata: { name }, spec });
  await eventually("the Issuer has a status", async () => {
    const live = await world.get<Reported>("issuers.oaas.io", name);
    return live?.status?.conditions?.some(({ type }) => type === "Ready");
  });
  await eventually("the routes list both issuers", async () => {
    const text = JSON.stringify((await world.get("configmap", "oaas-routes", "oaas-system")) ?? {});
    return text.includes(url) && text.includes("jwksJson");
  });
}

/** Creates and deletes a target, a volume that waits for placement, and a disabled store. */
export async function storage(world: World, namespace: string): Promise<void> {
  await world.apply({ apiVersion: "v1", kind: "Node", metadata: { name: "node-1" } });
  await world.apply({
    apiVersion: RAWSTOR,
    kind: "OstTarget",
    metadata: { name: "one" },
    spec: { nodeName: "node-1", path: "/var/lib/rawstor/disks/one", capacity: "1Gi" },
  });
  await untilCount(world, "statefulsets", "rawstor-system", 1);
  await world.apply({
    apiVersion: RAWSTOR,
    kind: "RawstorVolume",
    metadata: { name: "v", namespace },
    spec: { size: "1Gi", deletionPolicy: "Delete" },
  });
  await untilReason(world, "rawstorvolume", { name: "v", namespace }, "Reconciling");
  await world.cluster.kubectl(["delete", "osttarget", "one"]);
  // The operator runs without --s3.
  await world.apply({ apiVersion: RAWSTOR, kind: "S3Store", metadata: { name: "off" }, spec: {} });
  await world.cluster.kubectl(["wait", "s3store/off", "--for=condition=Stalled", "--timeout=60s"]);
  await world.cluster.kubectl(["delete", "s3store", "off"]);
}

// Tests a node's disk as an OstTarget: it is served, survives restarts, is refused with a named
// reason if it is a different disk, and is released only when empty. A disk is swapped as an
// administrator would: another file system is mounted in its place, and the pod that had it open is
// deleted.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { errorMessage } from "#api/base/index.ts";
import { CLUSTER_ISSUER_PATHS } from "#operators/oaas/issuers/cluster-issuer.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { OstClient } from "#workloads/rawstor/index.ts";

import { readWholeLines } from "#test/support/whole-lines.ts";

import { condition, eventually, waitCondition, type AnyObject, type Kube } from "./support/kube.ts";
import { packageYaml } from "./support/package.ts";
import { openWorld, type World } from "./support/world.ts";

const DISKS = "/var/lib/rawstor/disks";
const CHILDREN = "statefulsets,pods,services,serviceaccounts,persistentvolumeclaims";
const SECONDS_90 = 90_000;
const OBJECT = must(parseObjectId("0190aaaa-bbbb-7ccc-8ddd-000000000001"));
const MiB = 1 << 20;
let world: World;
let rawstor: Kube;

beforeAll(async () => {
  world = await openWorld("e2e-ost-target");
  rawstor = world.kube.in("rawstor-system");
  await clean();
}, 600_000);

afterAll(async () => {
  await clean();
  await world.dispose();
}, 300_000);

function must<T>(value: T | undefined): T {
  if (value === undefined) throw new Error("there is none");
  return value;
}

async function onNode(node: string, script: string): Promise<string> {
  const result = await world.cluster.node(node).exec(["sh", "-ec", script]);
  if (result.code !== 0) throw new Error(`${node}: ${script}: ${result.stderr}`);
  return result.stdout;
}

/** Removes every target, including the leftovers of earlier runs, and wipes the disks. */
async function clean(): Promise<void> {
  for (const target of await world.kube.list("osttargets")) {
    await world.kube.run("annotate", "osttarget", target.metadata.name, "rawstor.io/abandon=true");
  }
  await world.kube.run("delete", "osttargets", "--all", "--timeout=60s");
  const kinds = `${CHILDREN},configmaps`;
  await rawstor.run("delete", kinds, "-l", "rawstor.io/target", "--timeout=60s");
  await rawstor.run("delete", "persistentvolumes", "-l", "rawstor.io/target", "--timeout=60s");
  for (const node of world.cluster.nodes) {
    await onNode(
      node,
      `for d in ${DISKS}/disk-*; do
         while [ "$(grep -c " $d " /proc/self/mountinfo)" -gt 1 ]; do umount "$d"; done
         find "$d" -mindepth 1 -delete
       done`,
    );
  }
}

async function apply(name: string, spec: Readonly<Record<string, unknown>>): Promise<void> {
  const head = { apiVersion: "rawstor.io/v1alpha1", kind: "OstTarget", metadata: { name } };
  await world.kube.apply(JSON.stringify({ ...head, spec: { nodeName: "node-1", ...spec } }));
}

async function until(name: string, type: string, status: string, reason?: string) {
  const want = { type, status, ...(reason === undefined ? {} : { reason }) };
  try {
    return await waitCondition(world.kube, { kind: "osttarget", name }, want, SECONDS_90);
  } catch (cause: unknown) {
    throw new Error(`${errorMessage(cause)}\n${await described(name)}`, { cause });
  }
}

/**
 * Describes the resources for a failure report, because the next test replaces the pod and its
 * events are lost.
 */
async function described(name: string): Promise<string> {
  return await rawstor.run("describe", "pods,pvc,pv", "-l", `rawstor.io/target=${name}`);
}

async function children(name: string): Promise<readonly string[]> {
  const selector = `rawstor.io/target=${name}`;
  const all: AnyObject[] = [
    ...(await rawstor.list(CHILDREN, selector)),
    ...(await rawstor.list("persistentvolumes", selector)),
  ];
  return all.map((object) => `${object.kind}/${object.metadata.name}`);
}

/** Replaces the pod and waits until the old one is gone. */
async function replacePod(name: string): Promise<void> {
  await rawstor.run("delete", "pod", "-l", `rawstor.io/target=${name}`, "--timeout=90s");
}

async function withClient<T>(name: string, use: (client: OstClient) => Promise<T>): Promise<T> {
  const target = await until(name, "Ready", "True");
  const [host, port] = String(target.status?.["address"]).split(":");
  const client = new OstClient({ address: { host: must(host), port: Number(port) } });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

const PATTERN = Uint8Array.from({ length: 10_000 }, (_, i) => (i * 31) % 251);

async function readBack(name: string): Promise<Buffer> {
  return await withClient(name, async (client) => {
    const object = must(await client.open(OBJECT));
    try {
      return Buffer.from(await object.read(4_000, PATTERN.length));
    } finally {
      object.close();
    }
  });
}

describe("a blank disk", () => {
  it("becomes a target with a numeric address and its size", async () => {
    await apply("one", { path: `${DISKS}/disk-1`, capacity: "100Mi" });
    const target = await until("one", "Ready", "True");
    expect(target.status?.["address"]).toMatch(/^\d+\.\d+\.\d+\.\d+:7777$/);
    const capacity = { totalBytes: 100 * MiB, usedBytes: 0, availableBytes: 100 * MiB };
    const texts = { total: "100Mi", used: "0", available: "100Mi" };
    expect(target.status?.["capacity"]).toEqual({
      ...capacity,
      ...texts,
      diskFreeBytes: expect.any(Number),
    });
    expect(target.status?.["objects"]).toBe(0);
    expect(condition(target, "DiskHealthy")).toMatchObject({ status: "True" });
    expect(condition(target, "Registered")).toMatchObject({ status: "True" });
    // The permission to format ended with the pod that used it.
    const [pod] = await rawstor.list("pods", "rawstor.io/target=one");
    expect(JSON.stringify(pod?.spec)).not.toContain("IfBlank");
  }, 180_000);

  it("holds what is written, as the client library reads it", async () => {
    await withClient("one", async (client) => {
      expect(await client.allocate(OBJECT, MiB)).toBe("allocated");
      const object = must(await client.open(OBJECT));
      await object.write(4_000, PATTERN, { sync: true });
      object.close();
      expect((await client.list()).ids).toEqual([OBJECT]);
      expect(await client.spec(OBJECT)).toBe(MiB);
    });
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
  }, 60_000);

  it("keeps it when its pod is deleted", async () => {
    await replacePod("one");
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
  }, 180_000);

  it("keeps it when its claim is deleted: the next one takes the same volume", async () => {
    const [claim] = await rawstor.list("persistentvolumeclaims", "rawstor.io/target=one");
    const name = must(claim).metadata.name;
    await rawstor.run("delete", "persistentvolumeclaim", name, "--wait=false");
    await replacePod("one");
    await eventually(
      "another claim to be bound",
      SECONDS_90,
      async () => {
        const next = await rawstor.get("persistentvolumeclaim", name);
        const isBound = next?.status?.["phase"] === "Bound";
        return isBound && next.metadata.uid !== claim?.metadata.uid ? true : undefined;
      },
      () => described("one"),
    );
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
  }, 240_000);

  it("is one line of `kubectl get rawstor` that says how it is", async () => {
    await until("one", "Ready", "True");
    const lines = (await world.kube.run("get", "rawstor")).split("\n");
    expect(lines[0]?.split(/\s+/)).toEqual(
      expect.arrayContaining(["NAME", "NODE", "READY", "REASON", "TOTAL", "USED"]),
    );
    expect(lines.find((line) => line.includes("/one ") || line.startsWith("one "))).toMatch(
      /node-1\s+True\s+Available\s+100Mi/,
    );
  });
});

/**
 * Mounts another file system over the disk. The mount is private, or the kubelet would unmount it
 * with the old pod.
 */
async function swapDisk1(mount: string): Promise<void> {
  const path = `${DISKS}/disk-1`;
  await onNode("node-1", `mount --make-private ${path} && mount ${mount} ${path}`);
}

describe("another disk in its place is refused by name, and its own is found again:", () => {
  it("an empty one", async () => {
    await swapDisk1("-t tmpfs -o size=64m tmpfs");
    await replacePod("one");
    const target = await until("one", "DiskHealthy", "False", "EmptyDisk");
    expect(condition(target, "Ready")).toMatchObject({ status: "False", reason: "EmptyDisk" });
    expect(condition(target, "Stalled")).toMatchObject({ status: "True", reason: "EmptyDisk" });
    expect(await onNode("node-1", `ls -A ${DISKS}/disk-1`)).toBe("");
    await onNode("node-1", `umount ${DISKS}/disk-1`);
    await replacePod("one");
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
  }, 300_000);

  it("one of another target", async () => {
    await apply("two", { path: `${DISKS}/disk-2` });
    await until("two", "Ready", "True");
    await swapDisk1(`--bind ${DISKS}/disk-2`);
    await replacePod("one");
    await until("one", "DiskHealthy", "False", "WrongDisk");
    await onNode("node-1", `umount ${DISKS}/disk-1`);
    await replacePod("one");
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
    await until("two", "Ready", "True");
  }, 360_000);
});

describe("a disk with files of something else", () => {
  it("is refused as ForeignDisk and left as it is; once they are gone it is taken", async () => {
    const file = `${DISKS}/disk-1/thesis.txt`;
    await onNode("node-2", `echo precious > ${file}`);
    await apply("foreign", { nodeName: "node-2", path: `${DISKS}/disk-1` });
    await until("foreign", "DiskHealthy", "False", "ForeignDisk");
    expect(await onNode("node-2", `cat ${file}; ls -A ${DISKS}/disk-1`)).toBe(
      "precious\nthesis.txt\n",
    );
    await onNode("node-2", `rm ${file}`);
    await replacePod("foreign");
    await until("foreign", "Ready", "True");
  }, 300_000);
});

describe("a raw device", () => {
  const name = "device";
  // Nodes of the local engine share the host's /dev, so the names must be unique on the machine.
  const device = `/dev/disk/by-id/oaas-e2e-${process.pid}`;
  const image = `${DISKS}/disk-2/device.img`;
  const onItsNode = (script: string): Promise<string> => onNode("node-2", script);
  const listing = (): Promise<string> => onItsNode(`debugfs -R 'ls -l /' ${device} 2>/dev/null`);

  async function remove(): Promise<void> {
    await world.kube.run("delete", "osttarget", name, "--ignore-not-found", "--timeout=90s");
    await eventually("the kubelet to unmount the device", SECONDS_90, async () => {
      const mounts = await onItsNode(`findmnt -n -S "$(readlink -f ${device})" || true`);
      return mounts === "" ? true : undefined;
    });
  }

  beforeAll(async () => {
    await onItsNode(
      `truncate -s 64M ${image}; mkdir -p /dev/disk/by-id
       ln -s "$(losetup --find --show ${image})" ${device}`,
    );
  }, 60_000);

  afterAll(async () => {
    try {
      await remove();
    } finally {
      await onItsNode(`losetup --detach "$(readlink -f ${device})"; rm -f ${device} ${image}`);
    }
  }, 240_000);

  it("with a file system of another type is not mounted, and keeps every byte", async () => {
    await onItsNode(`mkswap ${device}`);
    const before = await onItsNode(`sha256sum ${device}`);
    await apply(name, { nodeName: "node-2", device });
    const target = await until(name, "Ready", "False", "DeviceNotMounted");
    expect(condition(target, "Ready")?.message).toContain(`${device} is not mounted`);
    await remove();
    expect(await onItsNode(`sha256sum ${device}`)).toBe(before);
  }, 300_000);

  it("with files of something else is refused, and their owners and modes stay", async () => {
    await onItsNode(
      `files=$(mktemp -d); echo precious > "$files/thesis.txt"
       mkfs.ext4 -q -F -d "$files" ${device}; rm -r "$files"`,
    );
    const before = await listing();
    expect(before).toContain("thesis.txt");
    await apply(name, { nodeName: "node-2", device });
    await until(name, "DiskHealthy", "False", "ForeignDisk");
    await remove();
    expect(await listing()).toBe(before);
  }, 300_000);

  it("that is blank is formatted, and keeps what is written when its pod is replaced", async () => {
    await onItsNode(`wipefs --all ${device}`);
    await apply(name, { nodeName: "node-2", device });
    await withClient(name, async (client) => {
      await client.allocate(OBJECT, MiB);
      const object = must(await client.open(OBJECT));
      await object.write(4_000, PATTERN, { sync: true });
      object.close();
    });
    await replacePod(name);
    expect(await readBack(name)).toEqual(Buffer.from(PATTERN));
  }, 360_000);

  it("with a damaged superblock is not formatted again, and serves after e2fsck", async () => {
    const [volume] = await rawstor.list("persistentvolumes", `rawstor.io/target=${name}`);
    expect(volume?.spec).toMatchObject({ mountOptions: ["noatime", "ro", "rw"] });
    // This unmounts the device. The record stays, so the next target of this name finds its data.
    const disk = String((await until(name, "Ready", "True")).status?.["incarnation"]);
    await world.kube.run("annotate", "osttarget", name, `rawstor.io/accept-data-loss=${disk}`);
    await remove();
    const facts = await onItsNode(`dumpe2fs ${device} 2>/dev/null`);
    const backup = must(/Backup superblock at (\d+)/.exec(facts)?.[1]);
    const blockBytes = must(/Block size: +(\d+)/.exec(facts)?.[1]);
    await onItsNode(`dd if=/dev/zero of=${device} bs=1024 seek=1 count=1 conv=notrunc,fsync`);
    const before = await onItsNode(`sha256sum ${device}`);

    await apply(name, { nodeName: "node-2", device });
    const target = await until(name, "DiskHealthy", "False", "DeviceNotMounted");
    expect(condition(target, "Stalled")?.message).toContain("superblock is damaged");
    expect(await onItsNode(`sha256sum ${device}`)).toBe(before);

    // Exit code 1 means that errors were corrected.
    await onItsNode(`e2fsck -y -b ${backup} -B ${blockBytes} ${device} || [ $? -eq 1 ]`);
    // The kubelet waits up to two minutes between its attempts.
    const isReady = { type: "Ready", status: "True" };
    await waitCondition(world.kube, { kind: "osttarget", name }, isReady, 2 * SECONDS_90);
    expect(await readBack(name)).toEqual(Buffer.from(PATTERN));
    await withClient(name, async (client) => {
      const object = must(await client.open(OBJECT));
      await object.write(0, PATTERN, { sync: true });
      object.close();
      await client.release(OBJECT);
    });
  }, 600_000);
});

describe("what is not supported is refused by field, and nothing is made:", () => {
  it.each([
    ["a path outside the prefix", "outside", { path: "/etc/disk" }, "Invalid", "spec.path"],
  ])(
    "%s",
    async (_what, name, spec, reason, path) => {
      await apply(name, spec);
      const target = await until(name, "Stalled", "True", reason);
      expect(condition(target, "Stalled")?.message).toContain(`${path}: `);
      expect(await children(name)).toEqual([]);
      expect(await rawstor.get("configmap", `${name}-identity`)).toBeUndefined();
      await world.kube.run("delete", "osttarget", name, "--timeout=60s");
    },
    120_000,
  );

  it("a RawstorVolume with a value that is not supported", async () => {
    const metadata = { name: "later" };
    const head = { apiVersion: "rawstor.io/v1alpha1", kind: "RawstorVolume", metadata };
    const spec = { size: "1Gi", mode: "Immutable", policy: { compression: "Lz4" } };
    await world.kube.apply(JSON.stringify({ ...head, spec }));
    const want = { type: "Stalled", status: "True", reason: "Unsupported" };
    await waitCondition(world.kube, { kind: "rawstorvolume", name: "later" }, want, SECONDS_90);
    await world.kube.run("delete", "rawstorvolume", "later", "--timeout=60s");
  }, 120_000);
});

interface AuditEvent {
  readonly verb: string;
  readonly stage: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
}

/** Longer than the operator delays a status update in which only counts have changed. */
const SETTLED_MS = 35_000;
const QUIET_MS = 85_000;
const OPERATOR_REPLICAS = 2;

describe("at rest, with targets and a package,", () => {
  it("the operators ask the API server for nothing but their Leases and signing keys", async () => {
    await world.kube.apply(packageYaml({ name: "rest", deletionPolicy: "Delete" }));
    const isReady = { type: "Ready", status: "True" };
    await waitCondition(world.kube, { kind: "opackage", name: "rest" }, isReady, 180_000);
    for (const name of ["one", "two", "foreign"]) await until(name, "Ready", "True");
    const log = must(world.cluster.auditLogPath);
    await delay(SETTLED_MS);
    const { end: from } = await readWholeLines(log);
    await delay(QUIET_MS);
    const events = (await readWholeLines(log, from)).lines
      .map((line) => JSON.parse(line) as AuditEvent)
      .filter((event) => /-system:(oaas|rawstor)-operator$/.test(event.user.username))
      .filter((event) => event.stage === "ResponseComplete" || event.stage === "ResponseStarted");
    const renewals = events.filter(
      (event) => event.verb === "update" && event.requestURI.includes("/leases/"),
    );
    const who = new Set(renewals.map((event) => event.user.username.split(":").at(-1)));
    expect([...who].sort()).toEqual(["oaas-operator", "rawstor-operator"]);
    // Each replica reads the keys every five minutes, so at most once during this test.
    const keyPaths: readonly string[] = Object.values(CLUSTER_ISSUER_PATHS);
    const keyReads = events.filter((event) => keyPaths.includes(event.requestURI));
    expect(keyReads.length).toBeLessThanOrEqual(keyPaths.length * OPERATOR_REPLICAS);
    const expected = [...renewals, ...keyReads];
    const others = events.filter((event) => !expected.includes(event) && event.verb !== "watch");
    expect(
      others.map((event) => `${event.user.username} ${event.verb} ${event.requestURI}`),
    ).toEqual([]);
    await world.kube.run("delete", "opackage", "rest", "--wait=true");
  }, 420_000);
});

describe("a new image", () => {
  it("never takes two targets at a time", async () => {
    const image = "oaas-operator.local/does-not-exist:1";
    for (const name of ["one", "two"]) await apply(name, { ...(await specOf(name)), image });
    // The first target cannot come back, so the second keeps serving the data that it has.
    const down = await eventually("one target to go down", SECONDS_90, async () => {
      const targets = await Promise.all(["one", "two"].map((name) => get(name)));
      return targets.find((target) => condition(target, "Ready")?.reason === "ImagePullFailed");
    });
    const other = down.metadata.name === "one" ? "two" : "one";
    await delay(10_000);
    const pods = await rawstor.list("pods", `rawstor.io/target=${other}`);
    expect(JSON.stringify(pods[0]?.spec)).not.toContain(image);
    for (const name of ["one", "two"]) {
      await world.kube.run("patch", "osttarget", name, "--type=json", "-p", REMOVE_IMAGE);
    }
    for (const name of ["one", "two"]) await until(name, "Ready", "True");
    expect(await readBack("one")).toEqual(Buffer.from(PATTERN));
  }, 300_000);
});

const REMOVE_IMAGE = JSON.stringify([{ op: "remove", path: "/spec/image" }]);

async function get(name: string): Promise<AnyObject> {
  return must(await world.kube.get("osttarget", name));
}

async function specOf(name: string): Promise<Readonly<Record<string, unknown>>> {
  return (await get(name)).spec ?? {};
}

describe("a target that is deleted", () => {
  it("waits while objects are on it, says so with the way out, and then goes with its children", async () => {
    await until("one", "Ready", "True");
    await world.kube.run("delete", "osttarget", "one", "--wait=false");
    const told = await eventually("the reason", SECONDS_90, async () => {
      const found = condition(await world.kube.get("osttarget", "one"), "Reconciling");
      return found?.reason === "InUse" ? found : undefined;
    });
    expect(told.message).toMatch(/1 object is on it.*rawstor\.io\/accept-data-loss=[-0-9a-f]+/);
    expect(await readFromDeleting("one")).toEqual(Buffer.from(PATTERN));
    await eventually("no target", SECONDS_90, async () =>
      (await world.kube.get("osttarget", "one")) === undefined ? true : undefined,
    );
    expect(await children("one")).toEqual([]);
  }, 240_000);

  it("made again under its name it finds its disk by the record that stayed", async () => {
    expect(await rawstor.get("configmap", "one-identity")).toBeDefined();
    await apply("one", { path: `${DISKS}/disk-1` });
    const target = await until("one", "Ready", "True");
    expect(target.status?.["objects"]).toBe(0);
  }, 180_000);

  it("goes with objects on it once their loss is accepted by the disk's name", async () => {
    await withClient("two", async (client) => await client.allocate(OBJECT, MiB));
    await world.kube.run("delete", "osttarget", "two", "--wait=false");
    const record = must(await rawstor.get("configmap", "two-identity"));
    const loss = `rawstor.io/accept-data-loss=${String(record.data?.["incarnation"])}`;
    await world.kube.run("annotate", "osttarget", "two", loss);
    await eventually("no target", SECONDS_90, async () =>
      (await world.kube.get("osttarget", "two")) === undefined ? true : undefined,
    );
    expect(await children("two")).toEqual([]);
    expect(await onNode("node-1", `ls ${DISKS}/disk-2/objects`)).not.toBe("");
  }, 180_000);
});

/** Reads the object through the address that status still shows, and releases it. */
async function readFromDeleting(name: string): Promise<Buffer> {
  const [host, port] = String((await get(name)).status?.["address"]).split(":");
  const client = new OstClient({ address: { host: must(host), port: Number(port) } });
  try {
    const object = must(await client.open(OBJECT));
    const bytes = Buffer.from(await object.read(4_000, PATTERN.length));
    object.close();
    expect(await client.release(OBJECT)).toBe("released");
    return bytes;
  } finally {
    client.close();
  }
}

// Tests the Controller service with in-memory volumes, and with RawstorVolumes as the API server
// would return them.
import { describe, expect, it } from "@jest/globals";

import type { VolumeCapability } from "#api/gen/csi_pb.ts";
import type { OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { CreateVolumeRequestSchema, ListVolumesRequestSchema } from "#api/gen/csi_pb.ts";
import { CSI_TOPOLOGY } from "#api/workload/rawstor/csi.ts";
import { create } from "@bufbuild/protobuf";
import { status } from "#workloads/platform/grpc/index.ts";
import { KubeError, type KubeRequest } from "#workloads/platform/kube/index.ts";
import { KeyedSerialQueue } from "#workloads/platform/serial/index.ts";

import { parseLocation, parseTargetObject } from "../source.ts";
import { missingRoom, roomFor } from "./capacity.ts";
import { parsePolicy } from "./parameters.ts";
import { bytesOf } from "./quantity.ts";
import { rawstorVolumes } from "./rawstor-volumes.ts";
import { controllerService } from "./service.ts";
import type { KnownVolume, Volumes } from "./volumes.ts";

const MIB = 1 << 20;
const context = {} as never;

function memoryVolumes(): Volumes {
  const all = new Map<string, KnownVolume>();
  return {
    canGrow: true,
    create: ({ name, sizeBytes }) => {
      const volume = { volumeId: name, sizeBytes, context: {} };
      all.set(name, volume);
      return Promise.resolve(volume);
    },
    remove: (id) => Promise.resolve(void all.delete(id)),
    get: (id) => Promise.resolve(all.get(id)),
    grow: (_, sizeBytes) => Promise.resolve(sizeBytes),
    list: () => Promise.resolve([...all.values()]),
    capacity: () => Promise.resolve({ totalBytes: 0, largestBytes: 0 }),
  };
}

const capability = (mode: number, fsType = ""): VolumeCapability =>
  ({ accessMode: { mode }, accessType: { case: "mount", value: { fsType } } }) as never;

describe("CreateVolume", () => {
  const call = (range: readonly [bigint, bigint], one = capability(1)) => {
    const service = controllerService(memoryVolumes(), new KeyedSerialQueue());
    const request = create(CreateVolumeRequestSchema, {
      name: "a",
      capacityRange: { requiredBytes: range[0], limitBytes: range[1] },
      volumeCapabilities: [one],
    });
    return service.createVolume?.(request, context);
  };

  it("refuses XFS below its minimum size, and says what to change", async () => {
    const xfs = capability(1, "xfs");
    await expect(call([BigInt(299 * MIB), 0n], xfs)).rejects.toThrow(
      "XFS needs at least 300Mi, not 299Mi: request more storage",
    );
    expect((await call([BigInt(300 * MIB), 0n], xfs))?.volume?.volumeId).toBe("a");
  });

  it.each([
    [[1n, 0n], MIB],
    [[0n, 0n], 1024 * MIB],
    [[0n, BigInt(5 * MIB)], 5 * MIB],
    [[BigInt(MIB) + 1n, 0n], 2 * MIB],
  ] as const)("of %p has %d bytes", async (range, want) => {
    expect((await call(range))?.volume?.capacityBytes).toBe(BigInt(want));
  });

  it("is reached from every node with the driver, and from no other", async () => {
    const volume = (await call([1n, 0n]))?.volume;
    expect(volume?.accessibleTopology).toMatchObject([{ segments: CSI_TOPOLOGY }]);
  });

  it("refuses what cannot be, naming the field", async () => {
    await expect(call([2n, 5n])).rejects.toThrow("capacity_range");
    await expect(call([0n, 0n], capability(5))).rejects.toThrow("want ReadWriteOnce");
    await expect(call([0n, 0n], capability(1, "zfs"))).rejects.toThrow("ext4, xfs");
  });
});

it("ListVolumes gives pages that end", async () => {
  const volumes = memoryVolumes();
  for (const name of ["a", "b", "c"]) {
    await volumes.create({ name, sizeBytes: MIB, parameters: {} });
  }
  const service = controllerService(volumes, new KeyedSerialQueue());
  const list = async (startingToken: string) =>
    await service.listVolumes?.(
      create(ListVolumesRequestSchema, { maxEntries: 2, startingToken }),
      context,
    );
  expect((await list(""))?.nextToken).toBe("b");
  const last = await list("b");
  expect(last?.entries.map(({ volume }) => volume?.volumeId)).toEqual(["c"]);
  expect(last?.nextToken).toBe("");
  await expect(list("z")).rejects.toMatchObject({ code: "NO_TOKEN" });
});

it.each([
  ["1288490188800m", 1_288_490_189],
  ["1.2Gi", 1_288_490_189],
  ["1e9", 1e9],
  ["1P", 1e15],
  ["64Mi", 64 * MIB],
  ["large", 0],
])("the quantity %s is %d bytes", (text, want) => {
  expect(bytesOf(text)).toBe(want);
});

describe("parameters of a StorageClass", () => {
  it.each([
    [{ copies: "9" }, "parameters.copies"],
    [{ failureDomain: "Planet" }, "parameters.failureDomain"],
    [{ locality: "Strict" }, "parameters.locality"],
    [{ locality: "Preferred", chunkSize: "4Mi" }, "Preferred needs chunkSize Whole"],
    [{ selector: "disk: ssd" }, 'parameters.selector: "disk: ssd" is not a term'],
    [{ replicas: "2" }, "parameters.replicas is unknown"],
  ])("%p are refused", (parameters, want) => {
    expect(() => parsePolicy(parameters)).toThrow(want);
  });

  it("ask for a local copy", () => {
    expect(parsePolicy({ locality: "Preferred" })).toEqual({ locality: "Preferred" });
    expect(parsePolicy({ locality: "None" })).toEqual({});
  });

  it("become a policy", () => {
    const metadata = { "csi.storage.k8s.io/pvc/name": "data" };
    expect(parsePolicy({ copies: "3", failureDomain: "Zone", ...metadata })).toEqual({
      copies: 3,
      failureDomain: "Zone",
    });
  });
});

describe("room for volumes", () => {
  const target = (name: string, free: number, spec: object = {}, zone = "a"): OstTarget =>
    ({
      metadata: { name, labels: { disk: name.slice(3) } },
      spec: { nodeName: name.slice(0, 2), ...spec },
      status: {
        capacity: { availableBytes: free },
        topology: { zone },
        conditions: [{ type: "Ready", status: "True" }],
      },
    }) as never;
  const targets = [
    target("n1-a", 50),
    target("n1-b", 80),
    target("n2-a", 30, {}, "b"),
    target("n3-a", 90, { maintenance: "Cordon" }),
    target("n3-b", 90, { weight: 0 }),
  ];

  it.each([
    [{}, 80, 30],
    [{ copies: 1 }, 160, 80],
    [{ copies: 3 }, 0, 0],
    [{ failureDomain: "Target" }, 80, 50],
    [{ failureDomain: "Zone" }, 80, 30],
    [{ failureDomain: "Rack" }, 0, 0],
  ] as const)("of %p is %d bytes, the largest has %d", (policy, totalBytes, largestBytes) => {
    expect(roomFor(policy, targets)).toEqual({ totalBytes, largestBytes });
  });

  it.each([
    [{}, 30, undefined],
    [{}, 40, "2 hosts with 40 free wanted, there is 1: n1 has 80, n2 has 30"],
    [{ copies: 1 }, 90, "1 host with 90 free wanted, there is none: n1 has 80, n2 has 30"],
    [
      { failureDomain: "Rack" },
      1,
      "2 racks with 1 free wanted; no rack has an OstTarget that takes volumes",
    ],
  ] as const)("of %p, %d bytes: %s", (policy, sizeBytes, want) => {
    expect(missingRoom(policy, sizeBytes, targets)).toBe(want);
  });

  it("is only that of the selected targets", () => {
    const onA = parsePolicy({ selector: "disk=a", copies: "1" });
    expect(roomFor(onA, targets)).toEqual({ totalBytes: 80, largestBytes: 50 });
    expect(missingRoom(parsePolicy({ selector: "disk=b" }), 1, targets)).toMatch(
      /there is 1: n1 has 80; the selector "disk=b" matches 2 of 5 .*parameters.selector/,
    );
  });
});

it("a claim becomes a RawstorVolume in its namespace, known when it is allocated", async () => {
  const asked: KubeRequest[] = [];
  let stored: Record<string, unknown> | undefined;
  const kube = (request: KubeRequest): Promise<unknown> => {
    asked.push(request);
    if (request.method === "POST") {
      if (stored !== undefined) return Promise.reject(new KubeError("KUBE_REFUSED", "there", 409));
      const { metadata, spec } = request.body as Record<string, Record<string, unknown>>;
      stored = { metadata: { ...metadata, namespace: "shop" }, spec };
      return Promise.resolve(stored);
    }
    if (stored === undefined) return Promise.reject(new KubeError("KUBE_REFUSED", "none", 404));
    const conditions = [{ type: "Allocated", status: "True" }];
    return Promise.resolve({ ...stored, status: { volumeId: "0190-id", conditions } });
  };
  const parameters = {
    copies: "2",
    selector: "!reserved",
    "csi.storage.k8s.io/pvc/namespace": "shop",
    "csi.storage.k8s.io/pvc/name": "data",
  };
  const volumes = rawstorVolumes(kube);
  const wanted = { name: "pvc-1", sizeBytes: 64 * MIB, parameters };
  const want = {
    volumeId: "shop/pvc-1",
    sizeBytes: 64 * MIB,
    context: { volumeId: "0190-id" },
  };
  expect(await volumes.create(wanted)).toEqual(want);
  expect(await volumes.create(wanted)).toEqual(want);
  expect(asked.find(({ method }) => method === "POST")).toMatchObject({
    path: "/apis/rawstor.io/v1alpha1/namespaces/shop/rawstorvolumes",
    body: {
      spec: {
        size: "64Mi",
        policy: {
          redundancy: { copies: 2 },
          selector: { matchExpressions: [{ key: "reserved", operator: "DoesNotExist" }] },
        },
      },
    },
  });
  await expect(volumes.create({ ...wanted, sizeBytes: MIB })).rejects.toMatchObject({
    code: "OTHER_SIZE",
  });
});

it("growth beyond the room of a target is refused, and a smaller request succeeds", async () => {
  let size = "48Mi";
  const copies = ["a", "b"].map((target) => ({ target, state: "Current" }));
  const items = Object.entries({ a: 300 * MIB, b: 20_000 * MIB }).map(([name, availableBytes]) => ({
    metadata: { name },
    status: { capacity: { availableBytes } },
  }));
  const kube = ({ method, path, body }: KubeRequest): Promise<unknown> => {
    if (path.endsWith("/osttargets")) return Promise.resolve({ items });
    if (path.includes("/persistentvolumes")) return Promise.resolve({ items: [], spec: {} });
    if (path.includes("/rawstormaps/")) {
      return Promise.resolve({
        metadata: { name: "0190-id" },
        spec: { sizeBytes: 48 * MIB, copies },
      });
    }
    if (method === "PATCH") ({ size } = (body as { spec: { size: string } }).spec);
    const metadata = { namespace: "shop", name: "pvc-1", uid: "0190-id" };
    return Promise.resolve({ metadata, spec: { size }, status: { sizeBytes: bytesOf(size) } });
  };
  const volumes = rawstorVolumes(kube);
  await expect(volumes.grow("shop/pvc-1", 1072 * MIB)).rejects.toMatchObject({
    status: status.OUT_OF_RANGE,
    message: expect.stringContaining("each copy needs 1Gi more, but a has 300Mi;"),
  });
  expect(size).toBe("48Mi");
  expect(await volumes.grow("shop/pvc-1", 64 * MIB)).toBe(64 * MIB);
});

describe("growth of a Stalled volume", () => {
  /** The PATCH makes generation 2. The volume has grown by the third read after it. */
  const grow = (observedGeneration: number): Promise<number> => {
    const message = "spec.qos.bytesPerSecond: 100m is no rate";
    const conditions = [{ type: "Stalled", status: "True", message, observedGeneration }];
    let reads = 0;
    const kube = ({ method, path }: KubeRequest): Promise<unknown> => {
      if (path.includes("/persistentvolumes")) return Promise.resolve({ items: [], spec: {} });
      if (path.includes("/rawstormaps/")) {
        return Promise.reject(new KubeError("KUBE_REFUSED", "none", 404));
      }
      if (method === "PATCH" || reads > 0) reads += 1;
      const [generation, size] = reads === 0 ? [1, "48Mi"] : [2, "64Mi"];
      return Promise.resolve({
        metadata: { namespace: "shop", name: "pvc-1", uid: "0190-id", generation },
        spec: { size },
        status: reads > 3 ? { sizeBytes: 64 * MIB } : { sizeBytes: 48 * MIB, conditions },
      });
    };
    return rawstorVolumes(kube).grow("shop/pvc-1", 64 * MIB);
  };

  it("fails at once and names the cause", async () => {
    await expect(grow(2)).rejects.toMatchObject({
      status: status.UNAVAILABLE,
      message: expect.stringContaining("is Stalled: spec.qos.bytesPerSecond: 100m is no rate"),
    });
  });

  it("waits if the condition is about an earlier spec", async () => {
    expect(await grow(1)).toBe(64 * MIB);
  });
});

it("objects of published targets are named as upstream names them", () => {
  const id = "0190aaaa-bbbb-7ccc-8ddd-000000000001";
  expect(parseTargetObject(`ost://10.0.0.1:7777/${id}`)).toMatchObject({
    address: { host: "10.0.0.1", port: 7777 },
    id,
  });
  for (const other of ["shop/pvc-1", `ost://10.0.0.1/${id}`, "ost://10.0.0.1:7777/x", ""]) {
    expect(parseTargetObject(other)).toBeUndefined();
  }
  expect(parseLocation("ost://10.0.0.1:99999")).toBeUndefined();
});

it("calls for one volume take turns, those for others do not wait", async () => {
  const serial = new KeyedSerialQueue();
  const order: string[] = [];
  let finish = (): void => undefined;
  const first = serial.run("a", async () => {
    await new Promise<void>((resolve) => (finish = resolve));
    order.push("a1");
    throw new Error("a1 failed");
  });
  const second = serial.run("a", () => Promise.resolve(order.push("a2")));
  await serial.run("b", () => Promise.resolve(order.push("b")));
  finish();
  await expect(first).rejects.toThrow("a1 failed");
  await second;
  expect(order).toEqual(["b", "a1", "a2"]);
});

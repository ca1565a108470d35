// Volumes as RawstorVolumes: one per claim, in the claim's namespace, where its owner sees how it
// is. The operator places them; this side makes them, and waits.
import { setTimeout as delay } from "node:timers/promises";

import { conditions } from "#api/meta/index.ts";
import type { OstTarget, RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";
import { CSI_DRIVER_NAME } from "#api/workload/csi.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";
import { KubeError } from "#workloads/platform/kube/index.ts";

import { invalid, notFound } from "../refusals.ts";
import { VOLUME_ID_KEY } from "../source.ts";
import { roomFor } from "./capacity.ts";
import { CLAIM_NAME, CLAIM_NAMESPACE, parsePolicy } from "./parameters.ts";
import { bytesOf, quantityOf } from "./quantity.ts";
import type { KnownVolume, Volumes, WantedVolume } from "./volumes.ts";

const GROUP = "/apis/rawstor.io/v1alpha1";
const MANAGED_BY = "app.kubernetes.io/managed-by";
const POLL_MS = 500;
/** The provisioner asks again after its own timeout, which is longer. */
const ALLOCATED_MS = 60_000;
/** Volumes that no pod uses are left alone for up to a minute before mds grows them. */
const GROWN_MS = 100_000;

/** Volumes of the cluster behind `kube`. */
export function rawstorVolumes(kube: KubeClient): Volumes {
  const read = async (volumeId: string): Promise<RawstorVolume | undefined> => {
    const path = pathOf(volumeId);
    if (path === undefined) return undefined;
    return (await orMissing(kube({ method: "GET", path }))) as RawstorVolume | undefined;
  };
  return {
    canGrow: true,
    create: async (wanted) => {
      const volumeId = await make(kube, wanted);
      return await allocated(volumeId, () => read(volumeId));
    },
    remove: async (volumeId) => {
      const path = pathOf(volumeId);
      if (path !== undefined) await orMissing(kube({ method: "DELETE", path }));
    },
    get: async (volumeId) => {
      const volume = await read(volumeId);
      return volume && knownOf(volume);
    },
    grow: async (volumeId, sizeBytes) => {
      const volume = await read(volumeId);
      const path = pathOf(volumeId);
      if (volume === undefined || path === undefined) throw notFound(`no volume ${volumeId}`);
      if (knownOf(volume).sizeBytes < sizeBytes) {
        const body = { spec: { size: quantityOf(sizeBytes) } };
        await answered(kube({ method: "PATCH", path, body }));
      }
      return (await grown(volumeId, () => read(volumeId), sizeBytes)).sizeBytes;
    },
    list: async () => {
      const path = `${GROUP}/rawstorvolumes?labelSelector=${MANAGED_BY}%3D${CSI_DRIVER_NAME}`;
      const { items } = (await answered(kube({ method: "GET", path }))) as {
        readonly items: readonly RawstorVolume[];
      };
      return items.map(knownOf).sort((a, b) => (a.volumeId < b.volumeId ? -1 : 1));
    },
    capacity: async (parameters) => {
      const policy = parsePolicy(parameters);
      const { items } = (await answered(kube({ method: "GET", path: `${GROUP}/osttargets` }))) as {
        readonly items: readonly OstTarget[];
      };
      return roomFor(policy, items);
    },
  };
}

/** Makes it unless it is there; its id. */
async function make(kube: KubeClient, wanted: WantedVolume): Promise<string> {
  const { name, sizeBytes, parameters } = wanted;
  const { [CLAIM_NAMESPACE]: namespace, [CLAIM_NAME]: claim = "" } = parameters;
  if (namespace === undefined) {
    throw invalid(`parameters.${CLAIM_NAMESPACE} is missing: set --extra-create-metadata`);
  }
  const { copies, failureDomain } = parsePolicy(parameters);
  const policy = {
    ...(copies === undefined ? {} : { redundancy: { copies } }),
    ...(failureDomain === undefined ? {} : { failureDomain }),
  };
  const body = {
    apiVersion: "rawstor.io/v1alpha1",
    kind: "RawstorVolume",
    metadata: {
      name,
      labels: { [MANAGED_BY]: CSI_DRIVER_NAME },
      annotations: { "rawstor.io/claim": claim },
    },
    spec: { size: quantityOf(sizeBytes), policy, deletionPolicy: "Delete" },
  };
  const path = `${GROUP}/namespaces/${namespace}/rawstorvolumes`;
  try {
    await kube({ method: "POST", path, body });
  } catch (cause: unknown) {
    const isThere = cause instanceof KubeError && cause.status === 409;
    if (!isThere) throw failureOf(cause);
  }
  const found = (await answered(kube({ method: "GET", path: `${path}/${name}` }))) as RawstorVolume;
  if (bytesOf(String(found.spec.size)) !== sizeBytes) {
    const text = `RawstorVolume ${namespace}/${name} exists with size ${String(found.spec.size)}`;
    throw new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SIZE", text);
  }
  return `${namespace}/${name}`;
}

/** Waits until its copies exist; rejects with what keeps the operator from it. */
async function allocated(volumeId: string, read: Read): Promise<KnownVolume> {
  return await waitFor(volumeId, read, ALLOCATED_MS, ({ status: seen }) => {
    const found = seen?.conditions?.find(({ type }) => type === conditions.ALLOCATED);
    if (found?.status === "True") return undefined;
    return `is not allocated: ${found?.message ?? "the rawstor operator has not seen it"}`;
  });
}

/** Waits until every copy has the size; until then nothing may count on it. */
async function grown(volumeId: string, read: Read, sizeBytes: number): Promise<KnownVolume> {
  return await waitFor(volumeId, read, GROWN_MS, ({ status: seen }) => {
    const size = seen?.sizeBytes ?? 0;
    if (size >= sizeBytes) return undefined;
    const found = seen?.conditions?.find(({ type }) => type === conditions.RECONCILING);
    const why = found === undefined ? "" : `: ${found.message}`;
    return `has ${String(size)} bytes so far, not ${String(sizeBytes)}${why}`;
  });
}

type Read = () => Promise<RawstorVolume | undefined>;

/** Reads the volume until `lack` tells of nothing; rejects with what it told last. */
async function waitFor(
  volumeId: string,
  read: Read,
  forMs: number,
  lack: (volume: RawstorVolume) => string | undefined,
): Promise<KnownVolume> {
  const until = performance.now() + forMs;
  for (;;) {
    const volume = await read();
    if (volume === undefined) throw notFound(`RawstorVolume ${volumeId} was deleted`);
    const why = lack(volume);
    if (why === undefined) return knownOf(volume);
    if (performance.now() > until) {
      throw new GrpcFailure(status.UNAVAILABLE, "NOT_READY", `RawstorVolume ${volumeId} ${why}`);
    }
    await delay(POLL_MS);
  }
}

function knownOf({ metadata, spec, status: seen }: RawstorVolume): KnownVolume {
  const id = seen?.volumeId;
  return {
    volumeId: `${metadata.namespace ?? ""}/${metadata.name}`,
    sizeBytes: bytesOf(String(spec.size)),
    context: id === undefined ? {} : { [VOLUME_ID_KEY]: id },
  };
}

/** Undefined for what is no name of a namespace and a volume. */
function pathOf(volumeId: string): string | undefined {
  const [, namespace, name] = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(volumeId) ?? [];
  if (namespace === undefined || name === undefined) return undefined;
  return `${GROUP}/namespaces/${namespace}/rawstorvolumes/${name}`;
}

async function orMissing(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    if (cause instanceof KubeError && cause.status === 404) return undefined;
    throw failureOf(cause);
  }
}

async function answered(answer: Promise<unknown>): Promise<unknown> {
  try {
    return await answer;
  } catch (cause: unknown) {
    throw failureOf(cause);
  }
}

function failureOf(cause: unknown): unknown {
  if (!(cause instanceof KubeError)) return cause;
  const isBad = cause.status === 422 || cause.status === 400;
  const code = isBad ? status.INVALID_ARGUMENT : status.UNAVAILABLE;
  return new GrpcFailure(code, cause.code, cause.message, { cause });
}

// Stores volumes as plain objects on one standalone rawstor-ost, through the published protocol.
// Such a volume has one copy, a fixed size, and no owner in the cluster.
import { csiParameters } from "#api/workload/rawstor/csi.ts";
import { parseObjectId, type ObjectId } from "#workloads/core/rawstor/ost/index.ts";
import { GrpcFailure, status } from "#workloads/platform/grpc/index.ts";
import { OstClient, RawstorError } from "#workloads/rawstor/index.ts";

import { invalid, notFound } from "../refusals.ts";
import { parseLocation, parseTargetObject } from "../source.ts";
import { parseAccess } from "./access-parameters.ts";
import { nameUuidOf } from "./names.ts";
import type { KnownVolume, Volumes, WantedVolume } from "./volumes.ts";

/** Few retries, since the caller retries too and an absent target should be reported soon. */
const RETRY = { attempts: 3, delayMinMs: 50, delayMaxMs: 500 };

/**
 * Implements `Volumes` on the targets that parameters and volume ids name. A listing covers only
 * those that this process has seen.
 */
export function publishedVolumes(): Volumes {
  const seen = new Set<string>();
  const volumes: Volumes = {
    canGrow: false,
    create: async ({ name, sizeBytes, parameters, source }: WantedVolume) => {
      if (source !== undefined) {
        const fix = "use a StorageClass without location";
        throw invalid(`volume_content_source: objects of a published target start blank: ${fix}`);
      }
      const location = parameters[csiParameters.location] ?? "";
      const { isEncrypted, qos, healingBytesPerSecond } = parseAccess(parameters);
      if (isEncrypted || qos !== undefined || healingBytesPerSecond !== undefined) {
        const names = "parameters.encrypted, iops, bytesPerSecond and healingBytesPerSecond";
        throw invalid(`${names} need a RawstorVolume: remove parameters.location`);
      }
      if (csiParameters.selector in parameters) {
        throw invalid(
          "parameters.selector: parameters.location names the target; remove one of them",
        );
      }
      const id = idOf(name);
      seen.add(location);
      return await withTarget(location, async (client) => {
        if ((await client.allocate(id, sizeBytes)) === "exists") {
          const found = await client.spec(id);
          if (found !== sizeBytes) throw alreadyExists(name, found ?? 0);
        }
        return { volumeId: `${location}/${id}`, sizeBytes, context: {} };
      });
    },
    remove: async (volumeId) => {
      const object = parseTargetObject(volumeId);
      if (object === undefined) return;
      await withTarget(object.location, async (client) => await client.release(object.id));
    },
    get: async (volumeId) => {
      const object = parseTargetObject(volumeId);
      if (object === undefined) return undefined;
      const sizeBytes = await withTarget(object.location, (client) => client.spec(object.id));
      return sizeBytes === undefined ? undefined : { volumeId, sizeBytes, context: {} };
    },
    grow: async (volumeId, sizeBytes) => {
      const found = await volumes.get(volumeId);
      if (found === undefined) throw notFound(`there is no volume ${volumeId}`);
      if (found.sizeBytes >= sizeBytes) return found.sizeBytes;
      const text = "objects of a published target cannot grow: use a StorageClass without location";
      throw new GrpcFailure(status.OUT_OF_RANGE, "FIXED_SIZE", text);
    },
    list: async () => (await Promise.all([...seen].sort().map(volumesAt))).flat(),
    capacity: async ({ [csiParameters.location]: location }) => {
      if (location === undefined) return { totalBytes: 0, largestBytes: 0 };
      return await withTarget(location, async (client) => {
        const { usedBytes, totalBytes } = await client.info();
        const free = Math.max(0, totalBytes - usedBytes);
        return { totalBytes: free, largestBytes: free };
      });
    },
  };
  return volumes;
}

async function volumesAt(location: string): Promise<readonly KnownVolume[]> {
  return await withTarget(location, async (client) => {
    const volumes: KnownVolume[] = [];
    for await (const id of client.listAll()) {
      const sizeBytes = await client.spec(id);
      if (sizeBytes === undefined) continue;
      volumes.push({ volumeId: `${location}/${id}`, sizeBytes, context: {} });
    }
    return volumes;
  });
}

async function withTarget<T>(location: string, use: (client: OstClient) => Promise<T>): Promise<T> {
  const address = parseLocation(location);
  if (address === undefined) {
    throw invalid(`parameters.location: "${location}" is not ost://IP:PORT`);
  }
  const client = new OstClient({ address, retry: RETRY });
  try {
    return await use(client);
  } catch (cause: unknown) {
    throw cause instanceof RawstorError ? failureOf(cause) : cause;
  } finally {
    client.close();
  }
}

function failureOf(cause: RawstorError): GrpcFailure {
  const isFull = cause.code === "RAWSTOR_NO_SPACE";
  const code = isFull ? status.RESOURCE_EXHAUSTED : status.UNAVAILABLE;
  return new GrpcFailure(code, cause.code, cause.message, { cause });
}

/** Derives the object id from the name, so that a name always means the same object. */
function idOf(name: string): ObjectId {
  const id = parseObjectId(nameUuidOf(name));
  if (id === undefined) throw new Error("a hash is an id");
  return id;
}

function alreadyExists(name: string, sizeBytes: number): GrpcFailure {
  const text = `${name} exists with ${String(sizeBytes)} bytes`;
  return new GrpcFailure(status.ALREADY_EXISTS, "OTHER_SIZE", text);
}

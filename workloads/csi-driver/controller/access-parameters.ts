// The parameters of a StorageClass for encryption and limits, as fields of a RawstorVolume.
import type { EncryptionSecretRef, VolumeQos } from "#api/rawstor/v1alpha1/index.ts";
import { parseQuantity } from "#api/meta/index.ts";
import { HEALING_BYTES_PER_SECOND_MIN } from "#api/workload/rawstor/volume/volume-access.ts";
import type { KubeClient } from "#workloads/platform/kube/index.ts";

import { invalid } from "../refusals.ts";
import { answered } from "./kube-objects.ts";

type Parameters = Readonly<Record<string, string>>;

interface Claim {
  readonly metadata: { readonly annotations?: Parameters };
  readonly spec: { readonly storageClassName?: string };
}

interface StorageClass {
  readonly parameters?: Parameters;
}

const CLASSES = "/apis/storage.k8s.io/v1/storageclasses";
const BETA_CLASS = "volume.beta.kubernetes.io/storage-class";
const IOPS_MAX = 2 ** 31 - 1;
const BYTES_PER_SECOND_MIN = 4096;
const STAGE_SECRET = "csi.storage.k8s.io/node-stage-secret";
/** The provisioner uses this Secret for every call that has none of its own. */
const DEFAULT_SECRET = "csi.storage.k8s.io/secret";

/** The access settings that a StorageClass's parameters request. */
export interface ClassAccess {
  readonly isEncrypted: boolean;
  readonly qos?: VolumeQos;
  readonly healingBytesPerSecond?: string;
}

/** Throws INVALID_ARGUMENT that names the first bad parameter. */
export function parseAccess(parameters: Parameters): ClassAccess {
  const { encrypted, iops, bytesPerSecond, healingBytesPerSecond } = parameters;
  if (encrypted !== undefined && encrypted !== "true" && encrypted !== "false") {
    throw invalid(`parameters.encrypted: "${encrypted}" is neither "true" nor "false"`);
  }
  if (iops !== undefined && !(/^[1-9]\d*$/.test(iops) && Number(iops) <= IOPS_MAX)) {
    throw invalid(`parameters.iops: "${iops}" is not a number from 1 to ${String(IOPS_MAX)}`);
  }
  assertRate("bytesPerSecond", bytesPerSecond, BYTES_PER_SECOND_MIN, "4Ki");
  assertRate("healingBytesPerSecond", healingBytesPerSecond, HEALING_BYTES_PER_SECOND_MIN, "1Mi");
  const qos = {
    ...(iops === undefined ? {} : { iops: Number(iops) }),
    ...(bytesPerSecond === undefined ? {} : { bytesPerSecond }),
  };
  return {
    isEncrypted: encrypted === "true",
    ...(Object.keys(qos).length === 0 ? {} : { qos }),
    ...(healingBytesPerSecond === undefined ? {} : { healingBytesPerSecond }),
  };
}

function assertRate(
  name: string,
  text: string | undefined,
  least: number,
  leastText: string,
): void {
  if (text === undefined) return;
  const rate = Number((parseQuantity(text)?.nano ?? 0n) / 1_000_000_000n);
  if (rate >= least && Number.isSafeInteger(rate)) return;
  throw invalid(`parameters.${name}: "${text}" is no rate from ${leastText} to 7Pi, such as 100Mi`);
}

/**
 * The node-stage Secret of a claim. The provisioner removes these parameters from its request, so
 * the class is read from the API server. Throws INVALID_ARGUMENT if the class names no Secret: the
 * PersistentVolume could never be mounted, and it cannot be edited.
 */
export async function stageSecretOf(
  kube: KubeClient,
  names: { readonly namespace: string; readonly claim: string; readonly volume: string },
): Promise<EncryptionSecretRef> {
  const get = (path: string): Promise<unknown> => answered(kube({ method: "GET", path }));
  const { metadata, spec } = (await get(
    `/api/v1/namespaces/${names.namespace}/persistentvolumeclaims/${names.claim}`,
  )) as Claim;
  const className = spec.storageClassName ?? metadata.annotations?.[BETA_CLASS] ?? "";
  const { parameters = {} } = (await get(`${CLASSES}/${className}`)) as StorageClass;
  const template = parameters[`${STAGE_SECRET}-name`] ?? parameters[`${DEFAULT_SECRET}-name`];
  if (template === undefined) {
    throw invalid(
      `parameters.encrypted needs a key: add ${STAGE_SECRET}-name and ${STAGE_SECRET}-namespace ` +
        `to StorageClass ${className}`,
    );
  }
  // The provisioner has refused every other placeholder already.
  const values = new Map([
    ["pv.name", names.volume],
    ["pvc.name", names.claim],
    ["pvc.namespace", names.namespace],
    ...Object.entries(metadata.annotations ?? {}).map(
      ([key, value]) => [`pvc.annotations['${key}']`, value] as const,
    ),
  ]);
  return { name: template.replace(/\$\{([^}]*)\}/g, (all, key: string) => values.get(key) ?? all) };
}

// The settings for which the console writes YAML. Each patch is a JSON merge patch, so a list in it
// is complete: a partial list of deployments would remove the others.
import { ANNOTATIONS, LABELS, parseQuantity } from "#api/meta/index.ts";
import type { OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import type { RawstorVolume } from "#api/rawstor/v1alpha1/index.ts";

import type { ClassView } from "./classes.ts";
import { isKind, type Item } from "./cluster.ts";
import { wantedCopiesOf } from "./storage.ts";

/** A setting that the console can write a patch for. */
export interface Setting {
  readonly label: string;
  readonly hint: string;
  readonly current: string;
  readonly choices?: readonly string[];
  readonly errorOf?: (text: string) => string | undefined;
  readonly patchOf: (text: string) => object;
}

function patch({ apiVersion, kind, metadata: { name, namespace } }: Item, spec: object): object {
  return { apiVersion, kind, metadata: { name, namespace }, spec };
}

function countUpTo(max: number): (text: string) => string | undefined {
  return (text) =>
    /^[1-9]\d*$/.test(text) && Number(text) <= max
      ? undefined
      : `Enter a whole number from 1 to ${max}.`;
}

function sizeFrom(least: string | number): (text: string) => string | undefined {
  return (text) => {
    const size = parseQuantity(text)?.nano;
    if (size === undefined) return "Enter a size such as 20Gi.";
    return size < (parseQuantity(least)?.nano ?? 0n) ? `Enter at least ${least}.` : undefined;
  };
}

/** The settings of a class's entry in `deployments`. */
export function classSettingsOf({ pkg, deployment, status }: ClassView): readonly Setting[] {
  if (pkg === undefined || deployment === undefined) return [];
  const listed = pkg.spec.deployments ?? [];
  const all = listed.includes(deployment) ? listed : [...listed, deployment];
  const change = (own: Partial<OPackageDeployment>, ofGrid: typeof own = {}): object => {
    const deployments = all.map((one) => {
      if (one === deployment) return { ...one, ...own, ...ofGrid };
      return one.grid !== undefined && one.grid === deployment.grid ? { ...one, ...ofGrid } : one;
    });
    return patch(pkg, { deployments });
  };
  const data = deployment.grid === undefined ? "the data" : "all classes of the grid";
  const isBasic = (status?.shardType ?? deployment.shardType) === "Basic";
  return [
    {
      label: "Replicas",
      hint: isBasic
        ? `More than one replica converts ${data} to Raft, which cannot be undone.`
        : "Copies of each partition.",
      current: String(deployment.replicas ?? status?.replicas ?? 1),
      errorOf: countUpTo(9),
      patchOf: (text) => {
        const replicas = Number(text);
        return change({ replicas }, isBasic && replicas > 1 ? { shardType: "Raft" } : {});
      },
    },
    {
      label: "Partitions",
      hint: "The objects are spread over this many partitions.",
      current: String(deployment.partitions ?? status?.partitions ?? 1),
      errorOf: countUpTo(4096),
      patchOf: (text) => change({ partitions: Number(text) }),
    },
    {
      label: "Latency goal",
      hint: "95th percentile of the time of a call, in milliseconds.",
      current: String(deployment.requirements?.latencyMs ?? ""),
      errorOf: countUpTo(3_600_000),
      patchOf: (text) =>
        change({ requirements: { ...deployment.requirements, latencyMs: Number(text) } }),
    },
  ];
}

/** The settings of a volume, disk or bucket; none for other kinds. */
export function settingsOf(item: Item): readonly Setting[] {
  if (isKind(item, "RawstorVolume")) return volumeSettingsOf(item);
  if (isKind(item, "OstTarget")) {
    return [
      {
        label: "Maintenance",
        hint: "Cordon keeps new data off the disk. Drain moves all data to other disks.",
        current: item.spec.maintenance ?? "None",
        choices: ["None", "Cordon", "Drain"],
        patchOf: (maintenance) => patch(item, { maintenance }),
      },
    ];
  }
  if (!isKind(item, "S3Bucket")) return [];
  return [
    {
      label: "Quota",
      hint: "Uploads are refused once the objects are this large in all.",
      current: String(item.spec.quota ?? ""),
      errorOf: sizeFrom(1),
      patchOf: (quota) => patch(item, { quota }),
    },
  ];
}

function volumeSettingsOf(volume: RawstorVolume): readonly Setting[] {
  const { metadata, spec } = volume;
  if (spec.mode === "Immutable" || metadata.labels?.[LABELS.s3Store] !== undefined) return [];
  const claim = metadata.annotations?.[ANNOTATIONS.claim];
  const patchOf = (size: string): object => {
    if (claim === undefined) return patch(volume, { size });
    const owner = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...metadata, name: claim },
    };
    return patch(owner, { resources: { requests: { storage: size } } });
  };
  return [
    {
      label: "Size",
      hint:
        claim === undefined
          ? "A volume can only grow."
          : "A volume can only grow. If it was retained, check that the claim still uses it.",
      current: String(spec.size),
      errorOf: sizeFrom(spec.size),
      patchOf,
    },
    {
      label: "Copies",
      hint:
        claim === undefined
          ? "Each copy needs its own failure domain."
          : "The volume of a claim is not in Git. Use this YAML with kubectl patch --type merge.",
      current: String(wantedCopiesOf(volume) ?? ""),
      errorOf: countUpTo(8),
      patchOf: (text) => patch(volume, { policy: { redundancy: { copies: Number(text) } } }),
    },
  ];
}

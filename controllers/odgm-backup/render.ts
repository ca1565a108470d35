// The Job of one run: the odgm image as a client of the collections' members, with their
// certificates.
import type { Job } from "kubernetes-types/batch/v1.js";
import type { EnvVar, Volume, VolumeMount } from "kubernetes-types/core/v1.js";

import { assert, utf8Encode } from "#api/base/index.ts";
import { ANNOTATIONS, childName, LABELS, labelValue, sha256 } from "#api/meta/index.ts";
import type { BackupTarget } from "#api/oaas/v1alpha1/index.ts";
import { DEFAULT_BACKUPS_KEPT, DEFAULT_S3_REGION } from "#api/oaas/v1alpha1/index.ts";
import type { BackupJob, JobCollection, JobTarget } from "#api/workload/backup.ts";
import { BACKUP_COMPONENT, BACKUP_JOB_ENV, BACKUP_PATHS, S3_ENV } from "#api/workload/backup.ts";
import { collectionIdentity, collectionNames, memberAddresses } from "#api/workload/odgm-names.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import { container, metadataOf, podTemplate } from "#controllers/objects/index.ts";

import type { ObservedCollection, Observed, Owner } from "./plan.ts";

/** Settings of the operator. */
export interface BackupDefaults {
  readonly image: string;
  readonly clusterUid: string;
  /** Names of Secrets for the image, in the object's namespace. */
  readonly imagePullSecrets?: readonly string[] | undefined;
}

/** Members that are asked for all others. */
const SEEDS = 3;
/** Pods after the first one, each a little later than the one before. */
const RETRIES = 3;

/** The Job of the run that was due then. */
export function renderJob(
  { owner, task, collections }: Observed,
  dueMs: number,
  defaults: BackupDefaults,
): Rendered<Job> {
  const { name, namespace, uid, generation } = owner.metadata;
  assert(task.target !== undefined, "a run without a target is held");
  const folder = task.folder;
  const labels = {
    [LABELS.component]: BACKUP_COMPONENT,
    [LABELS.instance]: labelValue(name),
    [LABELS.name]: "odgm",
    [LABELS.partOf]: "oaas-operator",
    [LABELS.managedBy]: "oaas-operator",
  };
  const common = {
    collections: collections.map((one) => jobCollection(one, namespace, defaults)),
    target: jobTarget(task.target, folder),
  };
  const job: BackupJob =
    task.kind === "backup"
      ? { kind: "backup", ...common, keep: task.spec.keep ?? DEFAULT_BACKUPS_KEPT }
      : {
          ...{ kind: "restore", ...common, restore: restoreNumber(owner) },
          ...(task.spec.at === undefined ? {} : { at: task.spec.at }),
        };
  const parentKind = owner.kind;
  const childKey = `${generation}-${Math.floor(dueMs / 1000)}`;
  const template = podTemplate({
    labels,
    containers: [
      container({
        name: "odgm",
        image: defaults.image,
        args: ["job"],
        env: [{ name: BACKUP_JOB_ENV, value: JSON.stringify(job) }, ...credentials(task.target)],
        resources: { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "512Mi" } },
        volumeMounts: mountsOf(collections, task.target),
      }),
    ],
    volumes: volumesOf(collections, namespace, task.target),
    imagePullSecrets: defaults.imagePullSecrets?.map((secret) => ({ name: secret })),
    ownsVolumes: true,
  });
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: {
      ...metadataOf({
        name: childName({ childKind: "Job", namespace, parentKind, parentName: name, childKey }),
        namespace,
        labels,
        annotations: {
          [ANNOTATIONS.dueAt]: new Date(dueMs).toISOString(),
          [ANNOTATIONS.generation]: String(generation),
        },
      }),
      ownerReferences: [
        { apiVersion: owner.apiVersion, kind: owner.kind, name, uid, controller: true },
      ],
    },
    spec: {
      backoffLimit: RETRIES,
      template: { ...template, spec: { containers: [], ...template.spec, restartPolicy: "Never" } },
    },
  };
}

function jobCollection(
  { name, collection, nodes }: ObservedCollection,
  namespace: string,
  { clusterUid }: BackupDefaults,
): JobCollection {
  assert(collection !== undefined, "a run of a missing collection is held");
  const seeds = Math.min(SEEDS, Math.max(1, nodes));
  return {
    ...{ name, collection },
    members: Array.from({ length: seeds }, (_, ordinal) => {
      return memberAddresses(namespace, name, ordinal).link;
    }),
    tls: {
      folder: `${BACKUP_PATHS.tls}/${name}`,
      identity: collectionIdentity(clusterUid, { namespace, name }),
    },
  };
}

function jobTarget({ claim, s3 }: BackupTarget, folder: string): JobTarget {
  if (claim !== undefined) {
    return { kind: "folder", path: `${BACKUP_PATHS.target}/${claim.folder ?? folder}` };
  }
  assert(s3 !== undefined, "a target is a claim or a bucket");
  return {
    ...{ kind: "s3", bucket: s3.bucket, prefix: s3.folder ?? folder },
    region: s3.region ?? DEFAULT_S3_REGION,
    ...(s3.endpoint === undefined ? {} : { endpoint: s3.endpoint }),
  };
}

function credentials({ s3 }: BackupTarget): readonly EnvVar[] {
  if (s3 === undefined) return [];
  return Object.values(S3_ENV).map((key) => {
    return { name: key, valueFrom: { secretKeyRef: { name: s3.secretRef.name, key } } };
  });
}

function volumesOf(
  collections: readonly ObservedCollection[],
  namespace: string,
  { claim }: BackupTarget,
): readonly Volume[] {
  const certificates = collections.map(({ name }, at) => {
    return {
      name: `tls-${at}`,
      secret: { secretName: collectionNames(namespace, name).tlsSecret },
    };
  });
  if (claim === undefined) return certificates;
  return [...certificates, { name: "target", persistentVolumeClaim: { claimName: claim.name } }];
}

function mountsOf(
  collections: readonly ObservedCollection[],
  { claim }: BackupTarget,
): readonly VolumeMount[] {
  const certificates = collections.map(({ name }, at) => {
    return { name: `tls-${at}`, mountPath: `${BACKUP_PATHS.tls}/${name}`, readOnly: true };
  });
  if (claim === undefined) return certificates;
  return [...certificates, { name: "target", mountPath: BACKUP_PATHS.target }];
}

/** The same for every attempt, another one after each change of spec. */
function restoreNumber({ metadata }: Owner): number {
  const digest = sha256(utf8Encode(`${metadata.uid}/${metadata.generation}`));
  const number = digest.subarray(0, 6).reduce((sum, byte) => sum * 256 + byte, 0);
  return Math.max(1, number);
}

// The controllers of both operators for a dry-run. Their ports connect to nothing, because a
// dry-run cannot reach members and programs, and never asks them to act.

import { VERSION } from "#api/base/index.ts";
import { offlineRules } from "#controllers/class-runtime/port.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import type { SitesPort } from "#controllers/environment/port.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";
import { issuerController } from "#controllers/issuer/reconcile.ts";
import type { FunctionUrlSettings, PodAllowance } from "#controllers/objects/index.ts";
import type { RunPort } from "#controllers/odgm-backup/port.ts";
import { odgmBackupController, odgmRestoreController } from "#controllers/odgm-backup/reconcile.ts";
import { odgmGroupController } from "#controllers/odgm-collection/group-reconcile.ts";
import type { CollectionPort, MemberView } from "#controllers/odgm-collection/port.ts";
import { odgmCollectionController } from "#controllers/odgm-collection/reconcile.ts";
import { NO_SOURCES } from "#controllers/opackage/port.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import type { TargetPort } from "#controllers/ost-target/port.ts";
import { DEFAULT_PRIORITY_CLASS } from "#controllers/ost-target/plan/plan.ts";
import { ostTargetController } from "#controllers/ost-target/reconcile.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import { NO_REMOTES, withLeaveMesh, type AnyController } from "#controllers/runtime/index.ts";
import type { S3Port } from "#controllers/s3/port.ts";
import { s3Controllers } from "#controllers/s3/reconcile.ts";
import { OAAS_SYSTEM_NAMESPACE, RAWSTOR_SYSTEM_NAMESPACE, REASONS } from "#api/meta/index.ts";
import type { Collector } from "#api/workload/tracing.ts";

/** The settings that the operators take from their flags. */
export interface PlanSettings extends FunctionUrlSettings {
  readonly odgmImage: string;
  readonly runnerImage: string;
  readonly deferNewFormats?: boolean | undefined;
  readonly protectRetainedData?: boolean | undefined;
  readonly allowedPodSettings?: PodAllowance | undefined;
  readonly leaveMesh?: boolean | undefined;
  readonly ostImage: string;
  readonly s3Image: string;
  readonly clusterUid: string;
  readonly imagePullSecrets: readonly string[];
  readonly storageClass: string | undefined;
  readonly collector?: Collector | undefined;
  readonly allowedPathPrefixes: readonly string[];
  /** Whether the operator runs with sites enabled. */
  readonly sites?: boolean;
}

const NOBODY = "a dry-run asks no member";

const UNASKED_SITES: SitesPort = {
  start: () => () => undefined,
  observe: ({ status }) => ({
    uid: status?.site?.uid,
    problem: { reason: REASONS.Pending, message: "a dry-run asks no other cluster" },
    hasAnswered: false,
    operator: undefined,
    report: undefined,
    trustedBy: undefined,
  }),
};

/** All controllers of the project, with these settings. */
export function allControllers(settings: PlanSettings): readonly AnyController[] {
  const { clusterUid, allowedPathPrefixes, imagePullSecrets, storageClass } = settings;
  const systemNamespace = OAAS_SYSTEM_NAMESPACE;
  const { collector, deferNewFormats, restrictFunctionUrls, allowedPodSettings } = settings;
  const backups = { image: settings.odgmImage, clusterUid, imagePullSecrets, allowedPodSettings };
  const sites = { clusterUid, client: NO_SOURCES };
  return [
    environmentController(
      { operatorVersion: VERSION },
      settings.sites === true ? UNASKED_SITES : undefined,
    ),
    issuerController({
      fetch: () => Promise.resolve({ kind: "failed", message: "a dry-run asks no provider" }),
      clusterIssuerUrl: () => Promise.resolve(undefined),
    }),
    opackageController(settings.sites === true ? { ...sites, remotes: NO_REMOTES } : sites),
    classRuntimeController({ ...settings, systemNamespace }, undefined, offlineRules(clusterUid)),
    odgmCollectionController(
      {
        image: settings.odgmImage,
        systemNamespace,
        imagePullSecrets,
        storageClass,
        collector,
        deferNewFormats,
        protectRetainedData: settings.protectRetainedData,
        restrictFunctionUrls,
        allowedPodSettings,
      },
      collectionPort(clusterUid),
    ),
    odgmGroupController({ clusterUid, restrictFunctionUrls }),
    odgmBackupController(backups, runPort()),
    odgmRestoreController(backups, runPort()),
    ostTargetController(
      {
        image: settings.ostImage,
        namespace: RAWSTOR_SYSTEM_NAMESPACE,
        clusterUid,
        allowedPathPrefixes,
        imagePullSecrets,
        priorityClassName: DEFAULT_PRIORITY_CLASS,
      },
      targetPort(),
    ),
    rawstorVolumeController(
      { replaceAfterMs: 300_000 },
      { change: () => Promise.reject(new Error(NOBODY)) },
    ),
    ...s3Controllers(
      { image: settings.s3Image, namespace: RAWSTOR_SYSTEM_NAMESPACE, imagePullSecrets },
      s3Port(),
    ),
  ].map((controller) => withLeaveMesh(controller, settings.leaveMesh));
}

function runPort(): RunPort {
  return {
    start: () => Promise.reject(new Error(NOBODY)),
    remove: () => Promise.reject(new Error(NOBODY)),
    record: () => Promise.reject(new Error(NOBODY)),
    podRefusal: () => Promise.resolve(undefined),
    recordedUid: () => Promise.resolve(undefined),
    // A plan knows nothing of Secrets and claims.
    exists: () => Promise.resolve(true),
  };
}

function s3Port(): S3Port {
  const refuse = (): Promise<never> => Promise.reject(new Error("a dry-run asks no S3 gateway"));
  return {
    admin: {
      gateway: refuse,
      status: refuse,
      bucket: refuse,
      key: refuse,
      keyIds: refuse,
      call: refuse,
    },
    kube: { keySecret: () => Promise.resolve({ kind: "absent" }), call: refuse },
  };
}

function collectionPort(clusterUid: string): CollectionPort {
  const refuse = (): Promise<never> => Promise.reject(new Error(NOBODY));
  return {
    members: (_key, targets) => {
      const view: MemberView = { kind: "unreachable", message: NOBODY };
      return Promise.resolve(new Map(targets.map(({ ordinal }) => [ordinal, view])));
    },
    forget: () => undefined,
    trust: () => ({ clusterUid, bundle: "", issuer: "" }),
    // A plan knows nothing of the user's accounts and priority classes.
    exists: () => Promise.resolve(true),
    podRefusal: () => Promise.resolve(undefined),
    start: () => () => undefined,
    status: refuse,
    format: refuse,
    propose: refuse,
    apply: refuse,
    adoptGeneration: refuse,
    resign: refuse,
    issueCertificate: refuse,
    restartPod: refuse,
    deleteClaim: refuse,
    deleteSet: refuse,
    growClaim: refuse,
  };
}

function targetPort(): TargetPort {
  return {
    seen: () => ({ kind: "unreachable", message: NOBODY }),
    start: () => () => undefined,
    mountFailure: () => Promise.resolve(undefined),
    restarted: () => false,
    restartPod: () => Promise.reject(new Error(NOBODY)),
    dropClaim: () => Promise.reject(new Error(NOBODY)),
    protectPod: () => Promise.reject(new Error(NOBODY)),
    turnDisk: () => Promise.reject(new Error(NOBODY)),
  };
}

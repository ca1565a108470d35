// Reads everything that the plan needs, from the caches and from the program's last status.
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from "kubernetes-types/core/v1.js";

import { HOSTNAME_LABEL, ANNOTATIONS, LABELS, labelValue, REASONS } from "#api/meta/index.ts";
import { effectiveOstTarget, OST_TARGET, type OstTarget } from "#api/rawstor/v1alpha1/index.ts";
import {
  ostHealthPaths,
  ostPorts,
  refusalOfExitCode,
  settingsOfEnv,
} from "#api/workload/rawstor/ost.ts";
import { lastingCrash, present } from "#controllers/objects/index.ts";
import type { Kind, Live, ObjectKey, Reader } from "#controllers/runtime/index.ts";
import { defineKind, KINDS } from "#controllers/runtime/index.ts";

import { deletionsWaitingFor, isNeeded, lastCopyOf, volumesOn } from "./dependents.ts";
import { NO_FORMAT_OPTION } from "./plan/device.ts";
import { diskOf, type Built } from "./plan/location.ts";
import type { Observed, TargetDefaults, TargetPod } from "./plan/plan.ts";
import { TEMPLATE_ANNOTATION } from "./plan/plan.ts";
import { parseRecord } from "./plan/record.ts";
import type { TargetPort } from "./port.ts";
import { COMPONENT, DO_NOT_DISRUPT, podSelector, targetNames } from "./render.ts";
import { snapshotsOn } from "./snapshots.ts";

/** The controller's own kind. */
export const TARGET: Kind<OstTarget> = defineKind<OstTarget>(OST_TARGET);

/** Reads the state that one reconcile pass needs; undefined if the target is gone. */
export async function observe(
  key: ObjectKey,
  reader: Reader,
  port: TargetPort,
  defaults: TargetDefaults,
): Promise<Observed | undefined> {
  const { namespace } = defaults;
  // Wait for the program's status first, so that all cache reads below see the same moment.
  const asked = podOf(key.name, reader, namespace);
  const seen = await port.seen(
    key.name,
    reader.get(TARGET, key) === undefined || asked === undefined ? undefined : statusUrl(asked),
  );
  const mounting = await mountingOf(reader.get(TARGET, key), asked, port);
  const target = reader.get(TARGET, key);
  if (target === undefined) return undefined;
  const names = targetNames(key.name);
  const live = podOf(key.name, reader, namespace);
  const node = reader.get(KINDS.Node, { namespace: "", name: target.spec.nodeName });
  const identity = reader.get(KINDS.ConfigMap, { namespace, name: names.identity });
  const clusterIp = reader.get(KINDS.Service, { namespace, name: names.service })?.spec?.clusterIP;
  const claim = reader.get(KINDS.PersistentVolumeClaim, { namespace, name: names.claim });
  const volume = reader.get(KINDS.PersistentVolume, { namespace: "", name: names.volume });
  const volumeHostname = hostnameOf(volume);
  const isAsked = live?.metadata.uid === asked?.metadata.uid;
  const pod = live && { ...observePod(live, port), ...(isAsked ? mounting : {}) };
  const isVacated = isDownForLong(pod, node) && !isNeeded(key.name, reader);
  const isDraining = effectiveOstTarget(target.spec).maintenance === "Drain";
  const record = identity && parseRecord(identity.data);
  // A changed label of the node must not stop a target that has a disk.
  const isNew = record !== undefined && !("incarnation" in record);
  const implied = isNew ? impliedDiskOf(target, claim, volume, node) : undefined;
  return {
    target,
    claim: claimState(claim),
    built: builtOf(claim, volume, live, { localName: names.volume, implied }),
    ...(pod?.refusal === "WrongDisk" ? diskOwnerOf(target, reader, namespace) : {}),
    ...(claim === undefined ? {} : { claimUid: claim.metadata.uid }),
    ...(volumeHostname === undefined ? {} : { volumeHostname }),
    ...(volume?.spec?.mountOptions?.includes(NO_FORMAT_OPTION) === true
      ? { isVolumeProtected: true }
      : {}),
    // The status is valid only for the pod that was asked; a replacement has not reported yet.
    seen: isAsked ? seen : { kind: "absent" },
    othersDown: othersDown(key.name, reader, port, namespace),
    lastCopyOf: lastCopyOf(key.name, reader),
    drainWaitsFor: isDraining ? volumesOn(key.name, reader) : [],
    vacatedPods: reader
      .list(KINDS.Pod, { namespace, labels: { [LABELS.vacated]: "true" } })
      .map(({ metadata }) => metadata.name)
      .sort(),
    snapshots: snapshotsOn(key.name, reader),
    ...(node === undefined ? {} : { nodeLabels: node.metadata.labels ?? {} }),
    ...(pod === undefined ? {} : { pod }),
    ...(isVacated ? { vacated: { deletions: deletionsWaitingFor(key.name, reader) } } : {}),
    ...present({ record, recordedDisk: identity?.metadata.annotations?.[ANNOTATIONS.disk] }),
    isNodeKept: node?.metadata.annotations?.[DO_NOT_DISRUPT] === "true",
    ...(clusterIp === undefined || clusterIp === "" ? {} : { clusterIp }),
  };
}

function builtOf(
  claim: Live<PersistentVolumeClaim> | undefined,
  volume: Live<PersistentVolume> | undefined,
  pod: Live<Pod> | undefined,
  { localName, implied }: { readonly localName: string; readonly implied: string | undefined },
): Built {
  const made = [claim, volume].flatMap((one) => one?.metadata ?? []);
  const disks = made.flatMap(({ annotations }) => annotations?.[ANNOTATIONS.disk] ?? implied ?? []);
  const isGoing =
    made.some(({ deletionTimestamp }) => deletionTimestamp !== undefined) ||
    (claim === undefined && pod !== undefined);
  const { storageClassName: className, volumeName = "", resources } = claim?.spec ?? {};
  if (claim === undefined || volumeName === localName) return { disks, isGoing };
  const { namespace = "", name, resourceVersion } = claim.metadata;
  const size = String(resources?.requests?.["storage"] ?? 0);
  const isBound = volumeName !== "";
  return {
    disks,
    isGoing,
    classClaim: { namespace, name, resourceVersion, isBound, className, size },
  };
}

/** The disk that a volume or claim without the annotation rawstor.io/disk names in its spec. */
function impliedDiskOf(
  { spec }: OstTarget,
  claim: PersistentVolumeClaim | undefined,
  volume: PersistentVolume | undefined,
  node: Node | undefined,
): string | undefined {
  const path = volume?.spec?.local?.path;
  if (path !== undefined) {
    const hostname = hostnameOf(volume) ?? spec.nodeName;
    const isThere = hostname === node?.metadata?.labels?.[HOSTNAME_LABEL];
    return diskOf({ nodeName: isThere ? spec.nodeName : hostname, path });
  }
  const { storageClassName = "" } = claim?.spec ?? {};
  // Kubernetes fills in the default class, so a spec without a class fits any claim.
  const wanted = spec.volumeClaimTemplate && (spec.volumeClaimTemplate.storageClassName ?? "");
  if (storageClassName === "" || wanted === "") return undefined;
  return diskOf({ nodeName: spec.nodeName, volumeClaimTemplate: { storageClassName, size: 0 } });
}

/** The record of a target outlives it, so it names the owner of a disk after a renaming too. */
function diskOwnerOf(
  { metadata, spec }: Live<OstTarget>,
  reader: Reader,
  namespace: string,
): Pick<Observed, "diskOwner"> {
  const diskOwner = reader
    .list(KINDS.ConfigMap, { namespace, labels: { [LABELS.component]: COMPONENT } })
    .filter((one) => one.metadata.annotations?.[ANNOTATIONS.disk] === diskOf(spec))
    .filter(({ data }) => "incarnation" in parseRecord(data))
    .map((one) => one.metadata.name.replace(/-identity$/, ""))
    .find((name) => name !== metadata.name);
  return diskOwner === undefined || spec.volumeClaimTemplate !== undefined ? {} : { diskOwner };
}

/** Asks for the kubelet's Events only while the pod of a folder or device has no sandbox. */
async function mountingOf(
  target: Live<OstTarget> | undefined,
  pod: Live<Pod> | undefined,
  port: TargetPort,
): Promise<Pick<TargetPod, "mounting">> {
  if (target === undefined || pod === undefined) return {};
  if (target.spec.volumeClaimTemplate !== undefined) return {};
  const waiting = pod.status?.containerStatuses?.[0]?.state?.waiting;
  const isStarted = waiting?.reason !== "ContainerCreating";
  if (isStarted || isTrue(pod, "PodReadyToStartContainers")) return {};
  const { namespace = "", uid } = pod.metadata;
  const { volume } = targetNames(target.metadata.name);
  const failure = await port.mountFailure({ namespace, uid }, volume);
  return { mounting: failure === undefined ? {} : { failure } };
}

/** True for an outage longer than a restart: a lost node, an unusable disk or a crash loop. */
function isDownForLong(pod: TargetPod | undefined, node: Node | undefined): boolean {
  if (pod === undefined || pod.ready) return false;
  const isUnusable = pod.refusal !== undefined || pod.mounting?.failure !== undefined;
  return isLost(node) || isUnusable || pod.trouble?.isLasting === true;
}

function isLost(node: Node | undefined): boolean {
  if (node === undefined) return true;
  const ready = node.status?.conditions?.find(({ type }) => type === "Ready");
  return ready !== undefined && ready.status !== "True";
}

function claimState(claim: Live<PersistentVolumeClaim> | undefined): Observed["claim"] {
  if (claim === undefined) return "none";
  return claim.metadata.deletionTimestamp === undefined ? "kept" : "going";
}

function hostnameOf(volume: PersistentVolume | undefined): string | undefined {
  return volume?.spec?.nodeAffinity?.required?.nodeSelectorTerms
    .flatMap((term) => term.matchExpressions ?? [])
    .find(({ key }) => key === HOSTNAME_LABEL)?.values?.[0];
}

function podOf(name: string, reader: Reader, namespace: string): Live<Pod> | undefined {
  const mine = podSelector(name)[LABELS.target];
  const [pod] = reader.list(KINDS.Pod, { namespace, labels: { [LABELS.target]: mine ?? "" } });
  return pod;
}

/**
 * The other targets that are down. A target without a claim is new or refused, and does not count.
 * One on a lost node counts only while a volume needs it. One that crashes always counts, because
 * it may be running the new image.
 */
function othersDown(
  name: string,
  reader: Reader,
  port: TargetPort,
  namespace: string,
): readonly string[] {
  const down = reader.list(TARGET).filter(({ metadata: { name: other }, spec }) => {
    if (other === name) return false;
    const node = reader.get(KINDS.Node, { namespace: "", name: spec.nodeName });
    if (isLost(node) && !isNeeded(other, reader)) return false;
    const claim = { namespace, name: targetNames(other).claim };
    if (reader.get(KINDS.PersistentVolumeClaim, claim) === undefined) return false;
    const pod = podOf(other, reader, namespace);
    return pod === undefined || isGoing(pod, port) || !isTrue(pod, "Ready");
  });
  return down.map(({ metadata }) => metadata.name);
}

/** True if the pod is terminating. A requested restart counts before the watch reports it. */
function isGoing(pod: Live<Pod>, port: TargetPort): boolean {
  return pod.metadata.deletionTimestamp !== undefined || port.restarted(pod.metadata);
}

function statusUrl(pod: Live<Pod>): string | undefined {
  const ip = pod.status?.podIP;
  const running = pod.status?.containerStatuses?.some(
    (container) => container.state?.running !== undefined,
  );
  if (ip === undefined || ip === "" || running !== true) return undefined;
  return `http://${ip.includes(":") ? `[${ip}]` : ip}:${ostPorts.health}${ostHealthPaths.status}`;
}

const WAITING_REASONS: Readonly<Record<string, string>> = {
  CrashLoopBackOff: REASONS.CrashLooping,
  CreateContainerConfigError: REASONS.ConfigError,
  ErrImageNeverPull: REASONS.ImagePullFailed,
  ErrImagePull: REASONS.ImagePullFailed,
  ImagePullBackOff: REASONS.ImagePullFailed,
  InvalidImageName: REASONS.ImagePullFailed,
};

function observePod(pod: Live<Pod>, port: TargetPort): TargetPod {
  const ready = isTrue(pod, "Ready");
  const [container] = pod.status?.containerStatuses ?? [];
  const ended = container?.state?.terminated ?? container?.lastState?.terminated;
  // A program that refuses its disk runs briefly at every retry, so keep the refusal until ready.
  const refusal = ready || ended === undefined ? undefined : refusalOfExitCode(ended.exitCode);
  const trouble = troubleOf(pod);
  const vacatedPods = pod.metadata.annotations?.[ANNOTATIONS.vacatedPods] ?? "";
  return {
    name: pod.metadata.name,
    namespace: pod.metadata.namespace ?? "",
    uid: pod.metadata.uid,
    ready,
    deleting: isGoing(pod, port),
    template: pod.metadata.annotations?.[TEMPLATE_ANNOTATION] ?? "",
    mayFormat: mayFormat(pod),
    isProtected: pod.metadata.labels?.[LABELS.lastCopy] === "true",
    ...(pod.metadata.labels?.[LABELS.vacated] === "true" ? { isVacated: true } : {}),
    ...(vacatedPods === "" ? {} : { vacatedPods }),
    ...(refusal === undefined ? {} : { refusal }),
    ...(trouble === undefined ? {} : { trouble }),
  };
}

function isTrue(pod: Live<Pod>, type: string): boolean {
  return (
    pod.status?.conditions?.some((entry) => entry.type === type && entry.status === "True") ?? false
  );
}

function mayFormat(pod: Live<Pod>): boolean {
  const env = pod.spec?.containers[0]?.env ?? [];
  const settings = settingsOfEnv(Object.fromEntries(env.map(({ name, value }) => [name, value])));
  return settings.format === "IfBlank";
}

function troubleOf(pod: Live<Pod>): TargetPod["trouble"] {
  const crash = lastingCrash(pod);
  if (crash !== undefined) {
    return { ...crash, message: `pod ${pod.metadata.name}: ${crash.message}` };
  }
  const waiting = pod.status?.containerStatuses?.[0]?.state?.waiting;
  const reason = WAITING_REASONS[waiting?.reason ?? ""];
  if (reason !== undefined) {
    return { reason, message: `pod ${pod.metadata.name}: ${waiting?.message ?? ""}` };
  }
  const scheduled = pod.status?.conditions?.find((entry) => entry.type === "PodScheduled");
  if (scheduled?.status !== "False") return undefined;
  return { reason: REASONS.Unschedulable, message: scheduled.message ?? "" };
}

/**
 * The targets that a pod or another child belongs to, by its label. A vacated pod affects all
 * targets.
 */
export function targetsOf(
  object: { readonly metadata: { readonly labels?: object } },
  reader: Reader,
): readonly ObjectKey[] {
  const labels = (object.metadata.labels ?? {}) as Readonly<Record<string, string>>;
  const value = labels[LABELS.target];
  const isVacated = labels[LABELS.vacated] === "true";
  return reader
    .list(TARGET)
    .filter((target) => isVacated || labelValue(target.metadata.name) === value)
    .map((target) => ({ namespace: "", name: target.metadata.name }));
}

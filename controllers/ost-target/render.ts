// The objects of one target, all in the operator's namespace and none with an ownerReference: a
// drain must outlive a foreground delete of the target.
import type {
  Affinity,
  LocalVolumeSource,
  PersistentVolume,
  PersistentVolumeClaim,
  Volume,
} from "kubernetes-types/core/v1.js";
import type { StatefulSet } from "kubernetes-types/apps/v1.js";

import { ANY_HOST, utf8Encode } from "#api/base/index.ts";
import {
  ANNOTATIONS,
  HOSTNAME_LABEL,
  childName,
  LABELS,
  labelValue,
  REASONS,
  sha256Hex,
} from "#api/meta/index.ts";
import { effectiveOstTarget } from "#api/rawstor/v1alpha1/index.ts";
import { rawstorKeySecret } from "#api/workload/rawstor/mds.ts";
import {
  ostDataDir,
  ostKeyDir,
  ostPorts,
  ostProbes,
  ostTerminationGraceSeconds,
  ostTls,
  renderOstEnv,
} from "#api/workload/rawstor/ost.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import {
  canonicalQuantity,
  configMap,
  container,
  parseQuantity,
  podTemplate,
  present,
  probe,
  service,
  serviceAccount,
  statefulSet,
} from "#controllers/objects/index.ts";

import { mountOptionsOf } from "./plan/device.ts";
import { diskOf } from "./plan/location.ts";
import type { Observed, TargetDefaults, TargetPlan } from "./plan/plan.ts";
import { recordedDiskOf, TEMPLATE_ANNOTATION } from "./plan/plan.ts";
import { encodeRecord } from "./plan/record.ts";

/** A child and its ownership. Repeats the framework's type, which pure code may not import. */
export interface TargetChild {
  readonly object: Rendered;
  readonly ownership: "Label";
  readonly prune?: "Delete" | "Keep";
  readonly adopt?: boolean;
  readonly prerequisite?: boolean;
}

/** All children, or the reason why no child may be changed. */
export type RenderedTarget =
  | readonly TargetChild[]
  | { readonly refused: NonNullable<TargetPlan["refusal"]> }
  | { readonly held: { readonly reason: string; readonly message: string } };

/** Value of the component label of target pods; the watch on pods is narrowed by it. */
export const COMPONENT = "ost";
/** The nominal size of a local volume. The real limits are its file system and `spec.capacity`. */
const NOMINAL_SIZE = "1Ti";
/** Karpenter's annotation for pods and nodes that it must keep. */
export const DO_NOT_DISRUPT = "karpenter.sh/do-not-disrupt";
/**
 * Keeps autoscalers from removing the node, and the disk with it. Karpenter takes the pod for
 * movable, and consults no disruption budget for a pod that tolerates its taint.
 */
const NODE_PROTECTION = {
  "cluster-autoscaler.kubernetes.io/safe-to-evict": "false",
  [DO_NOT_DISRUPT]: "true",
} as const;
const VOLUME_MOUNTS = [
  { name: "data", mountPath: ostDataDir },
  { name: "key", mountPath: ostKeyDir, readOnly: true },
  { name: "tls", mountPath: ostTls.folder, readOnly: true },
];
const CONTAINER_PORTS = [
  { name: "rawstor", containerPort: ostPorts.protocol },
  { name: "health", containerPort: ostPorts.health },
  { name: "admin", containerPort: ostPorts.admin },
];

/** Names of the children of a target. */
export function targetNames(name: string): {
  readonly statefulSet: string;
  readonly service: string;
  readonly serviceAccount: string;
  readonly volume: string;
  readonly claim: string;
  readonly identity: string;
} {
  const child = (childKind: string): string =>
    childName({
      childKind,
      namespace: "",
      parentKind: "OstTarget",
      parentName: name,
      childKey: "",
    });
  return {
    statefulSet: child("StatefulSet"),
    service: child("Service"),
    serviceAccount: child("ServiceAccount"),
    volume: child("PersistentVolume"),
    claim: child("PersistentVolumeClaim"),
    identity: `${name}-identity`,
  };
}

/** Labels that select the pod of one target and nothing else. */
export function podSelector(name: string): Readonly<Record<string, string>> {
  return { [LABELS.component]: COMPONENT, [LABELS.target]: labelValue(name) };
}

interface Context {
  readonly observed: Observed;
  readonly plan: TargetPlan;
  readonly defaults: TargetDefaults;
  readonly labels: Readonly<Record<string, string>>;
  readonly names: ReturnType<typeof targetNames>;
}

/** Renders all child objects that the target should have. */
export function render(
  observed: Observed,
  plan: TargetPlan,
  defaults: TargetDefaults,
): RenderedTarget {
  if (plan.refusal !== undefined) return { refused: plan.refusal };
  const { nodeName } = observed.target.spec;
  // Wait for the node: its hostname label goes into the volume, which cannot be changed later.
  const isNodeAsked = localSource(observed) !== undefined && observed.volumeHostname === undefined;
  if (isNodeAsked && observed.nodeLabels === undefined) {
    return { held: { reason: REASONS.NotFound, message: `there is no node ${nodeName}` } };
  }
  return renderChildren(observed, plan, defaults);
}

function renderChildren(
  observed: Observed,
  plan: TargetPlan,
  defaults: TargetDefaults,
): readonly TargetChild[] {
  const { name } = observed.target.metadata;
  const labels = {
    ...podSelector(name),
    [LABELS.name]: "ost",
    [LABELS.instance]: labelValue(name),
    [LABELS.partOf]: "oaas-operator",
    [LABELS.managedBy]: "rawstor-operator",
  };
  const context: Context = { observed, plan, defaults, labels, names: targetNames(name) };
  const { namespace } = defaults;
  const base = { namespace, labels };
  const identity = configMap({
    ...base,
    name: context.names.identity,
    annotations: present({ [ANNOTATIONS.disk]: recordedDiskOf(observed, plan) }),
    data: encodeRecord(plan.record),
  });
  const recorded: TargetChild = {
    object: identity,
    ownership: "Label",
    prune: "Keep",
    adopt: true,
    prerequisite: true,
  };
  if (!plan.serve) return [recorded];
  return [
    recorded,
    { object: serviceAccount({ ...base, name: context.names.serviceAccount }), ownership: "Label" },
    ...renderMedium(context),
    {
      object: service({
        ...base,
        name: context.names.service,
        selector: podSelector(name),
        ports: [{ name: "rawstor", port: ostPorts.protocol }],
      }),
      ownership: "Label",
    },
    { object: renderStatefulSet(context), ownership: "Label" },
  ];
}

/** Identifies the pod template, ignoring the format policy. A new value causes a restart. */
export function templateName(
  observed: Observed,
  plan: TargetPlan,
  defaults: TargetDefaults,
): string {
  const children = renderChildren(observed, { ...plan, serve: true, format: "Never" }, defaults);
  const set = children.find((child) => child.object.kind === "StatefulSet");
  const annotations = (set?.object as StatefulSet | undefined)?.spec?.template.metadata
    ?.annotations;
  return annotations?.[TEMPLATE_ANNOTATION] ?? "";
}

function renderMedium(context: Context): readonly TargetChild[] {
  const { observed, plan, defaults, labels, names } = context;
  const { medium } = effectiveOstTarget(observed.target.spec);
  const size = medium?.kind === "claim" ? canonicalQuantity(medium.size) : NOMINAL_SIZE;
  const storageClassName = medium?.kind === "claim" ? medium.storageClassName : "";
  const local = localSource(observed);
  const annotations = { [ANNOTATIONS.disk]: diskOf(observed.target.spec) };
  const claim: Rendered<PersistentVolumeClaim> = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: names.claim, namespace: defaults.namespace, labels, annotations },
    spec: {
      accessModes: ["ReadWriteOnce"],
      resources: { requests: { storage: size } },
      volumeMode: "Filesystem",
      ...(storageClassName === undefined ? {} : { storageClassName }),
      ...(local === undefined ? {} : { volumeName: names.volume }),
    },
  };
  // A pod without its claim is taken for one that has outlived it, and makes the plan start over.
  const claimed: TargetChild = { object: claim, ownership: "Label", prerequisite: true };
  if (local === undefined) return [{ ...claimed, prune: "Keep" }];
  const volume: Rendered<PersistentVolume> = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: names.volume, labels, annotations },
    spec: {
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: size },
      claimRef: {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        name: names.claim,
        namespace: defaults.namespace,
        // Name the current claim's uid, or the volume would not bind to a recreated claim.
        ...(observed.claimUid === undefined ? {} : { uid: observed.claimUid }),
      },
      local,
      ...(medium?.kind === "device" ? { mountOptions: mountOptionsOf(observed, plan) } : {}),
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            {
              matchExpressions: [
                {
                  key: HOSTNAME_LABEL,
                  operator: "In",
                  values: [hostname(observed)],
                },
              ],
            },
          ],
        },
      },
      persistentVolumeReclaimPolicy: "Retain",
      storageClassName: "",
      volumeMode: "Filesystem",
    },
  };
  // The claim is deleted before the volume, so that the volume's protection finalizer does not
  // block.
  return [{ object: volume, ownership: "Label" }, claimed];
}

/** The folder or device of the target's local PersistentVolume; undefined if it has a claim. */
function localSource({ target }: Observed): LocalVolumeSource | undefined {
  const { path, device } = target.spec;
  if (path !== undefined) return { path };
  return device === undefined ? undefined : { path: device, fsType: "ext4" };
}

/** The hostname for the volume's node affinity. An existing volume's wins, since it cannot move. */
function hostname({ volumeHostname, nodeLabels, target }: Observed): string {
  return volumeHostname ?? nodeLabels?.[HOSTNAME_LABEL] ?? target.spec.nodeName;
}

/** A node affinity by the node's name, which does not depend on labels. */
function onNode(name: string): Affinity {
  const term = { matchFields: [{ key: "metadata.name", operator: "In", values: [name] }] };
  const nodeSelectorTerms = [term];
  return {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  };
}

function renderStatefulSet(context: Context): Rendered {
  const { observed, plan, defaults, labels, names } = context;
  const { spec, metadata } = observed.target;
  const capacityBytes = bytesOf(effectiveOstTarget(spec).capacity ?? "");
  const build = (format: TargetPlan["format"], annotations: Record<string, string>) =>
    podTemplate({
      labels,
      annotations,
      containers: [
        container({
          name: "ost",
          image: spec.image ?? defaults.image,
          env: renderOstEnv(
            present({
              listen: { host: ANY_HOST, port: ostPorts.protocol },
              healthListen: { host: ANY_HOST, port: ostPorts.health },
              adminListen: { host: ANY_HOST, port: ostPorts.admin },
              tlsDir: ostTls.folder,
              dataDir: ostDataDir,
              keyFile: `${ostKeyDir}/${rawstorKeySecret.entry}`,
              cluster: defaults.clusterUid,
              target: plan.record.target,
              format,
              capacityBytes,
              overcommitPercent: spec.overcommitPercent,
              publishedProtocol: spec.publishedProtocol ?? defaults.publishedProtocol,
              ...scrubSettings(spec),
            }),
          ),
          ports: CONTAINER_PORTS,
          resources: resources(spec.resources),
          volumeMounts: VOLUME_MOUNTS,
          livenessProbe: probe(
            { kind: "http", path: ostProbes.liveness.path, port: "health" },
            ostProbes.liveness,
          ),
          readinessProbe: probe(
            { kind: "http", path: ostProbes.readiness.path, port: "health" },
            ostProbes.readiness,
          ),
        }),
      ],
      serviceAccountName: names.serviceAccount,
      imagePullSecrets: defaults.imagePullSecrets?.map((secret) => ({ name: secret })),
      priorityClassName: defaults.priorityClassName === "" ? undefined : defaults.priorityClassName,
      affinity: onNode(spec.nodeName),
      tolerations: [{ operator: "Exists", effect: "NoSchedule" }],
      terminationGracePeriodSeconds: ostTerminationGraceSeconds,
      ownsVolumes: spec.device === undefined || format === "IfBlank",
      volumes: podVolumes(names.claim, spec),
    });
  const template = sha256Hex(utf8Encode(JSON.stringify(build("Never", NODE_PROTECTION)))).slice(
    0,
    16,
  );
  return statefulSet({
    name: names.statefulSet,
    namespace: defaults.namespace,
    labels,
    replicas: 1,
    serviceName: names.service,
    selector: podSelector(metadata.name),
    podManagementPolicy: "Parallel",
    updateStrategy: "OnDelete",
    template: build(plan.format, { ...NODE_PROTECTION, [TEMPLATE_ANNOTATION]: template }),
  });
}

function podVolumes(claimName: string, { device }: Observed["target"]["spec"]): Volume[] {
  // The pod of a device has no fsGroup, so the files of its Secrets belong to root.
  const defaultMode = device === undefined ? 0o440 : 0o444;
  return [
    { name: "data", persistentVolumeClaim: { claimName } },
    { name: "key", secret: { secretName: rawstorKeySecret.name, defaultMode } },
    // Optional, because a target must start and serve data without its certificate.
    { name: "tls", secret: { secretName: ostTls.serverSecret, defaultMode, optional: true } },
  ];
}

function scrubSettings({ scrub }: Observed["target"]["spec"]) {
  const rate = scrub?.mebibytesPerSecond;
  return {
    scrubIntervalSeconds: scrub?.intervalSeconds,
    scrubBytesPerSecond: rate === undefined ? undefined : rate * 2 ** 20,
  };
}

function bytesOf(quantity: string | number): number | undefined {
  const parsed = parseQuantity(quantity);
  return parsed === undefined ? undefined : Number(parsed.nano / 1_000_000_000n);
}

function resources(wanted: Observed["target"]["spec"]["resources"]): {
  limits?: Record<string, string>;
  requests?: Record<string, string>;
} {
  const given = wanted ?? {
    requests: { cpu: "50m", memory: "96Mi" },
    limits: { memory: "512Mi" },
  };
  return present({ limits: quantities(given.limits), requests: quantities(given.requests) });
}

function quantities(
  list: Readonly<Record<string, string | number>> | undefined,
): Record<string, string> | undefined {
  if (list === undefined) return undefined;
  return Object.fromEntries(
    Object.entries(list).map(([name, value]) => [name, canonicalQuantity(value)]),
  );
}

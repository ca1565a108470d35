// The children of a volume: the ServiceAccount, Service and StatefulSet of its NBD export.
import type { Container, Volume } from "kubernetes-types/core/v1.js";

import { LABELS, MANAGED_BY } from "#api/meta/index.ts";
import { DEFAULT_NBD_PORT, type NbdExport } from "#api/rawstor/v1alpha1/index.ts";
import {
  MDS_AUDIENCE,
  MDS_TLS_FOLDER,
  MDS_TOKEN_FILE,
  mdsPorts,
  mdsTls,
} from "#api/workload/rawstor/mds.ts";
import { NBD_COMMAND, nbdKey, nbdPorts } from "#api/workload/rawstor/nbd.ts";
import type { Rendered } from "#controllers/objects/index.ts";
import {
  container,
  LIVENESS_PACE,
  podTemplate,
  probe,
  service,
  serviceAccount,
  statefulSet,
} from "#controllers/objects/index.ts";

import {
  exportNameOf,
  exportNamespaceOf,
  exportSecretOf,
  isExportDue,
  isExportRunning,
} from "./plan/export.ts";
import type { Observed, ObservedVolume, VolumeDefaults } from "./plan/plan.ts";
import { volumeIdOf } from "./plan/plan.ts";

/** Value of the component label of exports' pods; the watch on pods is narrowed by it. */
export const EXPORT_COMPONENT = "nbd";
/** The arguments that decide which clients a pod admits, by their field in the spec. */
export const ACCESS_FLAGS = {
  readOnly: "--read-only",
  requireClientName: "--require-client-name",
} as const;

const DEFAULT_IMAGE = "oaas-operator.local/ost:dev";
const TOKEN_AT = MDS_TOKEN_FILE.lastIndexOf("/");

/** Renders the children of a volume's export; none for a volume without one. */
export function renderExport(observed: Observed, defaults: VolumeDefaults): readonly Rendered[] {
  const isDue = isExportDue(observed);
  if (!isDue && !isExportRunning(observed)) return [];
  const { volume } = observed;
  const name = exportNameOf(volume);
  const selector = { [LABELS.component]: EXPORT_COMPONENT, [LABELS.volume]: volumeIdOf(volume) };
  const labels = {
    ...selector,
    [LABELS.name]: "rawstor-nbd",
    [LABELS.partOf]: "oaas-operator",
    [LABELS.managedBy]: MANAGED_BY.rawstor,
  };
  const base = { name, namespace: exportNamespaceOf(defaults), labels };
  if (!isDue) return [serviceAccount(base)];
  const port = volume.spec.export?.nbd?.port ?? DEFAULT_NBD_PORT;
  // The server speaks first, so a mesh must not wait for the client to detect the protocol.
  const ports = [{ name: "nbd", port, targetPort: nbdPorts.nbd, appProtocol: "tcp" }];
  const first = [serviceAccount(base), service({ ...base, selector, ports })];
  const secretName = exportSecretOf(observed);
  if (secretName === undefined) return first;
  const template = podTemplate({
    labels,
    containers: [renderContainer(volume, defaults)],
    serviceAccountName: name,
    imagePullSecrets: defaults.imagePullSecrets?.map((secret) => ({ name: secret })),
    ownsVolumes: true,
    volumes: renderVolumes(secretName),
  });
  const workload = statefulSet({
    ...base,
    replicas: 1,
    serviceName: name,
    selector,
    podManagementPolicy: "Parallel",
    updateStrategy: "RollingUpdate",
    template,
  });
  return [...first, workload];
}

/** The {@link ACCESS_FLAGS} that the spec asks for, in their order. */
export function accessFlagsOf({ readOnly, requireClientName }: NbdExport = {}): readonly string[] {
  return [
    ...(readOnly === true ? [ACCESS_FLAGS.readOnly] : []),
    ...(requireClientName === true ? [ACCESS_FLAGS.requireClientName] : []),
  ];
}

function renderContainer(volume: ObservedVolume, defaults: VolumeDefaults): Container {
  const namespace = exportNamespaceOf(defaults);
  const fromField = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
  });
  return container({
    name: "nbd",
    image: defaults.exportImage ?? DEFAULT_IMAGE,
    args: [
      NBD_COMMAND,
      `--volume-id=${volumeIdOf(volume)}`,
      `--name=${volume.metadata.name}`,
      `--mds=rawstor-mds.${namespace}.svc:${mdsPorts.grpc}`,
      `--token-file=${MDS_TOKEN_FILE}`,
      `--tls-folder=${MDS_TLS_FOLDER}`,
      `--psk-file=${nbdKey.folder}/${nbdKey.entry}`,
      "--node=$(NODE_NAME)",
      `--pod=${namespace}/$(POD_NAME)`,
      `--listen=:${nbdPorts.nbd}`,
      `--health-listen=:${nbdPorts.health}`,
      ...accessFlagsOf(volume.spec.export?.nbd),
    ],
    env: [fromField("NODE_NAME", "spec.nodeName"), fromField("POD_NAME", "metadata.name")],
    ports: [
      { name: "nbd", containerPort: nbdPorts.nbd },
      { name: "health", containerPort: nbdPorts.health },
    ],
    resources: { limits: { memory: "768Mi" }, requests: { cpu: "50m", memory: "96Mi" } },
    volumeMounts: [
      { name: "psk", mountPath: nbdKey.folder, readOnly: true },
      { name: "tls", mountPath: MDS_TLS_FOLDER, readOnly: true },
      { name: "token", mountPath: MDS_TOKEN_FILE.slice(0, TOKEN_AT), readOnly: true },
    ],
    livenessProbe: probe({ kind: "http", path: "/healthz", port: "health" }, LIVENESS_PACE),
    readinessProbe: probe(
      { kind: "http", path: "/readyz", port: "health" },
      { periodSeconds: 2, timeoutSeconds: 5 },
    ),
  });
}

function renderVolumes(secretName: string): readonly Volume[] {
  const defaultMode = 0o440;
  const path = MDS_TOKEN_FILE.slice(TOKEN_AT + 1);
  const serviceAccountToken = { audience: MDS_AUDIENCE, expirationSeconds: 3600, path };
  return [
    { name: "psk", secret: { secretName, defaultMode } },
    { name: "tls", secret: { secretName: mdsTls.clientSecret, defaultMode } },
    { name: "token", projected: { defaultMode, sources: [{ serviceAccountToken }] } },
  ];
}

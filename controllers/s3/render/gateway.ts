// The pods of a store's gateways: their configuration, and the files that it names.
import type { PodSpec, PodTemplateSpec, Volume } from "kubernetes-types/core/v1.js";

import { ANNOTATIONS, LABELS, labelValue } from "#api/meta/index.ts";
import { S3_STORE_DEFAULTS, type S3StoreSpec } from "#api/rawstor/v1alpha1/index.ts";
import {
  MDS_AUDIENCE,
  MDS_TLS_FOLDER,
  MDS_TOKEN_FILE,
  mdsPorts,
  mdsTls,
} from "#api/workload/rawstor/mds.ts";
import { PREVIOUS_SUFFIX } from "#api/workload/rawstor/volume/volume-passphrase.ts";
import { collectionNames, memberAddresses } from "#api/workload/oaas/programs/odgm-names.ts";
import type { S3GatewayConfig } from "#api/workload/s3/s3.ts";
import {
  S3_ACCOUNT,
  S3_NAMESPACE,
  s3AdminTls,
  s3Env,
  s3Master,
  s3Ports,
} from "#api/workload/s3/s3.ts";
import {
  canonicalQuantity,
  container,
  LIVENESS_PACE,
  podTemplate,
  present,
  probe,
  spreadOverNodes,
} from "#controllers/objects/index.ts";

import { storeNames } from "../plan/model.ts";
import type { ObservedStore, StoreDefaults } from "../plan/store.ts";
import { INDEX_REPLICAS, indexWireName } from "./index-objects.ts";

const TOKEN_AT = MDS_TOKEN_FILE.lastIndexOf("/");
const PASSPHRASE_FILE = "passphrase";

/** Where each volume is mounted. */
const FOLDERS = {
  "admin-tls": "/var/run/secrets/s3-admin-tls",
  "index-tls": "/var/run/secrets/s3-index-tls",
  master: "/var/run/secrets/s3-master",
  "mds-tls": MDS_TLS_FOLDER,
  "mds-token": MDS_TOKEN_FILE.slice(0, TOKEN_AT),
  passphrase: "/var/run/secrets/s3-passphrase",
  tls: "/var/run/secrets/s3-tls",
} as const;

/** The inputs of the gateways' pod template besides the store. */
export interface GatewayInput {
  readonly labels: Readonly<Record<string, string>>;
  readonly selector: Readonly<Record<string, string>>;
  readonly masterUid: string;
}

/** The ports that a gateway of this store listens on. */
export function gatewayPorts(spec: S3StoreSpec): readonly { name: string; port: number }[] {
  return Object.entries(s3Ports)
    .filter(([name]) => name !== "tls" || spec.tls !== undefined)
    .filter(([name]) => name !== "s3" || spec.tls?.only !== true)
    .map(([name, port]) => ({ name, port }));
}

/** The template of the gateways' pods. */
export function renderGatewayPod(
  { store }: ObservedStore,
  { labels, selector, masterUid }: GatewayInput,
  defaults: StoreDefaults,
): PodTemplateSpec {
  const { metadata, spec } = store;
  const volumes = volumesOf(metadata.name, spec);
  const fromField = (name: string, fieldPath: string) => ({
    name,
    valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
  });
  const { requests, limits } = spec.resources ?? S3_STORE_DEFAULTS.resources;
  const gateway = container({
    name: "gateway",
    image: defaults.image,
    env: [
      { name: s3Env.config, value: JSON.stringify(configOf(metadata.name, spec, defaults)) },
      fromField(s3Env.node, "spec.nodeName"),
      fromField(s3Env.pod, "metadata.name"),
    ],
    ports: gatewayPorts(spec).map(({ name, port }) => ({ name, containerPort: port })),
    resources: present({ limits: amountsOf(limits), requests: amountsOf(requests) }),
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: FOLDERS[name], readOnly: true })),
    // Nodes need a moment to take the pod out of the Service.
    preStopSeconds: 3,
    livenessProbe: probe({ kind: "http", path: "/healthz", port: "health" }, LIVENESS_PACE),
    readinessProbe: probe(
      { kind: "http", path: "/readyz", port: "health" },
      { periodSeconds: 2, timeoutSeconds: 5 },
    ),
  });
  return podTemplate({
    labels: { ...labels, [LABELS.clientOf]: labelValue(storeNames(metadata.name).index) },
    annotations: { [ANNOTATIONS.s3Master]: masterUid },
    containers: [gateway],
    volumes,
    serviceAccountName: S3_ACCOUNT,
    // Gateways create the RawstorVolumes of their segments.
    automountServiceAccountToken: true,
    imagePullSecrets: defaults.imagePullSecrets?.map((name) => ({ name })),
    topologySpreadConstraints: [spreadOverNodes({ selector, mode: "Soft", perRevision: true })],
    ownsVolumes: true,
  });
}

function amountsOf(
  amounts: Readonly<Record<string, string | number>> | undefined,
): Record<string, string> | undefined {
  if (amounts === undefined) return undefined;
  return Object.fromEntries(Object.entries(amounts).map(([k, v]) => [k, canonicalQuantity(v)]));
}

function configOf(store: string, spec: S3StoreSpec, defaults: StoreDefaults): S3GatewayConfig {
  const { policy = {}, reclaimDelaySeconds = S3_STORE_DEFAULTS.reclaimDelaySeconds } = spec;
  const copies = policy.redundancy?.copies ?? S3_STORE_DEFAULTS.copies;
  const { index } = storeNames(store);
  return present({
    store,
    masterKeyFile: `${FOLDERS.master}/${s3Master.entry}`,
    adminTlsFolder: FOLDERS["admin-tls"],
    tlsFolder: spec.tls && FOLDERS.tls,
    isTlsOnly: spec.tls?.only,
    domains: spec.domains ?? [],
    allowPublicReads: spec.allowPublicReads,
    index: {
      collection: indexWireName(store),
      addresses: Array.from(
        { length: INDEX_REPLICAS },
        (_, ordinal) => memberAddresses(S3_NAMESPACE, index, ordinal).link,
      ),
      tlsDir: FOLDERS["index-tls"],
    },
    segments: present({
      namespace: S3_NAMESPACE,
      policy: { ...policy, redundancy: { ...policy.redundancy, copies } },
      passphraseFile: policy.encryption && `${FOLDERS.passphrase}/${PASSPHRASE_FILE}`,
      passphraseChange: policy.encryption && spec.passphraseChange,
      mds: {
        address: `rawstor-mds.${defaults.namespace}.svc:${mdsPorts.grpc}`,
        tokenFile: MDS_TOKEN_FILE,
        tlsFolder: MDS_TLS_FOLDER,
      },
    }),
    reclaimDelayMs: reclaimDelaySeconds * 1_000,
  });
}

type GatewayVolume = Volume & { readonly name: keyof typeof FOLDERS };

function volumesOf(store: string, { tls, policy }: S3StoreSpec): readonly GatewayVolume[] {
  const defaultMode = 0o440;
  const { index, master } = storeNames(store);
  const path = MDS_TOKEN_FILE.slice(TOKEN_AT + 1);
  const serviceAccountToken = { audience: MDS_AUDIENCE, expirationSeconds: 3600, path };
  const secret = (name: GatewayVolume["name"], secretName: string): GatewayVolume => ({
    name,
    secret: { secretName, defaultMode },
  });
  const volumes: GatewayVolume[] = [
    secret("admin-tls", s3AdminTls.secret),
    secret("index-tls", collectionNames(S3_NAMESPACE, index).clientSecret),
    secret("master", master),
    secret("mds-tls", mdsTls.clientSecret),
    { name: "mds-token", projected: { defaultMode, sources: [{ serviceAccountToken }] } },
  ];
  if (tls !== undefined) volumes.push(secret("tls", tls.secretRef.name));
  if (policy?.encryption !== undefined) {
    const { name, key = S3_STORE_DEFAULTS.passphraseKey } = policy.encryption.secretRef;
    const itemsOf = (suffix: string) => [{ key: key + suffix, path: PASSPHRASE_FILE + suffix }];
    const sources = [
      { secret: { name, items: itemsOf("") } },
      { secret: { name, items: itemsOf(PREVIOUS_SUFFIX), optional: true } },
    ];
    volumes.push({ name: "passphrase", projected: { defaultMode, sources } });
  }
  return volumes;
}

/** Whether a gateway's pod mounts the passphrase that the store names, or none if it names none. */
export function mountsPassphrase({ volumes }: PodSpec, { policy }: S3StoreSpec): boolean {
  const volume = volumes?.find(({ name }) => name === "passphrase");
  const mounted = volume?.projected?.sources?.[0]?.secret;
  if (policy?.encryption === undefined) return mounted === undefined;
  const { name, key = S3_STORE_DEFAULTS.passphraseKey } = policy.encryption.secretRef;
  return mounted?.name === name && mounted.items?.[0]?.key === key;
}

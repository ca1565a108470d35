// The objects of a collection: one StatefulSet whose pods each have a claim, a headless Service for
// their names, a Service for clients, a disruption budget, and the identity record.
import type { Container } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue, type ResourceRequirements } from "#api/meta/index.ts";
import { effectiveOdgmCollection, type EffectiveOdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { gatewayAddress } from "#api/workload/oaas/programs/gateway.ts";
import type { CollectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { clientIdentity, collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import {
  ODGM_PATHS,
  ODGM_PORT_NAMES,
  ODGM_PORTS,
  ODGM_PROBES,
  renderOdgmEnv,
} from "#api/workload/oaas/programs/odgm.ts";
import { ODGM_RESOURCES } from "#api/workload/oaas/programs/odgm-sizing.ts";
import { renderTracingEnv, type Collector } from "#api/workload/tracing.ts";
import type { PodAllowance, Rendered } from "#controllers/objects/index.ts";
import {
  canonicalQuantity,
  classServiceSelector,
  configMap,
  container,
  isCondemned,
  LIVENESS_PACE,
  podDisruptionBudget,
  podTemplate,
  present,
  probe,
  service,
  serviceAccount,
  statefulSet,
  sumQuantities,
} from "#controllers/objects/index.ts";

import { renderClaimTemplate } from "./render/claim-template.ts";
import { fileSecretsOf, renderFileMounts, renderFileVolumes } from "./render/files.ts";
import { renderMoveMarks, withoutSpare } from "./render/move.ts";
import { renderNetworkPolicies } from "./render/network-policies.ts";
import { renderSpread } from "./render/spread.ts";
import { STOP_SECONDS, stopWaitSecondsOf } from "./render/stop-wait.ts";
import { ownerOf, type ObservedClass, type ObservedShared } from "./plan/grid/observed.ts";
import { ERASING, type SharedPlan } from "./plan/grid/choose-plan.ts";
import { encodeClassIdentity, encodeIdentity } from "./plan/identity.ts";
import type { Observed } from "./plan/observed.ts";
import { firstOrdinal } from "./plan/ordinals.ts";
import type { CollectionPlan } from "./plan/plan.ts";
import { dataPodSettings } from "./plan/pod-settings.ts";
import { collectionIdentity, gatewayIdentity, operatorIdentity } from "./plan/san.ts";
import { isConfirmed } from "./plan/site/confirmation.ts";
import { withholdsPods } from "./plan/site/refusal.ts";

/** Settings of the operator. */
export interface CollectionDefaults {
  readonly image: string;
  /** The namespace of the operator and the gateway, which is part of their identities. */
  readonly systemNamespace: string;
  /** Names of Secrets for the image, in the collection's namespace. */
  readonly imagePullSecrets?: readonly string[] | undefined;
  /** StorageClass of new collections that name none; the cluster's default if not given. */
  readonly storageClass?: string | undefined;
  /** The collector to which pods export their spans; undefined disables the export. */
  readonly collector?: Collector | undefined;
  /** See `Observed.deferNewFormats`. */
  readonly deferNewFormats?: boolean | undefined;
  /** Data and backup pods get the egress rules of their own traffic. */
  readonly egressRules?: boolean | undefined;
  /** The pod settings that tenants may use; all if undefined. */
  readonly allowedPodSettings?: PodAllowance | undefined;
  /** Routes to hosts outside of the namespace are `external` by default. */
  readonly restrictFunctionUrls?: boolean | undefined;
  /** Open collections that were written by hand are refused. */
  readonly requireCollectionRules?: boolean | undefined;
  /** See `Observed.protectRetainedData`. */
  readonly protectRetainedData?: boolean | undefined;
}

/** A child and its ownership. Repeats the framework's type, which pure code may not import. */
export interface CollectionChild {
  readonly object: Rendered;
  readonly ownership?: "Reference" | "Label";
  readonly prune?: "Delete" | "Keep";
  readonly adopt?: boolean;
  readonly prerequisite?: boolean;
  readonly basedOn?: string;
}

/** All children, or the reason why no child may be changed. */
export type RenderedCollection =
  | readonly CollectionChild[]
  | {
      readonly refused: {
        readonly reason: string;
        readonly message: string;
        readonly path?: string;
      };
    }
  | { readonly held: { readonly reason: string; readonly message: string } };

/** Label that a data pod carries; the watch on pods is narrowed by it. */
export const COMPONENT = "odgm";

interface Context {
  readonly observed: Observed;
  readonly plan: CollectionPlan;
  readonly defaults: CollectionDefaults;
  readonly effective: EffectiveOdgmCollection;
  readonly names: CollectionNames;
  readonly selector: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly clusterUid: string;
  readonly fileSecrets: readonly string[];
}

/** Labels that select the data pods of one collection and nothing else; immutable. */
export function podSelector(collectionName: string): Readonly<Record<string, string>> {
  return {
    [LABELS.component]: COMPONENT,
    [LABELS.instance]: labelValue(collectionName),
  };
}

/** Renders any OdgmCollection. A class of a grid has only its identity record. */
export function renderShared(
  { inGrid, collection, stores, classes = [] }: ObservedShared,
  plan: SharedPlan,
  defaults: CollectionDefaults,
): RenderedCollection {
  if (isCondemned(stores?.record)) return { held: ERASING };
  if (inGrid === undefined || plan.refusal !== undefined || plan.suspended) {
    return render(plan.view, plan, defaults, classes);
  }
  const { namespace, name, labels = {} } = collection.metadata;
  const object = configMap({
    name: collectionNames(namespace, name).identity,
    namespace,
    labels: { ...inherited(labels), [LABELS.managedBy]: "oaas-operator" },
    data: encodeClassIdentity(ownerOf(inGrid.self), collection.spec),
  });
  return [{ object, adopt: true }];
}

/** Renders all children of a collection that has its own pods. */
export function render(
  observed: Observed,
  plan: CollectionPlan,
  defaults: CollectionDefaults,
  classes: readonly ObservedClass[] = [],
): RenderedCollection {
  if (plan.refusal !== undefined) return { refused: plan.refusal };
  if (plan.suspended) return { held: { reason: "Suspended", message: "spec.suspend is true" } };
  const { trust, collection } = observed;
  if (trust === undefined) {
    return { held: { reason: "WaitingForDependency", message: "the operator's CA is not ready" } };
  }
  const { namespace, name, labels } = collection.metadata;
  const selector = podSelector(name);
  const context: Context = {
    observed,
    plan,
    defaults,
    effective: effectiveOdgmCollection(collection.spec),
    names: collectionNames(namespace, name),
    selector,
    labels: {
      ...inherited(labels ?? {}),
      ...selector,
      [LABELS.name]: "odgm",
      [LABELS.partOf]: "oaas-operator",
      [LABELS.managedBy]: "oaas-operator",
      [LABELS.collection]: labelValue(collection.spec.collection),
    },
    clusterUid: trust.clusterUid,
    fileSecrets: fileSecretsOf([collection, ...classes.map((one) => one.collection)]),
  };
  return [
    ...renderIdentity(context),
    {
      object: serviceAccount({
        name: context.names.serviceAccount,
        namespace,
        labels: context.labels,
      }),
    },
    ...renderServices(context),
    renderBudget(context),
    ...renderNetworkPolicies(observed.collection, context).map((object) => ({ object })),
    { object: renderStatefulSet(context) },
  ];
}

/**
 * Copies the labels that identify a child's owners. Other labels of the collection are not copied.
 */
function inherited(labels: Readonly<Record<string, string>>): Record<string, string> {
  const wanted = [LABELS.package, LABELS.class, LABELS.runtime, LABELS.environment];
  return Object.fromEntries(
    wanted.flatMap((key) => {
      const value = labels[key];
      return value === undefined ? [] : [[key, value]];
    }),
  );
}

/** Renders the identity record. It outlives the collection, unless the data is in memory. */
function renderIdentity(context: Context): readonly CollectionChild[] {
  const { plan, names, labels, effective } = context;
  const { namespace } = context.observed.collection.metadata;
  if (plan.identity === undefined) return [];
  const data = encodeIdentity(plan.identity);
  const object = configMap({ name: names.identity, namespace, labels, data });
  // Claims without a record count as data of an unknown owner, so the StatefulSet waits for it.
  // A pass that began before the record was marked or erased must not adopt it or write it again.
  const basedOn = context.observed.stores?.record?.metadata?.resourceVersion;
  const record = present({ object, adopt: true, prerequisite: true, basedOn });
  return [effective.inMemory ? record : { ...record, ownership: "Label", prune: "Keep" }];
}

function renderServices(context: Context): readonly CollectionChild[] {
  const { names, labels, selector } = context;
  const { namespace } = context.observed.collection.metadata;
  const grpc = {
    name: ODGM_PORT_NAMES.grpc,
    port: ODGM_PORTS.grpc,
    appProtocol: "kubernetes.io/h2c",
  };
  const link = { name: ODGM_PORT_NAMES.link, port: ODGM_PORTS.link };
  const health = { name: ODGM_PORT_NAMES.health, port: ODGM_PORTS.health };
  const common = { namespace, labels, selector: classServiceSelector(selector) };
  return [
    { object: service({ ...common, name: names.service, ports: [grpc, link] }) },
    {
      object: service({
        ...common,
        name: names.peers,
        ports: [grpc, link, health],
        headless: true,
        publishNotReadyAddresses: true,
      }),
    },
  ];
}

function renderBudget(context: Context): CollectionChild {
  const { names, labels, selector, plan } = context;
  const { namespace } = context.observed.collection.metadata;
  const isFree = !plan.mayLoseOne && plan.canEvictUnreadyPods;
  return {
    object: podDisruptionBudget({
      name: names.disruptionBudget,
      namespace,
      labels,
      selector,
      maxUnavailable: plan.mayLoseOne ? 1 : 0,
      unready: isFree ? "AlwaysAllow" : "IfHealthyBudget",
    }),
  };
}

/** The resources of the spec, plus the size of a store in memory, whose pages count as memory. */
function resources({ observed, effective }: Context): Container["resources"] {
  const wanted: ResourceRequirements = observed.collection.spec.resources ?? ODGM_RESOURCES;
  const { inMemory, storage } = effective;
  const quantities = (list: ResourceRequirements["limits"]): Record<string, string> | undefined =>
    list &&
    Object.fromEntries(
      Object.entries(list).map(([name, value]) => [
        name,
        inMemory && name === "memory"
          ? sumQuantities([value, storage.size])
          : canonicalQuantity(value),
      ]),
    );
  return present({ limits: quantities(wanted.limits), requests: quantities(wanted.requests) });
}

/**
 * Zenoh keys have no namespace, so only the collection that owns the address uses Zenoh. Its calls
 * need no route, so a site also waits for its confirmation. Under a record of its own it need not:
 * the template affects only new pods, and those cannot mount a claim that is being deleted.
 */
function mayUseZenoh({ observed, plan }: Context): boolean {
  const isOwnRecord = plan.identity?.identity === observed.collection.metadata.uid;
  return observed.isAddressElsewhere !== true && (isOwnRecord || isConfirmed(observed));
}

function renderContainer(context: Context): Container {
  const { observed, defaults, clusterUid } = context;
  const { spec, metadata } = observed.collection;
  const pod = { service: `${spec.collection}-data`, namespace: metadata.namespace };
  const tracing = renderTracingEnv(spec.telemetry, defaults.collector, pod);
  const probePath = (path: string) =>
    ({ kind: "http", path, port: ODGM_PORT_NAMES.health }) as const;
  const stopWaitSeconds = stopWaitSecondsOf(observed, context.plan);
  // A process that hangs is of no use to a majority, so it does not get the pod's grace period.
  const ifHung =
    stopWaitSeconds === undefined ? {} : { terminationGracePeriodSeconds: STOP_SECONDS };
  return container({
    name: "odgm",
    image: spec.image ?? defaults.image,
    env: [
      ...renderOdgmEnv({
        collection: spec.collection,
        gridOf: spec.gridOf,
        isPrivate: spec.private,
        adminIdentity: operatorIdentity(clusterUid, defaults.systemNamespace),
        linkIdentities: [
          collectionIdentity(clusterUid, metadata),
          spec.private === true
            ? clientIdentity(clusterUid, metadata)
            : gatewayIdentity(clusterUid, defaults.systemNamespace),
        ],
        gateway: gatewayAddress(defaults.systemNamespace),
        stopWaitSeconds,
        hasFiles: context.fileSecrets.length > 0,
        zenohRouters: mayUseZenoh(context) ? (spec.zenohRouters ?? []) : [],
        ...present({ logLevel: spec.telemetry?.logLevel?.toLowerCase() }),
      }),
      ...Object.entries(tracing).map(([name, value]) => ({ name, value })),
    ],
    ports: Object.entries(ODGM_PORTS).map(([name, containerPort]) => ({ name, containerPort })),
    resources: resources(context),
    volumeMounts: [
      { name: "data", mountPath: ODGM_PATHS.data },
      { name: "tls", mountPath: ODGM_PATHS.tls, readOnly: true },
      ...renderFileMounts(context.fileSecrets),
    ],
    startupProbe: probe(probePath(ODGM_PROBES.live), {
      periodSeconds: 1,
      timeoutSeconds: 5,
      failureThreshold: 120,
    }),
    livenessProbe: { ...probe(probePath(ODGM_PROBES.live), LIVENESS_PACE), ...ifHung },
    readinessProbe: probe(probePath(ODGM_PROBES.ready), { periodSeconds: 2, timeoutSeconds: 3 }),
  });
}

function renderStatefulSet(context: Context): Rendered {
  const { names, labels, selector, effective, plan } = context;
  const { observed } = context;
  const { metadata, spec } = observed.collection;
  const spread = renderSpread(observed, selector);
  const size = canonicalQuantity(effective.storage.size);
  const claims = renderClaimTemplate(observed, selector, context.defaults.storageClass);
  return statefulSet({
    name: names.statefulSet,
    namespace: metadata.namespace,
    labels,
    annotations: { ...spread.annotations, ...claims.annotations, ...renderMoveMarks(observed) },
    replicas: withholdsPods(observed) ? 0 : plan.nodes,
    firstOrdinal: firstOrdinal(observed),
    serviceName: names.peers,
    selector,
    podManagementPolicy: "Parallel",
    updateStrategy: "OnDelete",
    template: podTemplate({
      settings: dataPodSettings(spec),
      labels,
      containers: [renderContainer(context)],
      volumes: [
        { name: "tls", secret: { secretName: names.tlsSecret } },
        ...renderFileVolumes(context.fileSecrets),
        ...(effective.inMemory
          ? [{ name: "data", emptyDir: { medium: "Memory", sizeLimit: size } }]
          : []),
      ],
      serviceAccountName: names.serviceAccount,
      imagePullSecrets: context.defaults.imagePullSecrets?.map((secret) => ({ name: secret })),
      topologySpreadConstraints: withoutSpare(observed, names.statefulSet, spread.constraints),
      ownsVolumes: true,
      terminationGracePeriodSeconds: STOP_SECONDS + (stopWaitSecondsOf(observed, plan) ?? 0),
    }),
    volumeClaimTemplates: claims.templates,
  });
}

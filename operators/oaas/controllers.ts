// Assembles the oaas operator: its controllers and the components that run beside them.
import type { Secret } from "kubernetes-types/core/v1.js";

import { assert, VERSION } from "#api/base/index.ts";
import { FIELD_MANAGERS, LABELS } from "#api/meta/index.ts";
import { exposeExpiry } from "#controllers/certificates/expiry.ts";
import { defaultAuthorityPolicy } from "#controllers/runtime/certificates/authority.ts";
import { SYSTEM_CERTIFICATE } from "#controllers/certificates/keeper.ts";
import { KubeSecretStore } from "#controllers/certificates/secret-store.ts";
import { KubeBundlePort, type BundlePort } from "#controllers/class-runtime/bundle-port.ts";
import { kubeLogPort, type LogPort } from "#controllers/class-runtime/log-port.ts";
import { ENVIRONMENTS, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import type { GoalsPort, RulesPort } from "#controllers/class-runtime/port.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import type { RotationPort, SitesPort } from "#controllers/environment/port.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";
import type { IssuerPort } from "#controllers/issuer/port.ts";
import { KubeErasurePort, type ErasurePort } from "#controllers/erasure/port.ts";
import { issuerController } from "#controllers/issuer/reconcile.ts";
import { exposeBackupAges } from "#controllers/odgm-backup/metrics.ts";
import { BACKUPS } from "#controllers/odgm-backup/observe.ts";
import { KubeRunPort, type RunPort } from "#controllers/odgm-backup/port.ts";
import { odgmBackupController, odgmRestoreController } from "#controllers/odgm-backup/reconcile.ts";
import type { GroupPort } from "#controllers/odgm-collection/group-port.ts";
import { odgmGroupController } from "#controllers/odgm-collection/group-reconcile.ts";
import { odgmCollectionController } from "#controllers/odgm-collection/reconcile.ts";
import { COLLECTION } from "#controllers/odgm-collection/observe.ts";
import type { CollectionKey, CollectionPort } from "#controllers/odgm-collection/port.ts";
import { NO_SOURCES, type SiteSettings } from "#controllers/opackage/port.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import {
  applyLeaveMesh,
  applyUserIds,
  imageBeside,
  KINDS,
  readOwnImage,
  requireImageBeside,
  systemClock,
  systemTimers,
  versionOfImage,
  whenAborted,
  withLeaveMesh,
  withUserIds,
  type AnyController,
  type Live,
  type Manager,
  type OperatorParts,
  type RemoteClusters,
} from "#controllers/runtime/index.ts";

import { AddressBook } from "./addresses.ts";
import { CertificateKeeper } from "./certificates/keeper.ts";
import { exposeRotation, rotationPort } from "./certificates/rotation.ts";
import { addClockWitness } from "./clock-witness.ts";
import { OperatorCollectionPort } from "./collection-port.ts";
import { askGateway, GatewayRules } from "./gateway-rules.ts";
import { askGatewayRuns } from "./gateway-runs.ts";
import { readLoginSecret } from "./goals/login.ts";
import { Measurements } from "./goals/measurements.ts";
import { serveGroups } from "./group-port.ts";
import { OwnCertificate } from "./grpc/identity.ts";
import { MemberClient } from "./grpc/member-client.ts";
import { MemberPool } from "./grpc/member-pool.ts";
import { RoutingServer } from "./grpc/routing-server.ts";
import { ClusterIssuer } from "./issuers/cluster-issuer.ts";
import { fetchDocument } from "./issuers/documents.ts";
import type { OperatorOptions } from "./options.ts";
import { Routing } from "./routing.ts";
import { OwnSite } from "./sites/own-site.ts";
import { serveSites } from "./sites/serve.ts";
import { zeroScaler } from "./zero/scaler.ts";

type Parts = OperatorParts<OperatorOptions>;

/** The options that the controllers need, with the images resolved. */
export interface ControllerSettings extends Pick<
  OperatorOptions,
  | "namespace"
  | "runnerImage"
  | "imagePullSecrets"
  | "storageClass"
  | "collector"
  | "deferNewFormats"
  | "egressRules"
  | "restrictFunctionUrls"
  | "functionHosts"
  | "requireCollectionRules"
  | "protectRetainedData"
  | "allowedPodSettings"
> {
  readonly odgmImage: string;
  readonly version: string;
  readonly clusterUid: string;
  /** The port for rules; absent if the controllers are only listed. */
  readonly rules?: RulesPort;
  /** The rotation of the CA; absent if the controllers are only listed. */
  readonly rotation?: RotationPort;
  /** The port for bundles; absent if the controllers are only listed. */
  readonly bundles?: BundlePort;
  /** The port for the logs of pods; absent if the controllers are only listed. */
  readonly logs?: LogPort;
  /** The port that keeps and erases data; absent if the controllers are only listed. */
  readonly erasure?: ErasurePort;
  /** The members of groups; absent if the controllers are only listed. */
  readonly groups?: GroupPort | undefined;
  /** The other clusters. Absent without `--sites`; the fields for them are then refused. */
  readonly hub?: (SitesPort & { readonly remotes: RemoteClusters }) | undefined;
  /** Reads the code that is copied to other clusters. Absent where controllers are only listed. */
  readonly client?: SiteSettings["client"];
}

interface Certificates {
  readonly own: OwnCertificate;
  readonly keeper: CertificateKeeper;
  /** This cluster's own site; undefined without `--sites`. */
  readonly site: OwnSite | undefined;
  /** The listener for a new CA. It is set before the manager runs. */
  onTrustChanged: () => void;
}

function certificates({ manager, options, clusterUid, log }: Parts): Certificates {
  const view = manager.view([
    {
      kind: KINDS.Secret,
      namespaces: [options.namespace],
      labelSelector: `${LABELS.certificate}=${SYSTEM_CERTIFICATE}`,
    },
  ]);
  const own = new OwnCertificate();
  const store = new KubeSecretStore(manager.client, (name) =>
    view.reader.get<Secret>(KINDS.Secret, { namespace: options.namespace, name }),
  );
  const { namespace } = options;
  const caBundle = (): string | undefined => keeper.bundle;
  const site = options.sites
    ? new OwnSite({ manager, namespace, clusterUid, caBundle, log })
    : undefined;
  const keeper: CertificateKeeper = new CertificateKeeper({
    namespace: options.namespace,
    clusterUid,
    policy: {
      ...defaultAuthorityPolicy,
      leafLifetimeMs: options.leafLifetimeMs,
      authorityLifetimeMs: options.authorityLifetimeMs,
    },
    store,
    own,
    clock: systemClock,
    log,
    onTrustChanged: () => parts.onTrustChanged(),
    peers: () => (site === undefined ? [] : site.peers),
    awaitedPeers: (authority) => site?.awaitedPeers(authority) ?? [],
  });
  exposeExpiry(manager.registry, keeper);
  exposeRotation(manager.registry, keeper);
  const parts: Certificates = { own, keeper, site, onTrustChanged: () => undefined };
  manager.addRunnable({
    name: "certificates",
    leaderOnly: false,
    run: async (signal) => {
      await Promise.race([
        Promise.all([view.whenSynced(), site?.whenSynced()]),
        whenAborted(signal),
      ]);
      const changed = (): void => keeper.changed();
      const stops = [view.onChange(changed), site?.onChange(changed)];
      if (!signal.aborted) changed();
      await whenAborted(signal);
      for (const stop of stops) stop?.();
    },
  });
  return parts;
}

function memberPool(own: OwnCertificate): MemberPool<MemberClient> {
  return new MemberPool((target, onChange) => new MemberClient(target, own, onChange));
}

function routes(parts: Parts, { own, keeper }: Certificates, clusterIssuer: ClusterIssuer): void {
  const { manager, options, clusterUid, log } = parts;
  const { namespace } = options;
  const addresses = new AddressBook(manager, namespace, log);
  const pool = memberPool(own);
  const routing = new Routing({
    manager,
    namespace,
    clusterUid,
    pool,
    addresses,
    clusterIssuer,
    functionUrls: options,
    requireCollectionRules: options.requireCollectionRules,
    log,
  });
  const server = new RoutingServer(routing.table, () => keeper.routingPeers, log);
  manager.addRunnable({
    name: "service-account-keys",
    leaderOnly: false,
    run: (signal) => clusterIssuer.run(signal),
  });
  manager.addRunnable({
    name: "routing",
    leaderOnly: false,
    run: async (signal) => {
      const port = await server.listen(options.routingListen, own);
      log.info("serving routes", { port });
      await routing.keep(signal);
      server.close();
    },
  });
  manager.addRunnable({
    name: "routes-config-map",
    leaderOnly: true,
    run: (signal) => routing.write(signal, manager.client),
  });
  manager.addRunnable({
    name: "class-addresses",
    leaderOnly: true,
    run: (signal) => addresses.write(signal, manager.client),
  });
}

/**
 * Closes the connections to the members of deleted collections, for which no pass runs any more.
 */
function keepToLiving(manager: Manager, port: OperatorCollectionPort): void {
  const view = manager.view([{ kind: COLLECTION }]);
  manager.addRunnable({
    name: "members",
    leaderOnly: false,
    run: async (signal) => {
      await Promise.race([view.whenSynced(), whenAborted(signal)]);
      const retain = (): void => port.retain(view.reader.list(COLLECTION).map(keyOf));
      const stop = view.onChange(retain);
      retain();
      await whenAborted(signal);
      stop();
    },
  });
}

function keyOf({ metadata }: Live<object>): CollectionKey {
  return { namespace: metadata.namespace ?? "", name: metadata.name };
}

/** The measurements for the goals of classes. They start when this replica becomes the leader. */
function measurements({ manager, options, log }: Parts): Measurements {
  const { client } = manager;
  return new Measurements({
    reader: manager.view([{ kind: RUNTIMES }, { kind: ENVIRONMENTS }]).reader,
    prometheusUrl: options.prometheusUrl,
    readSecret: (name, signal) =>
      readLoginSecret(client, { namespace: options.namespace, name }, signal),
    findMetricsApi: (signal) => client.hasGroup("metrics.k8s.io", { signal }),
    nowMs: () => systemClock.nowMs(),
    log,
  });
}

function gatewayRules(parts: Parts, { keeper }: Certificates): RulesPort {
  const { manager, options, clusterUid, log } = parts;
  return new GatewayRules({
    manager,
    namespace: options.namespace,
    clusterUid,
    caBundle: () => keeper.bundle,
    ask: askGateway,
    askRuns: askGatewayRuns,
    timers: systemTimers,
    log,
  });
}

/** Jobs of backups and restores are created by a port, so `withUserIds` does not reach them. */
function runPort({ manager, options }: Parts, fieldManager: string): RunPort {
  const port = new KubeRunPort(manager.client, fieldManager);
  return {
    start: (job) =>
      port.start(applyLeaveMesh(applyUserIds(job, options.userIds), options.leaveMesh)),
    remove: (job) => port.remove(job),
    record: (record) => port.record(record),
    podRefusal: (job, signal) => port.podRefusal(job, signal),
    recordedUid: (key, signal) => port.recordedUid(key, signal),
    exists: (kind, key, signal) => port.exists(kind, key, signal),
  };
}

/** The controllers of this operator; RBAC is generated from what they declare. */
export function controllersOf(
  settings: ControllerSettings,
  port: CollectionPort,
  runs: (fieldManager: string) => RunPort,
  goals?: GoalsPort,
  issuers: IssuerPort = {
    fetch: fetchDocument,
    clusterIssuerUrl: () => Promise.resolve(undefined),
  },
): readonly AnyController[] {
  const { namespace: systemNamespace, imagePullSecrets, runnerImage, storageClass } = settings;
  const { collector, deferNewFormats, egressRules, hub, client = NO_SOURCES } = settings;
  const { restrictFunctionUrls, functionHosts, allowedPodSettings, clusterUid } = settings;
  const backups = { image: settings.odgmImage, clusterUid, imagePullSecrets, allowedPodSettings };
  return [
    environmentController({ operatorVersion: settings.version }, hub, settings.rotation),
    issuerController(issuers),
    opackageController({ clusterUid, remotes: hub?.remotes, client, erasure: settings.erasure }),
    classRuntimeController(
      {
        systemNamespace,
        runnerImage,
        imagePullSecrets,
        collector,
        deferNewFormats,
        egressRules,
        restrictFunctionUrls,
        functionHosts,
        allowedPodSettings,
      },
      goals,
      settings.rules,
      settings.bundles,
      settings.logs,
      settings.erasure,
    ),
    odgmCollectionController(
      {
        image: settings.odgmImage,
        systemNamespace,
        imagePullSecrets,
        storageClass,
        collector,
        deferNewFormats,
        egressRules,
        restrictFunctionUrls,
        requireCollectionRules: settings.requireCollectionRules,
        protectRetainedData: settings.protectRetainedData,
        allowedPodSettings,
      },
      port,
      settings.erasure,
    ),
    odgmGroupController({
      clusterUid,
      members: settings.groups,
      remotes: settings.hub?.remotes,
      restrictFunctionUrls,
    }),
    odgmBackupController(backups, runs(FIELD_MANAGERS.odgmBackup)),
    odgmRestoreController(backups, runs(FIELD_MANAGERS.odgmRestore)),
  ];
}

/** Builds the controllers' settings. Images without a flag are derived from the operator's own. */
async function settingsOf({ manager, options, clusterUid }: Parts): Promise<ControllerSettings> {
  const { odgmImage, runnerImage, pod } = options;
  if (odgmImage !== undefined && (runnerImage !== undefined || pod === undefined)) {
    return { ...options, odgmImage, clusterUid, version: VERSION };
  }
  assert(pod !== undefined, "options name an image or a pod");
  const own = await readOwnImage(manager.client, pod);
  return {
    ...options,
    clusterUid,
    odgmImage: odgmImage ?? requireImageBeside(own, "odgm", "--odgm-image"),
    runnerImage: runnerImage ?? imageBeside(own, "runner"),
    version: versionOfImage(own) ?? VERSION,
  };
}

/**
 * Adds the controllers and background tasks to the manager, and runs it until the signal aborts.
 */
export async function start(parts: Parts): Promise<void> {
  const { manager, log, signal } = parts;
  const held = certificates(parts);
  const found = await settingsOf(parts);
  const settings = {
    ...found,
    hub: held.site && serveSites(parts, { site: held.site, own: held.own, version: found.version }),
    groups: serveGroups(manager, memberPool(held.own)),
    rules: gatewayRules(parts, held),
    rotation: rotationPort(manager, held.keeper),
    client: manager.client,
    bundles: new KubeBundlePort(manager.client),
    logs: kubeLogPort(manager.client),
    erasure: new KubeErasurePort(manager.client),
  };
  log.info("images", { odgm: settings.odgmImage, runner: settings.runnerImage ?? "none" });
  const pool = memberPool(held.own);
  const port = new OperatorCollectionPort(pool, held.keeper, manager.client);
  held.onTrustChanged = () => port.trustChanged();
  const goals = measurements(parts);
  const runs = (fieldManager: string): RunPort => runPort(parts, fieldManager);
  const clusterIssuer = new ClusterIssuer(manager.client, systemTimers, log);
  const issuers: IssuerPort = {
    fetch: (url, provider, abort) =>
      fetchDocument(url, provider, abort, parts.options.proxyVariables),
    clusterIssuerUrl: () => clusterIssuer.url(),
  };
  for (const controller of controllersOf(settings, port, runs, goals, issuers)) {
    manager.add(
      withLeaveMesh(withUserIds(controller, parts.options.userIds), parts.options.leaveMesh),
    );
  }
  keepToLiving(manager, port);
  addClockWitness(manager, pool, log);
  const backups = manager.view([{ kind: BACKUPS }]).reader;
  exposeBackupAges(manager.registry, () => backups.list(BACKUPS));
  routes(parts, held, clusterIssuer);
  manager.addRunnable(zeroScaler(manager, settings.namespace, log));
  await manager.run(signal);
  pool.close();
  log.info("stopped");
}

import { create } from "@bufbuild/protobuf";

import { ShardState, MemberStatusSchema, StoreState } from "#api/gen/oaas-admin_pb.ts";
import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import type { Condition } from "#api/meta/index.ts";
import type { ClassRuntime, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";
import { KINDS as OWN_KINDS } from "../kinds/api-server.ts";
import { KubeBundlePort } from "#controllers/class-runtime/bundle-port.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { digestAtOnce } from "#controllers/class-runtime/testing/bundles.ts";
import { environmentController } from "#controllers/environment/reconcile.ts";
import type { IssuerPort } from "#controllers/issuer/port.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { issuerController } from "#controllers/issuer/reconcile.ts";
import { KubeRunPort } from "#controllers/odgm-backup/port.ts";
import { odgmBackupController, odgmRestoreController } from "#controllers/odgm-backup/reconcile.ts";
import { COLLECTION } from "#controllers/odgm-collection/observe.ts";
import { RUNTIME } from "#controllers/odgm-collection/observe-stamps.ts";
import type {
  CertificateRequest,
  CollectionKey,
  CollectionPort,
  MemberTarget,
  MemberView,
} from "#controllers/odgm-collection/port.ts";
import { CERTIFICATE_ANNOTATIONS } from "#controllers/odgm-collection/port.ts";
import { odgmCollectionController } from "#controllers/odgm-collection/reconcile.ts";
import { NO_SOURCES } from "#controllers/opackage/port.ts";
import { opackageController } from "#controllers/opackage/reconcile.ts";
import type { OstSeen } from "#controllers/ost-target/plan/plan.ts";
import type { TargetPort } from "#controllers/ost-target/port.ts";
import { ostTargetController } from "#controllers/ost-target/reconcile.ts";
import { RAWSTOR_MAP } from "#api/rawstor/v1alpha1/index.ts";
import { OperatorVolumePort } from "#operators/rawstor/map-port.ts";
import { rawstorVolumeController } from "#controllers/rawstor-volume/reconcile.ts";
import type { KubeObject, Live, ObjectKey } from "#controllers/runtime/index.ts";
import { KINDS, Manager, refuseFields } from "#controllers/runtime/index.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { objectIdsOf } from "#api/workload/oaas/classes/object-ids.ts";
import { CALL_FORMAT } from "#api/workload/oaas/calls/call-format.ts";
import { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger, type LogLine } from "#controllers/runtime/testing/memory-logger.ts";

import { runPods } from "./kubelet.ts";
import { snapshotOf, type Snapshot } from "./snapshot.ts";

/** No pod runs here, so no data is sent to this collector. */
const COLLECTOR = { endpoint: "http://127.0.0.1:4317", protocol: "grpc", isDefault: true } as const;

const ROUND_MS = 1_100;
const ROUNDS_MAX = 60;
const PAUSE_MS = 30_000;
/** A site would wait for its OdgmGroup forever. test/simulation/sites plays these fields. */
const NO_GROUPS = "this world reconciles no OdgmGroup";
const SYSTEM = "rawstor-system";

/** The providers of the two sample Issuers answer; no other does. */
const PROVIDERS: IssuerPort = {
  fetch: (url) => {
    const issuer = url.replace("/.well-known/openid-configuration", "");
    const document = { issuer, jwks_uri: `${issuer}/keys`, keys: [{ kty: "RSA" }] };
    return Promise.resolve(
      url.includes(".example.com")
        ? { kind: "fetched", document }
        : { kind: "failed", message: "ENOTFOUND" },
    );
  },
  clusterIssuerUrl: () => Promise.resolve(undefined),
};

/** Result of {@link MutationWorld.routingInput}. */
export interface RoutingInput {
  readonly runtimes: readonly ClassRuntime[];
  readonly collections: readonly OdgmCollection[];
  readonly committedOf: (collection: OdgmCollection) => CollectionSpec | undefined;
}

interface Store {
  readonly identity: string;
  readonly incarnation: string;
  spec?: CollectionSpec;
  committed?: CollectionSpec;
}

/** Members whose stores outlive their pods; a store is found by its pod's address. */
class Members implements CollectionPort {
  readonly stores = new Map<string, Store>();
  readonly #server: FakeApiServer;
  readonly #wakes = new Set<(key: CollectionKey) => void>();
  readonly #keys = new Map<string, CollectionKey>();

  constructor(server: FakeApiServer) {
    this.#server = server;
  }

  /** The generation that the members of this collection have committed. */
  committedOf({ metadata }: OdgmCollection): CollectionSpec | undefined {
    return [...this.#keys]
      .filter(([, key]) => key.namespace === metadata.namespace && key.name === metadata.name)
      .map(([address]) => this.stores.get(address)?.committed)
      .find((committed) => committed !== undefined);
  }

  /** Simulates the loss of the volume of the pod at this host. */
  lose(host: string): void {
    for (const address of this.stores.keys()) {
      if (address.startsWith(`${host}:`)) this.stores.delete(address);
    }
  }

  exists(): Promise<boolean> {
    return Promise.resolve(true);
  }

  podRefusal(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  members(
    key: CollectionKey,
    targets: readonly MemberTarget[],
  ): Promise<ReadonlyMap<number, MemberView>> {
    for (const { address } of targets) this.#keys.set(address, key);
    return Promise.resolve(
      new Map(targets.map((one) => [one.ordinal, { kind: "known", status: this.#status(one) }])),
    );
  }

  forget(): void {
    // This port keeps no state per collection.
  }

  trust(): { readonly clusterUid: string; readonly bundle: string; readonly issuer: string } {
    return { clusterUid: "cluster", bundle: "b", issuer: "i" };
  }

  start(wake: (key: CollectionKey) => void): () => void {
    this.#wakes.add(wake);
    return () => this.#wakes.delete(wake);
  }

  status(target: MemberTarget): Promise<MemberStatus> {
    return Promise.resolve(this.#status(target));
  }

  format({ address }: MemberTarget, _collection: string, identity: string): Promise<void> {
    return this.#change(address, () => {
      this.stores.set(address, { identity, incarnation: `store-${address}` });
    });
  }

  propose({ address }: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void> {
    return this.#change(address, () => {
      const store = this.stores.get(address);
      if (store === undefined) throw new Error("no store");
      if ((store.committed?.generation ?? 0n) !== expected) throw new Error("GENERATION_CONFLICT");
      store.committed = wanted;
    });
  }

  apply({ address }: MemberTarget, spec: CollectionSpec): Promise<void> {
    return this.#change(address, () => {
      const store = this.stores.get(address);
      if (store !== undefined) store.spec = spec;
    });
  }

  issueCertificate({ namespace, secretName, labels }: CertificateRequest): Promise<void> {
    this.#server.userApply(KINDS.Secret, {
      apiVersion: "v1",
      kind: "Secret",
      metadata: {
        namespace,
        name: secretName,
        labels: { ...labels },
        annotations: {
          [CERTIFICATE_ANNOTATIONS.bundle]: "b",
          [CERTIFICATE_ANNOTATIONS.issuer]: "i",
          [CERTIFICATE_ANNOTATIONS.renewAt]: "2035-06-01T00:00:00Z",
          "oaas.io/certificate-expiry": "2035-09-01T00:00:00Z",
        },
      },
    });
    return Promise.resolve();
  }

  restartPod({ namespace, name }: { namespace: string; name: string }): Promise<void> {
    this.#server.userDelete(KINDS.Pod, { namespace, name });
    return Promise.resolve();
  }

  deleteClaim(claim: { namespace: string; name: string }): Promise<void> {
    this.#server.userDelete(KINDS.PersistentVolumeClaim, claim);
    return Promise.resolve();
  }

  deleteSet(): Promise<void> {
    return Promise.reject(new Error("no StatefulSet of this world may be replaced"));
  }

  growClaim(): Promise<void> {
    return Promise.reject(new Error("no claim of this world may grow"));
  }

  adoptGeneration(): Promise<void> {
    return Promise.reject(new Error("no store of this world is ever lost"));
  }

  resign(): Promise<void> {
    return Promise.resolve();
  }

  #status({ address, ordinal }: MemberTarget): MemberStatus {
    const store = this.stores.get(address);
    if (store === undefined) {
      return create(MemberStatusSchema, {
        storeState: StoreState.EMPTY,
        ordinal,
        objectIds: "Folded",
        isGrid: true,
        servesReferences: true,
        callFormat: CALL_FORMAT,
      });
    }
    const { identity, incarnation, spec, committed } = store;
    const id = spec?.members.find((member) => member.ordinal === ordinal)?.id ?? 0n;
    const own = (spec?.partitions ?? []).filter(({ members, retiring }) =>
      [...members, ...retiring].includes(id),
    );
    const namesOf = (ids: readonly bigint[]): string[] =>
      (spec?.members ?? []).filter((one) => ids.includes(one.id)).map((one) => one.incarnation);
    return create(MemberStatusSchema, {
      storeState: StoreState.READY,
      ordinal,
      identity,
      incarnation,
      generation: spec?.generation ?? 0n,
      objectIds: objectIdsOf(spec?.objectIds),
      servesReferences: true,
      callFormat: CALL_FORMAT,
      // Only a grid reads this.
      isGrid: true,
      // A retiring member completes its handover at once.
      shards: own.map(({ partition, retiring }) => ({
        partition,
        state: ShardState.READY,
        retired: retiring.includes(id),
        inherited: namesOf(retiring),
      })),
      ...(committed === undefined ? {} : { metaGeneration: committed.generation, committed }),
    });
  }

  async #change(address: string, run: () => void): Promise<void> {
    await Promise.resolve();
    run();
    const key = this.#keys.get(address);
    if (key !== undefined) for (const wake of this.#wakes) wake(key);
  }
}

/** Fake target programs that serve any disk on which they are started. */
class Targets implements TargetPort {
  mountFailure(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  readonly #server: FakeApiServer;
  readonly #closedFor = new Map<string, string>();

  constructor(server: FakeApiServer) {
    this.#server = server;
  }

  seen(name: string, statusUrl: string | undefined): OstSeen {
    const record = this.#server.read(KINDS.ConfigMap, {
      namespace: SYSTEM,
      name: `${name}-identity`,
    });
    const target = (record?.data ?? {})["target"];
    if (statusUrl === undefined || target === undefined) return { kind: "absent" };
    const closedFor = this.#closedFor.get(name);
    return {
      kind: "known",
      status: {
        cluster: "cluster",
        target,
        incarnation: "33333333-3333-4333-8333-333333333333",
        formatVersion: 1,
        state: "Serving",
        capacityBytes: 1_000,
        usedBytes: 100,
        availableBytes: 900,
        objects: 1,
        lastErrors: [],
        ...(closedFor === undefined ? {} : { closedFor }),
      },
    };
  }

  start(): () => void {
    return () => undefined;
  }

  restarted(): boolean {
    return false;
  }

  restartPod({ namespace, name }: { namespace: string; name: string }): Promise<void> {
    this.#server.userDelete(KINDS.Pod, { namespace, name });
    return Promise.resolve();
  }

  dropClaim({ namespace, name }: { namespace: string; name: string }): Promise<void> {
    this.#server.userDelete(KINDS.PersistentVolumeClaim, { namespace, name });
    return Promise.resolve();
  }

  protectPod(): Promise<void> {
    return Promise.resolve();
  }

  turnDisk({ kind, target, holder }: Parameters<TargetPort["turnDisk"]>[0]): Promise<void> {
    if (kind === "close-disk") this.#closedFor.set(target, holder);
    else this.#closedFor.delete(target);
    return Promise.resolve();
  }
}

/**
 * Runs all our controllers on the framework's API server, and simulates the rest of a cluster: pods
 * run, and members and disks answer. Everything external answers at once and correctly, because
 * these tests are about wrong specs. Sites are switched off, as by default, so their fields are
 * refused.
 */
export class MutationWorld {
  readonly #clock = new FakeClock({ settleTurns: 2 });
  readonly #server: FakeApiServer;
  readonly #members: Members;
  readonly #lines: LogLine[] = [];
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;

  constructor(fixtures: readonly KubeObject[]) {
    this.#server = new FakeApiServer({ clock: this.#clock, kinds: [...OWN_KINDS, RAWSTOR_MAP] });
    this.#members = new Members(this.#server);
    for (const object of fixtures) this.put(object);
    const manager = new Manager({
      name: "operator",
      identity: "pod-0",
      cluster: this.#server,
      logger: memoryLogger(this.#lines),
      clock: this.#clock,
      timers: this.#clock,
      rng: seededRng(1),
    });
    const erasure = new KubeErasurePort(manager.client);
    manager
      .add(environmentController({ operatorVersion: "test" }))
      .add(issuerController(PROVIDERS))
      .add(opackageController({ clusterUid: "cluster", client: NO_SOURCES, erasure }))
      .add(
        refuseFields(
          odgmCollectionController(
            { image: "example.com/odgm:1", systemNamespace: "oaas-system", collector: COLLECTOR },
            this.#members,
            erasure,
          ),
          ["spec.group"],
          NO_GROUPS,
        ),
      )
      .add(
        ostTargetController(
          {
            image: "example.com/ost:1",
            namespace: SYSTEM,
            clusterUid: "cluster",
            allowedPathPrefixes: ["/var/lib/rawstor/disks"],
          },
          new Targets(this.#server),
        ),
      );
    const code = { systemNamespace: "oaas-system", runnerImage: "runner:1", collector: COLLECTOR };
    const bundles = new KubeBundlePort(manager.client, digestAtOnce);
    const runtimes = classRuntimeController(
      code,
      undefined,
      undefined,
      bundles,
      undefined,
      erasure,
    );
    manager.add(refuseFields(runtimes, ["spec.collection.group"], NO_GROUPS));
    const backups = { image: "example.com/odgm:1", clusterUid: "cluster" };
    const runs = new KubeRunPort(manager.client, "test");
    manager.add(odgmBackupController(backups, runs)).add(odgmRestoreController(backups, runs));
    manager.add(
      rawstorVolumeController({ replaceAfterMs: 300_000 }, new OperatorVolumePort(manager.client)),
    );
    this.#running = manager.run(this.#stop.signal);
  }

  /** Applies an object as a user would. */
  put(object: KubeObject): void {
    const kind = [...OWN_KINDS, KINDS.Node, KINDS.ConfigMap].find(
      (one) => one.kind === object.kind,
    );
    if (kind === undefined) throw new Error(`nobody knows ${object.kind}`);
    this.#server.userApply(kind, object);
    const { status } = object as { readonly status?: object };
    if (status === undefined) return;
    const { namespace = "", name = "" } = object.metadata;
    this.#server.userPatch(kind, { namespace, name }, { status }, "status", "kubelet");
  }

  /** Runs the controllers until nothing changes any more. */
  async settle(): Promise<void> {
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const before = this.#server.storage.version;
      await this.#clock.advance(ROUND_MS);
      runPods(this.#server, (host) => this.#members.lose(host));
      this.#server.log.length = 0;
      if (this.#server.storage.version === before) return;
    }
    throw new Error("nothing comes to rest");
  }

  /** Lets enough time pass for all periodic requeues to run. */
  async pause(): Promise<void> {
    await this.#clock.advance(PAUSE_MS);
    await this.settle();
  }

  /**
   * Captures the effects of the object: all its descendants, its status, and the specs that members
   * serve.
   */
  snapshot(kind: string, key: ObjectKey): Snapshot {
    const committed = [...this.#members.stores.values()].flatMap((one) => one.committed ?? []);
    return snapshotOf(this.#server, { kind, key, committed });
  }

  /** Returns the input from which the operator would build its routing table. */
  routingInput(): RoutingInput {
    return {
      runtimes: this.#server.readAll(RUNTIME),
      collections: this.#server.readAll(COLLECTION),
      committedOf: (collection) => this.#members.committedOf(collection),
    };
  }

  /** Returns the condition that says why the object is stalled, if there is one. */
  stalled(kind: string, key: ObjectKey): Condition | undefined {
    const own = OWN_KINDS.find((one) => one.kind === kind);
    const live = own === undefined ? undefined : this.#server.storage.get(own, key)?.object;
    const { status } = (live ?? {}) as Live & {
      readonly status?: { readonly conditions?: readonly Condition[] };
    };
    return status?.conditions?.find((one) => one.type === "Stalled" && one.status === "True");
  }

  /** Bugs that were met so far. */
  get bugs(): readonly string[] {
    return this.#lines
      .filter((line) => line.level === "error")
      .map((line) => `${line.message} ${JSON.stringify(line.fields)}`);
  }

  async end(): Promise<void> {
    this.#stop.abort();
    await this.#clock.advance(40_000);
    await this.#running;
  }
}

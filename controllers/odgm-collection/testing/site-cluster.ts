// One cluster of a group: a fake API server, the real controller, and a kubelet of the test.
import { isDeepStrictEqual } from "node:util";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { OdgmCollection, OdgmCollectionSpec } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { collectionNames } from "#api/workload/oaas/programs/odgm-names.ts";
import { KubeErasurePort } from "#controllers/erasure/port.ts";
import { KINDS, sleep, type KubeObject } from "#controllers/runtime/index.ts";
import { Manager } from "#controllers/runtime/lifecycle/operator-process.ts";
import { FakeApiServer } from "#controllers/runtime/testing/fake-api-server.ts";
import type { FakeClock } from "#controllers/runtime/testing/fake-clock.ts";
import { memoryLogger } from "#controllers/runtime/testing/memory-logger.ts";

import { COLLECTION } from "../observe.ts";
import type { CertificateRequest, CollectionKey, CollectionPort, MemberView } from "../port.ts";
import { CERTIFICATE_ANNOTATIONS } from "../port.ts";
import { odgmCollectionController } from "../reconcile.ts";
import { podSelector } from "../render.ts";
import type { SiteMembers } from "./site-members.ts";

/** The collection has the same name in every cluster. */
export const KEY = { namespace: "shop", name: "cart" };
/** The names of its children. */
export const NAMES = collectionNames(KEY.namespace, KEY.name);

const DEFAULTS = { image: "odgm:1", systemNamespace: "oaas-system" };
/** The one-way latency between an operator and a member. */
const LATENCY_MS = 50;

/** A site in a cluster of its own. */
export class SiteCluster {
  readonly server: FakeApiServer;
  /** Every call that changed a member, pod or claim, oldest first. */
  readonly calls: string[] = [];
  /** The members that the operator watches. */
  watched: readonly string[] = [];
  /** Fingerprint of the CAs and peers that the operator trusts. Set by {@link trust}. */
  bundle = "b";
  readonly number: number;
  readonly #members: SiteMembers;
  readonly #clock: FakeClock;
  readonly #wakes = new Set<(key: CollectionKey) => void>();
  /** The members' views when the operator was last woken. */
  #told: readonly MemberView[] = [];

  constructor(number: number, members: SiteMembers, clock: FakeClock) {
    this.number = number;
    this.#members = members;
    this.#clock = clock;
    this.server = new FakeApiServer({ clock, kinds: [CLASS_RUNTIME, ODGM_COLLECTION] });
  }

  /** Runs an operator until `signal` aborts. */
  async operate(signal: AbortSignal): Promise<void> {
    const manager = new Manager({
      name: "oaas-operator",
      identity: "pod-0",
      cluster: this.server,
      logger: memoryLogger(),
      clock: this.#clock,
      timers: this.#clock,
      rng: seededRng(this.number + 1),
    });
    const erasure = new KubeErasurePort(manager.client);
    manager.add(odgmCollectionController(DEFAULTS, this.#port(), erasure));
    await manager.run(signal);
  }

  apply(spec: OdgmCollectionSpec): void {
    const object = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmCollection", metadata: KEY, spec };
    this.server.userApply(ODGM_COLLECTION, object);
  }

  get status(): OdgmCollection["status"] {
    return this.server.read(COLLECTION, KEY)?.status;
  }

  /** Formats a condition as "status reason: message". */
  told(type: string): string {
    const found = this.status?.conditions?.find((condition) => condition.type === type);
    return found === undefined ? "absent" : `${found.status} ${found.reason}: ${found.message}`;
  }

  /** Whether the disruption budget allows an eviction. */
  get isBudgetOpen(): boolean {
    const key = { ...KEY, name: NAMES.disruptionBudget };
    return this.server.read(KINDS.PodDisruptionBudget, key)?.spec?.maxUnavailable === 1;
  }

  /** The ordinals of the site's pods. */
  get pods(): readonly number[] {
    return this.server.readAll(KINDS.Pod).map(({ metadata }) => ordinalOf(metadata.name));
  }

  /** Simulates that the operator learns of other CAs or peers. */
  trust(bundle: string): void {
    this.bundle = bundle;
    for (const wake of this.#wakes) wake(KEY);
  }

  /** Deletes a pod, and ends its member. */
  stop(ordinal: number): void {
    const name = `${NAMES.statefulSet}-${ordinal}`;
    this.server.userDelete(KINDS.Pod, { ...KEY, name });
    this.#members.startedAtMs.delete(ordinal);
    this.#members.resignedUntilMs.delete(ordinal);
  }

  /** Simulates one round of Kubernetes, then delivers the members' reports to the operator. */
  tick(): void {
    const key = { ...KEY, name: NAMES.statefulSet };
    const set = this.server.read(KINDS.StatefulSet, key);
    if (set?.spec === undefined) return;
    const { ordinals, replicas = 0, template } = set.spec;
    const updateRevision = template.spec?.containers[0]?.image?.replace(":", "-") ?? "";
    const observedGeneration = set.metadata.generation;
    if (set.status?.observedGeneration !== observedGeneration) {
      const status = { observedGeneration, updateRevision, replicas };
      this.server.userPatch(KINDS.StatefulSet, key, { status }, "status", "kcm");
    }
    const first = ordinals?.start ?? 0;
    const wanted = Array.from({ length: replicas }, (_, index) => first + index);
    const { pods } = this;
    for (const one of pods) if (!wanted.includes(one)) this.stop(one);
    for (const one of wanted) if (!pods.includes(one)) this.#start(one, updateRevision);
    const views = [...this.#members.startedAtMs.keys()].map((ordinal) => this.#view(ordinal));
    if (!isDeepStrictEqual(views, this.#told)) for (const wake of this.#wakes) wake(KEY);
    this.#told = views;
  }

  #start(ordinal: number, revision: string): void {
    const name = `${NAMES.statefulSet}-${ordinal}`;
    const labels = podSelector(KEY.name);
    this.server.userApply(KINDS.Pod, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...KEY, name, labels: { ...labels, "controller-revision-hash": revision } },
      spec: { nodeName: "node" },
    } as KubeObject);
    const conditions = [{ type: "Ready", status: "True" }];
    const status = { phase: "Running", podIP: `10.0.0.${(ordinal % 256) + 1}`, conditions };
    this.server.userPatch(KINDS.Pod, { ...KEY, name }, { status }, "status", "kubelet");
    this.server.userApply(KINDS.PersistentVolumeClaim, {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...KEY, name: `data-${name}`, labels },
      spec: { resources: { requests: { storage: "1Gi" } } },
    } as KubeObject);
    this.#members.startedAtMs.set(ordinal, this.#clock.nowMs());
  }

  #view(ordinal: number): MemberView {
    if (!this.#members.answers(this.number, ordinal))
      return { kind: "unreachable", message: "cut" };
    return { kind: "known", status: this.#members.status(ordinal) };
  }

  async #change(call: string, run: () => void): Promise<void> {
    await sleep(this.#clock, LATENCY_MS);
    run();
    this.calls.push(call);
  }

  #port(): CollectionPort {
    const members = this.#members;
    const noted = (call: string) => () => this.#change(call, () => undefined);
    return {
      members: (_key, targets) => {
        this.watched = targets.map(({ address, identity }) => `${address} ${identity}`);
        return Promise.resolve(
          new Map(targets.map(({ ordinal }) => [ordinal, this.#view(ordinal)])),
        );
      },
      status: async ({ ordinal }) => {
        await sleep(this.#clock, LATENCY_MS);
        if (!members.answers(this.number, ordinal)) throw new Error("cut");
        return members.status(ordinal);
      },
      forget: () => undefined,
      trust: () => ({ clusterUid: `cluster-${this.number}`, bundle: this.bundle, issuer: "i" }),
      exists: () => Promise.resolve(true),
      podRefusal: () => Promise.resolve(undefined),
      start: (wake) => {
        this.#wakes.add(wake);
        return () => this.#wakes.delete(wake);
      },
      format: ({ ordinal }, _collection, identity) =>
        this.#change(`format ${ordinal}`, () => {
          const incarnation = `store-${ordinal}-${this.#clock.nowMs()}`;
          if (!members.stores.has(ordinal)) members.stores.set(ordinal, { identity, incarnation });
        }),
      apply: ({ ordinal }, spec) =>
        this.#change(`apply ${ordinal} ${spec.generation}`, () => {
          const store = members.stores.get(ordinal);
          if (store !== undefined) store.served = spec;
        }),
      resign: ({ ordinal }, seconds) =>
        this.#change(`resign ${ordinal} ${seconds}`, () => {
          members.resignedUntilMs.set(ordinal, this.#clock.nowMs() + seconds * 1000);
        }),
      restartPod: ({ name }) =>
        this.#change(`restart ${ordinalOf(name)}`, () => this.stop(ordinalOf(name))),
      deleteClaim: ({ name }) =>
        this.#change(`delete claim ${ordinalOf(name)}`, () => {
          this.server.userDelete(KINDS.PersistentVolumeClaim, { ...KEY, name });
        }),
      issueCertificate: (request) => Promise.resolve(this.#issue(request)),
      propose: noted("propose"),
      adoptGeneration: noted("adopt"),
      deleteSet: noted("delete set"),
      growClaim: noted("grow"),
    };
  }

  #issue({ namespace, secretName: name, labels }: CertificateRequest): void {
    const annotations = {
      [CERTIFICATE_ANNOTATIONS.bundle]: this.bundle,
      [CERTIFICATE_ANNOTATIONS.issuer]: "i",
      [CERTIFICATE_ANNOTATIONS.renewAt]: "2035-06-01T00:00:00Z",
      [ANNOTATIONS.certificateExpiry]: "2035-09-01T00:00:00Z",
    };
    const metadata = { namespace, name, labels, annotations };
    this.server.userApply(KINDS.Secret, { apiVersion: "v1", kind: "Secret", metadata });
  }
}

function ordinalOf(name: string): number {
  return Number(name.split("-").at(-1));
}

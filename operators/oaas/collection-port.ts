import type { CollectionSpec, MemberStatus } from "#api/gen/oaas-admin_pb.ts";
import { PlatformError } from "#api/base/index.ts";
import { FIELD_MANAGERS } from "#api/meta/index.ts";
import { lastRefusal } from "#controllers/objects/index.ts";
import type {
  CertificateRequest,
  CollectionKey,
  CollectionPort,
  MemberTarget,
  MemberView,
  PodReferenceKind,
  PodRefusal,
  Trust,
} from "#controllers/odgm-collection/port.ts";
import {
  deleteExactly,
  isStatus,
  KINDS,
  type Client,
  type ExactObject,
} from "#controllers/runtime/index.ts";

import type { CertificateKeeper } from "./certificates/keeper.ts";
import type { MemberClient } from "./grpc/member-client.ts";
import type { MemberPool, PooledMember } from "./grpc/member-pool.ts";

/**
 * How long a pass waits for a member's first report. An operator that has just started must not
 * report data as missing only because it has not asked yet.
 */
const FIRST_WORD_MS = 3_000;
/** The field manager for our changes to claims, which are not children. */
const VOLUMES = `${FIELD_MANAGERS.odgmCollection}-volumes`;

/** A prerequisite of the call is not available yet. The framework retries the pass. */
class NotReadyError extends PlatformError {
  override readonly name = "NotReadyError";
  readonly code = "NOT_READY";
}

/** A connection to one member, as the port uses it. */
export type PortMember = PooledMember &
  Pick<MemberClient, "status" | "format" | "propose" | "apply" | "served" | "adopt" | "resign">;

/** The part of the certificate keeper that the port uses. */
export type PortKeeper = Pick<CertificateKeeper, "trust" | "issue" | "lead">;

/**
 * The OdgmCollection controller's port for side effects: gRPC calls to members, certificates, and
 * writes other than the server-side apply of children.
 */
export class OperatorCollectionPort implements CollectionPort {
  readonly #pool: MemberPool<PortMember>;
  readonly #keeper: PortKeeper;
  readonly #client: Client;
  readonly #wakes = new Set<(key: CollectionKey) => void>();
  /** The observed collections, which are woken when the CA changes. */
  readonly #keys = new Map<string, CollectionKey>();
  /** The classes of grids, each with its grid's name. Changes of the grid's members wake them. */
  readonly #classes = new Map<string, { readonly key: CollectionKey; readonly grid: string }>();

  constructor(pool: MemberPool<PortMember>, keeper: PortKeeper, client: Client) {
    this.#pool = pool;
    this.#keeper = keeper;
    this.#client = client;
  }

  async members(
    key: CollectionKey,
    targets: readonly MemberTarget[],
    forClass?: CollectionKey,
  ): Promise<ReadonlyMap<number, MemberView>> {
    if (forClass !== undefined) {
      this.#classes.set(`${key.namespace}/${forClass.name}`, { key: forClass, grid: key.name });
    }
    this.#keys.set(`${key.namespace}/${key.name}`, key);
    return await this.#pool.heard(key, targets, FIRST_WORD_MS);
  }

  forget(key: CollectionKey): void {
    this.#keys.delete(`${key.namespace}/${key.name}`);
    this.#classes.delete(`${key.namespace}/${key.name}`);
    this.#pool.forget(key);
  }

  /** Disconnects from the members of all other collections. Call it when collections come or go. */
  retain(keys: readonly CollectionKey[]): void {
    const wanted = new Set(keys.map((key) => `${key.namespace}/${key.name}`));
    for (const text of this.#keys.keys()) if (!wanted.has(text)) this.#keys.delete(text);
    for (const text of this.#classes.keys()) if (!wanted.has(text)) this.#classes.delete(text);
    this.#pool.retain(keys);
  }

  trust(): Trust | undefined {
    return this.#keeper.trust;
  }

  async podRefusal(
    {
      namespace,
      uid,
    }: {
      readonly namespace: string;
      readonly uid: string;
    },
    signal: AbortSignal,
  ): Promise<PodRefusal | undefined> {
    const fieldSelector = `regarding.uid=${uid}`;
    const events = await this.#client.list(KINDS.Event, { namespace, fieldSelector, signal });
    return lastRefusal(events);
  }

  async exists(kind: PodReferenceKind, key: CollectionKey, signal: AbortSignal): Promise<boolean> {
    return (await this.#client.get<object>(KINDS[kind], key, { signal })) !== undefined;
  }

  start(wake: (key: CollectionKey) => void): () => void {
    this.#wakes.add(wake);
    const unsubscribe = this.#pool.subscribe((changed) => {
      wake(changed);
      for (const { key, grid } of this.#classes.values()) {
        if (grid === changed.name && key.namespace === changed.namespace) wake(key);
      }
    });
    const unlead = this.#keeper.lead();
    return () => {
      this.#wakes.delete(wake);
      unsubscribe();
      unlead();
    };
  }

  /** Wakes every collection. Call it when the set of trusted CAs has changed. */
  trustChanged(): void {
    for (const wake of this.#wakes) for (const key of this.#keys.values()) wake(key);
  }

  async status(target: MemberTarget): Promise<MemberStatus> {
    return await this.#pool.call(target, (member) => member.status());
  }

  async format(target: MemberTarget, collection: string, identity: string): Promise<void> {
    const { ordinal } = target;
    await this.#pool.call(target, (member) => member.format({ collection, ordinal, identity }));
  }

  async propose(target: MemberTarget, expected: bigint, wanted: CollectionSpec): Promise<void> {
    const request = { expectedGeneration: expected, wanted };
    await this.#pool.call(target, (member) => member.propose(request));
  }

  async apply(target: MemberTarget, spec: CollectionSpec, votersLost = false): Promise<void> {
    await this.#pool.call(target, (member) => member.apply({ spec, votersLost }));
  }

  async adoptGeneration(from: MemberTarget, to: MemberTarget): Promise<void> {
    const spec = await this.#pool.call(from, (member) => member.served());
    if (spec === undefined) {
      throw new NotReadyError(`member ${from.ordinal} serves no generation`);
    }
    await this.#pool.call(to, (member) => member.adopt({ spec }));
  }

  async resign(target: MemberTarget, seconds: number): Promise<void> {
    await this.#pool.call(target, (member) => member.resign({ seconds }));
  }

  async issueCertificate(request: CertificateRequest): Promise<void> {
    if (this.#keeper.trust === undefined) throw new NotReadyError("the CA is not known yet");
    await this.#keeper.issue(request);
  }

  async restartPod(pod: ExactObject): Promise<void> {
    await deleteExactly(this.#client, KINDS.Pod, pod);
  }

  async deleteClaim(claim: ExactObject): Promise<void> {
    await deleteExactly(this.#client, KINDS.PersistentVolumeClaim, claim);
  }

  async deleteSet(set: ExactObject & { readonly keepsPods: boolean }): Promise<void> {
    await deleteExactly(this.#client, KINDS.StatefulSet, set, set.keepsPods ? "Orphan" : undefined);
  }

  async growClaim({
    namespace,
    name,
    uid,
    size,
  }: ExactObject & { readonly size: string }): Promise<void> {
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      // The uid keeps the apply from recreating a claim that was deleted.
      metadata: { namespace, name, uid },
      spec: { resources: { requests: { storage: size } } },
    };
    try {
      const options = { fieldManager: VOLUMES, force: true };
      await this.#client.apply(KINDS.PersistentVolumeClaim, claim, options);
    } catch (cause: unknown) {
      // Kubernetes 1.31 lowers no request. The condition StorageOversized reports that.
      const [first] = isStatus(cause, 422) ? cause.causes : [];
      const isForbidden = first?.reason === "FieldValueForbidden";
      if (!isForbidden || first.field !== "spec.resources.requests.storage") throw cause;
    }
  }
}

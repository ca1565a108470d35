// A client that accesses the map of one volume through rawstor.v1.Mds.
import { readFile } from "node:fs/promises";

import type { Attachment, VolumeMap } from "#api/gen/rawstor-mds_pb.ts";
import { CopyState as State, Mds } from "#api/gen/rawstor-mds_pb.ts";
import type {
  CopyState,
  FailureDomain,
  MapAttachment,
  MapWork,
  SnapshotSpace,
  RawstorMapSpec,
} from "#api/rawstor/v1alpha1/index.ts";
import type { SealChange } from "#api/workload/rawstor/volume/immutable-volume.ts";
import type { AttachRequest, NodeChange } from "#api/workload/rawstor/volume/volume-attachment.ts";
import { featuresOf, missingFeatures } from "#api/workload/rawstor/volume/volume-features.ts";
import type { HolderChange, MapRefusal } from "#api/workload/rawstor/volume/volume-map.ts";
import type { SnapshotChange } from "#api/workload/rawstor/volume/volume-snapshots.ts";
import type { ClientCallOptions, GrpcClient } from "#workloads/platform/grpc/index.ts";
import type { DialTarget } from "#workloads/platform/http2/index.ts";
import { createGrpcClient, GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

import { accessIn } from "./access-messages.ts";
import { clientsMessage } from "./export-messages.ts";
import type { ChangeAnswer, MapService, VolumeView } from "./ports.ts";
import type { ChangeMessage } from "./snapshot-messages.ts";
import { parseSnapshots, snapshotChangeMessage, snapshotMessages } from "./snapshot-messages.ts";

const TIMEOUT_MS = 5_000;
/** A watch is restarted after this long, and the map is reread then. */
const WATCH_MS = 10 * 60_000;
const RETRY_MS = 1_000;
const ANSWERS: readonly status[] = [
  status.FAILED_PRECONDITION,
  status.NOT_FOUND,
  status.INVALID_ARGUMENT,
];

type ClientChange = HolderChange | NodeChange | SnapshotChange | SealChange;

/** The address of mds, and the volume that the client asks about. */
export interface MdsClientOptions {
  /** The address as host:port. */
  readonly address: string;
  /** The settings for mutual TLS; if absent, the connection is not encrypted. */
  readonly tls?: NonNullable<DialTarget["tls"]>;
  readonly volumeId: string;
  readonly holder: string;
  /** A ServiceAccount's token; the kubelet renews it. */
  readonly tokenFile?: string;
  readonly onClose?: () => void;
}

/** Calls mds about one volume. */
export class MdsClient implements MapService {
  #client: GrpcClient<typeof Mds>;
  readonly #options: MdsClientOptions;
  readonly #watches = new AbortController();
  /** The features that the map has been seen to use. `#viewOf` adds to them. */
  readonly #features = new Set<string>();
  /**
   * The key that opens the volume on its targets. It is known once this client has opened the
   * volume.
   */
  key: Uint8Array = new Uint8Array(0);

  constructor(options: MdsClientOptions) {
    this.#client = connectTo(options);
    this.#options = options;
  }

  async get(): Promise<VolumeView | undefined> {
    try {
      const { volumeId } = this.#ids;
      const options = await this.#call();
      return this.#viewOf(await this.#ask((client) => client.getVolume({ volumeId }, options)));
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure && cause.status === status.NOT_FOUND) return undefined;
      throw cause;
    }
  }

  async change(change: ClientChange): Promise<ChangeAnswer> {
    try {
      return { kind: "ok", view: this.#viewOf(await this.#send(change)) };
    } catch (cause: unknown) {
      const isAnswer = cause instanceof GrpcFailure && ANSWERS.includes(cause.status);
      if (!isAnswer) throw cause;
      // The code is the refusal of changeMap. An older service does not know every change.
      const reason = cause.code as MapRefusal | "Missing";
      return { kind: "refused", reason, message: cause.message };
    }
  }

  /** The map and the key of any immutable volume, without a lease; undefined if there is none. */
  async locate(volumeId: string): Promise<(VolumeView & { readonly key: Uint8Array }) | undefined> {
    try {
      const options = await this.#call();
      const map = await this.#ask((client) => client.getVolume({ volumeId }, options));
      return { ...viewOf(map), key: map.key };
    } catch (cause: unknown) {
      if (cause instanceof GrpcFailure && cause.status === status.NOT_FOUND) return undefined;
      throw cause;
    }
  }

  /** The attachments of a node to any volume, by volume id. */
  async attachments(node: string): Promise<ReadonlyMap<string, MapAttachment>> {
    const options = await this.#call();
    const { attachments } = await this.#ask((client) => client.listAttachments({ node }, options));
    return new Map(Object.entries(attachments).map(([id, one]) => [id, attachmentIn(one)]));
  }

  async report(work: MapWork | undefined): Promise<void> {
    const { totalBytes = 0, doneBytes = 0, trouble = "" } = work ?? {};
    const message = { totalBytes: BigInt(totalBytes), doneBytes: BigInt(doneBytes), trouble };
    const options = await this.#call();
    await this.#ask((client) => client.reportWork({ ...this.#ids, ...message }, options));
  }

  async reportSnapshots(space: readonly SnapshotSpace[]): Promise<void> {
    const usedBytes = Object.fromEntries(space.map((one) => [one.id, BigInt(one.usedBytes)]));
    const options = await this.#call();
    await this.#ask((client) => client.reportSnapshots({ ...this.#ids, usedBytes }, options));
  }

  watch(changed: () => void): () => void {
    const stop = new AbortController();
    const signal = AbortSignal.any([stop.signal, this.#watches.signal]);
    void this.#follow(changed, signal);
    return () => stop.abort();
  }

  close(): void {
    this.#watches.abort();
    this.#client.close();
    this.#options.onClose?.();
  }

  get #ids(): { readonly volumeId: string; readonly holder: string } {
    const { volumeId, holder } = this.#options;
    return { volumeId, holder };
  }

  /**
   * Throws on the answer of an older mds, which leaves out the fields of features that it lacks.
   * The next call goes over a new connection, which may reach an upgraded replica.
   */
  #viewOf(map: VolumeMap): VolumeView {
    const view = viewOf(map);
    for (const name of featuresOf(view.spec)) this.#features.add(name);
    const [lacking] = missingFeatures([...this.#features], map.mdsFeatures);
    if (lacking === undefined) return view;
    if (!this.#watches.signal.aborted) {
      this.#client.close();
      this.#client = connectTo(this.#options);
    }
    const message = `the volume uses the feature "${lacking}", which mds lacks: upgrade it`;
    throw new GrpcFailure(status.UNAVAILABLE, "Unsupported", message);
  }

  async #call(timeoutMs = TIMEOUT_MS): Promise<ClientCallOptions> {
    const { tokenFile } = this.#options;
    if (tokenFile === undefined) return { timeoutMs };
    const token = (await readFile(tokenFile, "utf8")).trim();
    return { timeoutMs, headers: { authorization: `Bearer ${token}` } };
  }

  async #send(change: ClientChange): Promise<VolumeMap> {
    const options = await this.#call();
    const seenEpoch = BigInt(("seenEpoch" in change ? change.seenEpoch : undefined) ?? 0);
    if (change.kind === "open") {
      const { node, isBackground: background = false } = change;
      const wanted = {
        ...this.#ids,
        node,
        background,
        seenEpoch,
        attach: attachMessage(change.attach),
        features: [...(change.features ?? [])],
      };
      const map = await this.#ask((client) => client.openVolume(wanted, options));
      this.key = map.key;
      return map;
    }
    const wanted = { ...this.#ids, seenEpoch, change: messageOf(change) };
    return await this.#ask((client) => client.changeVolume(wanted, options));
  }

  /**
   * Makes one call. An mds replica that does not answer in time may be on a lost node, which a
   * connection notices only late. The next call therefore uses a new connection, to any replica.
   */
  async #ask<T>(call: (client: GrpcClient<typeof Mds>) => Promise<T>): Promise<T> {
    const client = this.#client;
    try {
      return await call(client);
    } catch (cause: unknown) {
      const isLate = cause instanceof GrpcFailure && cause.status === status.DEADLINE_EXCEEDED;
      if (isLate && client === this.#client && !this.#watches.signal.aborted) {
        this.#client = connectTo(this.#options);
        client.close();
      }
      throw cause;
    }
  }

  async #follow(changed: () => void, signal: AbortSignal): Promise<void> {
    const { volumeId } = this.#ids;
    while (!signal.aborted) {
      try {
        const options = { ...(await this.#call(WATCH_MS)), signal };
        for await (const _ of this.#client.watchVolume({ volumeId }, options)) {
          changed();
        }
      } catch {
        // The watch is restarted, and watchers also poll the map from time to time.
      }
      if (!signal.aborted) await new Promise((resolve) => setTimeout(resolve, RETRY_MS).unref());
    }
  }
}

function connectTo({ address, tls }: MdsClientOptions): GrpcClient<typeof Mds> {
  return createGrpcClient(Mds, tls === undefined ? { address } : { address, tls });
}

function attachMessage(attach: AttachRequest | undefined) {
  if (attach === undefined) return { case: undefined } as const;
  if (attach.kind === "new") return { case: "begin", value: { pod: attach.pod ?? "" } } as const;
  return { case: attach.kind, value: BigInt(attach.number ?? 0) } as const;
}

function attachmentIn({ node, pod, number, failure }: Attachment): MapAttachment {
  return {
    node,
    ...(pod === "" ? {} : { pod }),
    number: Number(number),
    ...(failure === "" ? {} : { failure }),
  };
}

function stripeIn({ stripe }: VolumeMap): Pick<RawstorMapSpec, "stripe"> {
  if (stripe === undefined) return {};
  const { volumeId, index, count, chunkBytes } = stripe;
  return { stripe: { volumeId, index, count, chunkBytes: Number(chunkBytes) } };
}

function messageOf(change: Exclude<ClientChange, { kind: "open" }>): ChangeMessage {
  switch (change.kind) {
    case "detach":
      return {
        case: "detach",
        value: { node: change.node, number: BigInt(change.number) },
      } as const;
    case "fail": {
      const { node, number, message: failure } = change;
      return { case: "fail", value: { node, number: BigInt(number), failure } } as const;
    }
    case "seal":
      return { case: "seal", value: {} } as const;
    case "close":
      return { case: "close", value: {} } as const;
    case "leave-out":
      return { case: "leaveOut", value: change.target } as const;
    case "join":
      return { case: "join", value: change.target } as const;
    case "synced":
      return { case: "synced", value: change.target } as const;
    case "grown":
      return { case: "grownToBytes", value: BigInt(change.sizeBytes) } as const;
    case "key":
      return { case: "wrappedKey", value: change.wrappedKey } as const;
    case "export-clients":
      return { case: "exportClients", value: clientsMessage(change) } as const;
    case "lost-writes":
      return { case: "lostWrites", value: {} } as const;
    case "renew":
      return { case: "renew", value: {} } as const;
    case "correct": {
      const { epoch, sizeBytes } = change;
      const copies = change.copies.map(({ target, state }) => ({ target, state: NUMBERS[state] }));
      const value = { epoch: BigInt(epoch), sizeBytes: BigInt(sizeBytes), copies };
      return { case: "correct", value: { ...value, ...snapshotMessages(change) } } as const;
    }
    case "request-snapshot":
    case "delete-snapshot":
    case "take-snapshot":
    case "fail-snapshot":
    case "drop-snapshot":
      return snapshotChangeMessage(change);
  }
}

const STATES: Readonly<Record<State, CopyState>> = {
  [State.UNSPECIFIED]: "Out",
  [State.CURRENT]: "Current",
  [State.SYNCING]: "Syncing",
  [State.OUT]: "Out",
};

const NUMBERS: Readonly<Record<CopyState, State>> = {
  Current: State.CURRENT,
  Syncing: State.SYNCING,
  Out: State.OUT,
};

function viewOf(map: VolumeMap): VolumeView {
  const { lease, growToBytes, wantedCopies: copies, minCopies, owner, attachment } = map;
  return {
    nodes: Object.fromEntries(map.copies.map(({ target, node }) => [target, node])),
    spec: {
      sizeBytes: Number(map.sizeBytes),
      ...(growToBytes === 0n ? {} : { growToBytes: Number(growToBytes) }),
      epoch: Number(map.epoch),
      ...parseSnapshots(map),
      ...accessIn(map),
      ...stripeIn(map),
      // The service sends only values that the schema of RawstorMap allows.
      policy: { copies, minCopies, failureDomain: map.failureDomain as FailureDomain },
      copies: map.copies.map(({ target, address, state, retiring }) => {
        return {
          target,
          address,
          state: STATES[state] ?? "Out",
          ...(retiring ? { retiring } : {}),
        };
      }),
      ...(owner === undefined
        ? {}
        : { volume: { namespace: owner.namespace, name: owner.name, uid: owner.uid } }),
      ...(attachment === undefined ? {} : { attachment: attachmentIn(attachment) }),
      ...(lease === undefined
        ? {}
        : {
            lease: {
              holder: lease.holder,
              node: lease.node,
              epoch: Number(lease.epoch),
              background: lease.background,
              ...(lease.features.length === 0 ? {} : { features: lease.features }),
            },
          }),
    },
  };
}

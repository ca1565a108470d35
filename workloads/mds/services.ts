// Implements the gRPC service rawstor.v1.Mds on the map store.
import { create } from "@bufbuild/protobuf";

import type { VolumeMap } from "#api/gen/rawstor-mds_pb.ts";
import {
  ListAttachmentsResponseSchema,
  ListTargetsResponseSchema,
  Mds,
  RangeMapSchema,
  ReportSnapshotsResponseSchema,
  ReportWorkResponseSchema,
  VolumeMapSchema,
} from "#api/gen/rawstor-mds_pb.ts";
import type { RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { isImmutable } from "#api/workload/rawstor/volume/immutable-volume.ts";
import { attachmentOf } from "#api/workload/rawstor/volume/volume-attachment.ts";
import type { MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { parseObjectId } from "#workloads/core/rawstor/ost/index.ts";
import type {
  GrpcServices,
  ServerContext,
  ServiceHandlers,
} from "#workloads/platform/grpc/index.ts";
import { addService, GrpcFailure, status } from "#workloads/platform/grpc/index.ts";

import { assertReaches, type Admission } from "./admission.ts";
import { isMissing, MapPausedError, MapRefusedError, type MapStore } from "./maps.ts";
import {
  attachmentMessage,
  changeOf,
  chunkMessage,
  mapMessage,
  openingOf,
  targetMessage,
} from "./messages.ts";
import { locateRange } from "./ranges.ts";

/** The dependencies of the service. */
export interface MdsParts {
  readonly maps: MapStore;
  /** Checks callers. If absent, every caller is admitted. */
  readonly admit?: Admission;
  /** Returns the key with which a volume is accessed on its targets. */
  readonly keyOf: (volumeId: string) => Uint8Array;
}

/** Registers the gRPC service of mds. */
export function addMds(services: GrpcServices, parts: MdsParts): void {
  addService(services, Mds, new MdsHandlers(parts).handlers);
}

class MdsHandlers {
  readonly #maps: MapStore;
  readonly #parts: MdsParts;

  constructor(parts: MdsParts) {
    this.#maps = parts.maps;
    this.#parts = parts;
  }

  readonly handlers: ServiceHandlers<typeof Mds> = {
    getVolume: async (request, context) => {
      await this.#admit(context, request.volumeId);
      const map = this.#message(request.volumeId);
      return isImmutable(map) ? { ...map, key: this.#parts.keyOf(request.volumeId) } : map;
    },

    watchVolume: (request, context) => this.#watch(request.volumeId, context),

    getRange: async (request, context) => {
      await this.#admit(context, request.volumeId);
      const spec = this.#spec(request.volumeId);
      const location = locateRange(request, spec, (id) => this.#maps.get(id)?.spec);
      if (location.kind === "invalid") throw invalid(location.message);
      if (location.kind === "incomplete") {
        throw new GrpcFailure(status.UNAVAILABLE, "Unavailable", location.message);
      }
      return create(RangeMapSchema, {
        epoch: BigInt(spec.epoch),
        chunks: location.chunks.map((chunk) => chunkMessage(chunk, this.#nodeOf)),
        nextOffset: BigInt(location.nextOffset),
      });
    },

    openVolume: async (request, context) => {
      await this.#admit(context, request.volumeId);
      const { volumeId, holder, node } = request;
      if (holder === "" || node === "") throw invalid("holder and node are needed");
      const map = await this.#change(volumeId, openingOf(request));
      return { ...map, key: this.#parts.keyOf(volumeId) };
    },

    changeVolume: async (request, context) => {
      await this.#admit(context, request.volumeId);
      const change = changeOf(request);
      if (change === undefined) throw invalid("change is not set");
      return this.#change(request.volumeId, change);
    },

    listAttachments: async ({ node }, context) => {
      await this.#admit(context);
      if (node === "") throw invalid("node is needed");
      const found = this.#maps.list().flatMap(({ metadata, spec }) => {
        const attachment = attachmentOf(spec);
        if (attachment?.node !== node) return [];
        return [[metadata.name ?? "", attachmentMessage(attachment)] as const];
      });
      return create(ListAttachmentsResponseSchema, { attachments: Object.fromEntries(found) });
    },

    reportWork: async (request, context) => {
      await this.#admit(context, request.volumeId);
      const { volumeId, holder, totalBytes, doneBytes, trouble } = request;
      const { lease } = this.#spec(volumeId);
      if (lease?.holder !== holder) throw refused("Fenced", "another client holds the volume");
      const isOver = totalBytes === 0n && trouble === "";
      await this.#maps.report(
        volumeId,
        isOver
          ? undefined
          : {
              totalBytes: Number(totalBytes),
              doneBytes: Number(doneBytes),
              ...(trouble === "" ? {} : { trouble: trouble.slice(0, 1024) }),
            },
      );
      return create(ReportWorkResponseSchema);
    },

    reportSnapshots: async ({ volumeId, holder, usedBytes }, context) => {
      await this.#admit(context, volumeId);
      const { lease, snapshots = [] } = this.#spec(volumeId);
      if (lease?.holder !== holder) throw refused("Fenced", "another client holds the volume");
      const reported = new Map(Object.entries(usedBytes));
      const space = snapshots
        .filter(({ id }) => reported.has(id))
        .map(({ id }) => ({ id, usedBytes: Number(reported.get(id)) }));
      await this.#maps.reportSnapshots?.(volumeId, space);
      return create(ReportSnapshotsResponseSchema);
    },

    listTargets: async ({ freeBytesMin }, context) => {
      await this.#admit(context);
      const targets = this.#maps
        .targets()
        .map(targetMessage)
        .filter(({ freeBytes = 0n }) => freeBytes >= freeBytesMin);
      return create(ListTargetsResponseSchema, { targets });
    },
  };

  /** A call without `volumeId` is allowed only for callers that may use all volumes. */
  async #admit(context: ServerContext, volumeId?: string): Promise<void> {
    const caller = await this.#parts.admit?.(context);
    if (caller === undefined) return;
    const cached = volumeId === undefined ? undefined : this.#maps.get(volumeId);
    // A change also reaches a map that is not in the cache yet, so such a map must not be admitted
    // as if it did not exist.
    const mustRead = caller.reach === "namespace" && volumeId !== undefined && cached === undefined;
    assertReaches(caller, mustRead ? await this.#read(volumeId) : cached);
  }

  async #read(id: string): Promise<RawstorMap> {
    if (parseObjectId(id) === undefined) throw missing(id);
    try {
      return await this.#maps.read(id);
    } catch (cause: unknown) {
      if (isMissing(cause)) throw missing(id);
      throw new GrpcFailure(status.UNAVAILABLE, "Unavailable", "the map could not be read", {
        cause,
      });
    }
  }

  readonly #nodeOf = (name: string): string =>
    this.#maps.targets().find(({ metadata }) => metadata.name === name)?.spec.nodeName ?? "";

  #spec(id: string): RawstorMapSpec {
    const map = this.#maps.get(id);
    if (map !== undefined) return map.spec;
    throw missing(id);
  }

  #message(id: string, spec = this.#spec(id)): VolumeMap {
    return create(VolumeMapSchema, mapMessage(id, spec, this.#nodeOf));
  }

  async #change(id: string, change: MapChange): Promise<VolumeMap> {
    try {
      return this.#message(id, await this.#maps.change(id, change));
    } catch (cause: unknown) {
      if (cause instanceof MapRefusedError) throw refused(cause.reason, cause.message);
      if (cause instanceof MapPausedError) {
        throw new GrpcFailure(status.UNAVAILABLE, "Unavailable", cause.message);
      }
      throw new GrpcFailure(status.UNAVAILABLE, "Unavailable", "the map could not be stored", {
        cause,
      });
    }
  }

  /**
   * Yields only the newest map each time, because the versions that a slow reader has missed are of
   * no use to it.
   */
  async *#watch(id: string, context: ServerContext): AsyncGenerator<VolumeMap> {
    await this.#admit(context, id);
    const { signal } = context;
    let wake = (): void => undefined;
    const stop = this.#maps.watch((changed) => {
      if (changed === id) wake();
    });
    signal.addEventListener("abort", () => wake(), { once: true });
    try {
      let told: RawstorMapSpec | undefined;
      while (!signal.aborted) {
        const spec = this.#spec(id);
        const changed = new Promise<void>((resolve) => (wake = resolve));
        if (spec !== told) yield this.#message(id, spec);
        told = spec;
        if (this.#maps.get(id)?.spec === spec && !signal.aborted) await changed;
      }
    } finally {
      stop();
    }
  }
}

function missing(id: string): GrpcFailure {
  return refused("Missing", `there is no volume ${id}`);
}

function invalid(message: string): GrpcFailure {
  return new GrpcFailure(status.INVALID_ARGUMENT, "Invalid", message);
}

function refused(reason: string, message: string): GrpcFailure {
  const code = reason === "Missing" ? status.NOT_FOUND : status.FAILED_PRECONDITION;
  return new GrpcFailure(code, reason, message);
}

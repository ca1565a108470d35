// Maps and targets as messages of rawstor.v1.
import type { MessageInitShape } from "@bufbuild/protobuf";

import type {
  ChangeVolumeRequest,
  CopySchema,
  TargetSchema,
  VolumeMapSchema,
} from "#api/gen/rawstor-mds_pb.ts";
import { CopyState as State } from "#api/gen/rawstor-mds_pb.ts";
import type { CopyState, OstTarget, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { effectiveOstTarget } from "#api/rawstor/v1alpha1/index.ts";
import type { HolderChange } from "#api/workload/volume-map.ts";

const STATES: Readonly<Record<CopyState, State>> = {
  Current: State.CURRENT,
  Syncing: State.SYNCING,
  Out: State.OUT,
};

function stateOf(state: State): CopyState {
  if (state === State.CURRENT) return "Current";
  return state === State.SYNCING ? "Syncing" : "Out";
}

/** The node of each target, by name. */
export type NodeOf = (target: string) => string;

/** The copies of a map. */
export function copyMessages(
  { copies }: RawstorMapSpec,
  nodeOf: NodeOf,
): readonly MessageInitShape<typeof CopySchema>[] {
  return copies.map(({ target, address, state, retiring = false }) => {
    return { target, address, state: STATES[state], retiring, node: nodeOf(target) };
  });
}

/** The whole map. */
export function mapMessage(
  volumeId: string,
  spec: RawstorMapSpec,
  nodeOf: NodeOf,
): MessageInitShape<typeof VolumeMapSchema> {
  const { lease, policy, volume } = spec;
  return {
    volumeId,
    sizeBytes: BigInt(spec.sizeBytes),
    growToBytes: BigInt(spec.growToBytes ?? 0),
    epoch: BigInt(spec.epoch),
    copies: [...copyMessages(spec, nodeOf)],
    ...(lease === undefined
      ? {}
      : {
          lease: {
            holder: lease.holder,
            node: lease.node,
            epoch: BigInt(lease.epoch),
            background: lease.background ?? false,
          },
        }),
    ...(volume === undefined ? {} : { owner: volume }),
    wantedCopies: policy.copies,
    minCopies: policy.minCopies,
    failureDomain: policy.failureDomain,
  };
}

/** A target with its room. */
export function targetMessage(target: OstTarget): MessageInitShape<typeof TargetSchema> {
  const { metadata, spec, status } = target;
  const { weight, maintenance } = effectiveOstTarget(spec);
  const ready = status?.conditions?.find(({ type }) => type === "Ready");
  return {
    name: metadata.name ?? "",
    address: status?.address ?? "",
    node: spec.nodeName,
    rack: status?.topology?.rack ?? "",
    zone: status?.topology?.zone ?? "",
    totalBytes: BigInt(status?.capacity?.totalBytes ?? 0),
    freeBytes: BigInt(status?.capacity?.availableBytes ?? 0),
    weight,
    ready: ready?.status === "True",
    maintenance,
  };
}

/** The change that a request asks for; undefined if it names none. */
export function changeOf({ holder, change }: ChangeVolumeRequest): HolderChange | undefined {
  switch (change.case) {
    case "close":
      return { kind: "close", holder };
    case "leaveOut":
      return { kind: "leave-out", holder, target: change.value };
    case "join":
      return { kind: "join", holder, target: change.value };
    case "synced":
      return { kind: "synced", holder, target: change.value };
    case "grownToBytes":
      return { kind: "grown", holder, sizeBytes: Number(change.value) };
    case "renew":
      return { kind: "renew", holder };
    case "correct": {
      const { epoch, sizeBytes, copies } = change.value;
      return {
        ...{ kind: "correct", holder, epoch: Number(epoch), sizeBytes: Number(sizeBytes) },
        copies: copies.map(({ target, state }) => ({ target, state: stateOf(state) })),
      };
    }
    case undefined:
      return undefined;
  }
}

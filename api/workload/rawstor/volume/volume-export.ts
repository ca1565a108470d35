// The state that the maps of a volume keep for its NBD export, so that it outlives the export's
// pod: the clients that may return with cached data, and losses of writes. `changeMap` of
// volume-map.ts applies these changes.
//
// Each stripe records the epoch of its last loss. The sum over all stripes rises with every loss,
// so it serves as the number by which a user acknowledges that loss and no later one.
import type { ExportClient, MapExport, RawstorMapSpec } from "../../../rawstor/v1alpha1/index.ts";

/** The most clients that a map lists. A further one displaces the oldest. */
export const EXPORT_CLIENTS_MAX = 256;

/** Prefix of the id of a client that gave no name. The client's address follows it. */
export const ADDRESS_PREFIX = "@";

/** Replaces the clients. The revision keeps a delayed request from undoing a later one. */
export interface ExportClientsChange {
  readonly kind: "export-clients";
  readonly holder: string;
  readonly revision: number;
  readonly clients: readonly ExportClient[];
}

/** The export changes that the lease holder makes. Both are ignored for a map without an export. */
export type ExportHolderChange =
  | ExportClientsChange
  | { readonly kind: "lost-writes"; readonly holder: string };

/** The operator's change of stripe 0 that acknowledges a loss of writes. */
export interface AcknowledgeLoss {
  readonly kind: "acknowledge-loss";
  readonly loss: number;
}

/** Applies `change` to the map; undefined if the map stays unchanged. */
export function changeExport(
  spec: RawstorMapSpec,
  change: ExportHolderChange | AcknowledgeLoss,
): RawstorMapSpec | undefined {
  const { export: before } = spec;
  if (before === undefined) return undefined;
  const { clients = [], clientsRevision = 0, acknowledgedLoss } = before;
  switch (change.kind) {
    case "lost-writes":
      return before.lostWritesEpoch === spec.epoch ? undefined : withLostWrites(spec);
    case "export-clients": {
      if (change.revision <= clientsRevision) return undefined;
      const next = { ...before, clients: change.clients, clientsRevision: change.revision };
      return { ...spec, export: next };
    }
    case "acknowledge-loss": {
      if (change.loss === acknowledgedLoss) return undefined;
      // Every client may have cached the lost writes. A restarted client may reuse its old address.
      const named = clients.filter(({ id }) => !id.startsWith(ADDRESS_PREFIX));
      const next = {
        ...before,
        clients: named.map(({ id }) => ({ id, superseded: true })),
        clientsRevision: clientsRevision + 1,
        acknowledgedLoss: change.loss,
      };
      return { ...spec, export: next };
    }
  }
}

/** The map with a loss of writes in its present epoch, if it has an export. */
export function withLostWrites(spec: RawstorMapSpec): RawstorMapSpec {
  if (spec.export === undefined) return spec;
  return { ...spec, export: { ...spec.export, lostWritesEpoch: spec.epoch } };
}

/**
 * The number of the loss of writes that a user has yet to acknowledge, computed from the exports of
 * all stripes in order.
 */
export function unacknowledgedLossOf(
  stripes: readonly (Omit<MapExport, "account"> | undefined)[],
): number | undefined {
  const loss = stripes.reduce((sum, one) => sum + (one?.lostWritesEpoch ?? 0), 0);
  return loss === 0 || loss === stripes[0]?.acknowledgedLoss ? undefined : loss;
}

// The export of a volume in the messages of mds, in both directions.
import type { Export, ExportClients } from "#api/gen/rawstor-mds_pb.ts";
import type { ExportClient, MapExport } from "#api/rawstor/v1alpha1/index.ts";

/** The clients of an export at one revision. */
interface Clients {
  readonly revision: number;
  readonly clients: readonly ExportClient[];
}

/** The message for a list of clients. */
export function clientsMessage({ revision, clients }: Clients) {
  return {
    revision: BigInt(revision),
    clients: clients.map(({ id, superseded = false }) => ({ id, superseded })),
  };
}

/** Parses a list of clients. An absent message yields the empty list. */
export function parseClients(message: ExportClients | undefined): Clients {
  const { revision = 0n, clients = [] } = message ?? {};
  return {
    revision: Number(revision),
    clients: clients.map(({ id, superseded }) => (superseded ? { id, superseded } : { id })),
  };
}

/** The message for an export. It leaves out the name of the Secret. */
export function exportMessage(stored: MapExport) {
  const { account, clients = [], clientsRevision: revision = 0 } = stored;
  return {
    account,
    clients: clientsMessage({ revision, clients }),
    lostWritesEpoch: BigInt(stored.lostWritesEpoch ?? 0),
    acknowledgedLoss: BigInt(stored.acknowledgedLoss ?? 0),
  };
}

/** Parses the message of an export. Absent numbers become 0. */
export function parseExport(message: Export): MapExport {
  const { revision: clientsRevision, clients } = parseClients(message.clients);
  return {
    account: message.account,
    clients,
    clientsRevision,
    lostWritesEpoch: Number(message.lostWritesEpoch),
    acknowledgedLoss: Number(message.acknowledgedLoss),
  };
}

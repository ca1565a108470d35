// Decides which clients a writable export admits, so that it has one writer across connections and
// restarts.
//
// A client that loses its connection may connect again and continue with its cached data. That is
// safe only if no other client has changed the volume meanwhile. So each client is listed from its
// admission until it disconnects cleanly, and the first change by a client supersedes all others on
// the list. The list is stored in the map before the admission or the change takes effect.
//
// A client is known by the name that it gives, or else by its address. Addresses are reused, so a
// superseded one is refused only while its replacement may return: until that client disconnects
// cleanly, or the export has been vacant for the grace period.
import { errorMessage, type Logger } from "#api/base/index.ts";
import { ANNOTATIONS } from "#api/meta/index.ts";
import type { ExportClient } from "#api/rawstor/v1alpha1/index.ts";
import { ADDRESS_PREFIX, EXPORT_CLIENTS_MAX } from "#api/workload/rawstor/volume/volume-export.ts";
import type { ExportRecord } from "#workloads/rawstor/index.ts";

const NAME_ADVICE = "name each start of a client with the export name /CLIENT";

/** The id of a client in the list. */
export function clientIdOf(clientName: string | undefined, address: string | undefined): string {
  return clientName ?? `${ADDRESS_PREFIX}${address ?? ""}`;
}

/** Why an export that has lost writes refuses every client; undefined if it has lost none. */
export function lossRefusalOf({ unacknowledgedLoss: loss }: ExportRecord): string | undefined {
  if (loss === undefined) return undefined;
  return (
    "the volume may have lost writes: stop its clients, then annotate the RawstorVolume with " +
    `${ANNOTATIONS.acknowledgeLostWrites}=${String(loss)}`
  );
}

/** The clients of one writable export. One client at a time uses its methods. */
export class Writers {
  readonly #record: ExportRecord;
  readonly #requiresName: boolean;
  readonly #log: Logger;
  /** The newest list, possibly not yet in the map. The map's is newer only after a loss. */
  #clients: readonly ExportClient[] = [];
  #revision = -1;
  /** Resolves when `#clients` is stored. */
  #stored: Promise<void> = Promise.resolve();

  constructor(record: ExportRecord, options: { requiresName: boolean; log: Logger }) {
    this.#record = record;
    this.#requiresName = options.requiresName;
    this.#log = options.log;
    this.#adoptNewer();
  }

  /** Why this client may not enter; undefined if it may. */
  refusalOf(id: string, isGraceOver: boolean): string | undefined {
    this.#adoptNewer();
    const isNamed = !id.startsWith(ADDRESS_PREFIX);
    if (!isNamed && this.#requiresName)
      return `the export admits no unnamed client: ${NAME_ADVICE}`;
    if (!this.#isSuperseded(id) || (!isNamed && isGraceOver)) return undefined;
    const what = isNamed ? `client ${id}` : "a client with this address";
    return `${what} was superseded, and its cached data is out of date: ${NAME_ADVICE}`;
  }

  /** Lists a client that {@link refusalOf} admits. Resolves when that is stored. */
  enter(id: string): Promise<void> {
    if (this.#isSuperseded(id)) {
      this.#log.warn("a superseded address is admitted as a new client", { id });
    } else if (this.#clients.some((one) => one.id === id)) return this.#stored;
    const others = this.#clients.filter((one) => one.id !== id);
    return this.#store([...others, { id }].slice(-EXPORT_CLIENTS_MAX));
  }

  /** Supersedes all other clients. This client may change the volume once that is stored. */
  claim(id: string): Promise<void> {
    const isRival = (one: ExportClient): boolean => one.id !== id && one.superseded !== true;
    const rivals = this.#clients.filter(isRival).map((one) => one.id);
    if (rivals.length === 0) return this.#stored;
    this.#log.warn("clients are superseded", { by: id, superseded: rivals });
    return this.#store(
      this.#clients.map((one) => (isRival(one) ? { id: one.id, superseded: true } : one)),
    );
  }

  /** Removes a client that has disconnected cleanly, and whose writes are flushed. */
  leave(id: string): Promise<void> {
    const others = this.#clients.filter((one) => one.id !== id);
    const isUnused = others.every((one) => one.superseded === true);
    return this.#store(others.filter((one) => !(isUnused && one.id.startsWith(ADDRESS_PREFIX))));
  }

  #isSuperseded(id: string): boolean {
    return this.#clients.some((one) => one.id === id && one.superseded === true);
  }

  /** The operator changes the list when a user acknowledges a loss, while no client is admitted. */
  #adoptNewer(): void {
    const { revision, clients } = this.#record;
    if (revision <= this.#revision) return;
    this.#revision = revision;
    this.#clients = clients;
  }

  #store(clients: readonly ExportClient[]): Promise<void> {
    this.#clients = clients;
    this.#revision += 1;
    this.#stored = this.#record.store(this.#revision, clients).then((isStored) => {
      if (isStored) return;
      this.#log.warn("a restart will forget the superseded clients: upgrade the CRDs and mds");
    });
    // The caller may have stopped waiting by the time of a failure.
    this.#stored.catch((cause: unknown) => {
      this.#log.warn("cannot store the clients", { error: errorMessage(cause) });
    });
    return this.#stored;
  }
}

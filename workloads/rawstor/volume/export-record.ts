// Gives an NBD export the state that the maps of its open volume store for it; see volume-export.ts
// in api/workload.
import type { ExportClient } from "#api/rawstor/v1alpha1/index.ts";
import { unacknowledgedLossOf } from "#api/workload/rawstor/volume/volume-export.ts";

import { RawstorError } from "../errors.ts";
import type { OpenedStripes } from "../stripes/open-stripes.ts";

/** The durable state of an export. */
export interface ExportRecord {
  /** The number of a loss of writes that no user has acknowledged yet. */
  readonly unacknowledgedLoss: number | undefined;
  /** The export's clients as last seen in the map. */
  readonly clients: readonly ExportClient[];
  readonly revision: number;
  /**
   * Replaces the clients, and waits for that while mds is unreachable. Returns false if the map
   * cannot hold them: it has no export, or mds or the CRD is too old. Throws RawstorError if the
   * volume is closed or fenced.
   */
  store(revision: number, clients: readonly ExportClient[]): Promise<boolean>;
}

/** The record in the maps of these stripes. */
export function exportRecordOf(stripes: OpenedStripes["stripes"]): ExportRecord {
  const [first] = stripes;
  return {
    get unacknowledgedLoss() {
      return unacknowledgedLossOf(
        stripes.map(({ spec, lostWritesEpoch }) => ({ ...spec.export, lostWritesEpoch })),
      );
    },
    get clients() {
      return first.spec.export?.clients ?? [];
    },
    get revision() {
      return first.spec.export?.clientsRevision ?? 0;
    },
    async store(revision, clients) {
      const answer = await first.change({ kind: "export-clients", revision, clients });
      if (answer.kind === "ok") return answer.view.spec.export?.clientsRevision === revision;
      if (answer.reason === "Fenced") throw new RawstorError("RAWSTOR_FENCED", answer.message);
      return false;
    },
  };
}

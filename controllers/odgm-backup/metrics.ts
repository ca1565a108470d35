// Gauges for the age of backups, read from the cached OdgmBackups at each scrape.
import { Gauge, type Registry } from "prom-client";

import type { OdgmBackup } from "#api/oaas/v1alpha1/index.ts";

import { firstDueAfter } from "./plan.ts";

/** Adds the gauges to a registry. */
export function exposeBackupAges(registry: Registry, backups: () => readonly OdgmBackup[]): void {
  const gauge = (name: string, help: string, msOf: (one: OdgmBackup) => number | undefined) =>
    new Gauge({
      name,
      help,
      labelNames: ["namespace", "name"],
      registers: [registry],
      collect() {
        this.reset();
        for (const backup of backups()) {
          const { namespace = "", name: object = "" } = backup.metadata;
          const ms = msOf(backup);
          if (ms !== undefined) this.set({ namespace, name: object }, ms / 1000);
        }
      },
    });
  gauge(
    "oaas_backup_last_success_timestamp_seconds",
    "When the last good backup of this OdgmBackup began",
    ({ status }) => status?.lastBackup && Date.parse(status.lastBackup.startedAt),
  );
  gauge(
    "oaas_backup_due_timestamp_seconds",
    "When the first run after the last good backup is due; in the past while none has succeeded",
    ({ metadata, spec, status }) => {
      const since = status?.lastBackup?.startedAt ?? metadata.creationTimestamp;
      return since === undefined ? undefined : firstDueAfter(spec, Date.parse(since));
    },
  );
}

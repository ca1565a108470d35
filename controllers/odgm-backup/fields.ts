// What is served of both kinds. A field that is set but not listed is refused as Unsupported.

/** Served fields of OdgmBackup, relative to spec, alphabetical. */
export const BACKUP_SERVED: readonly string[] = [
  "collections",
  "keep",
  "schedule",
  "suspend",
  "target",
];

/** Served fields of OdgmRestore. */
export const RESTORE_SERVED: readonly string[] = ["at", "backup", "collections", "source"];

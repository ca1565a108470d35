// Public face: what a backup consists of.
export {
  BACKUP_FORMAT,
  chooseBackup,
  encodeManifest,
  idOf,
  MANIFEST_NAME,
  outdatedBackups,
  parseManifest,
  partitionPath,
  timeOfId,
} from "./manifest.ts";
export type { BackupCollection, BackupFile, BackupManifest, ManifestResult } from "./manifest.ts";

// The job that the operator gives to the backup and restore program of the odgm image, and the
// report that the program writes when it ends. Each is one JSON text.
import { errorMessage, isRecord, utf8Encode } from "../../../base/index.ts";

/** Name of the variable with a {@link BackupJob}. */
export const BACKUP_JOB_ENV = "ODGM_JOB";

/** Label `app.kubernetes.io/component` of the program's pods: members admit them to their links. */
export const BACKUP_COMPONENT = "odgm-job";

/** Where the program writes its {@link JobReport}; the kubelet puts it into the pod's status. */
export const BACKUP_REPORT_PATH = "/dev/termination-log";

/** Paths in the container. */
export const BACKUP_PATHS = {
  /** The mount point of the target's claim. */
  target: "/backup",
  /** Holds one certificate folder per collection, named after the collection. */
  tls: "/tls",
  /** The folder with the CA bundle of an S3 server. */
  ca: "/s3-ca",
} as const;

/** The standard environment variables for S3 credentials. */
export const S3_ENV = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
} as const;

/** Name of the optional third credential, which temporary keys have. */
export const S3_SESSION_TOKEN_ENV = "AWS_SESSION_TOKEN";

/** Exit code after a refusal. The Job starts no further pod. */
export const BACKUP_REFUSED_CODE = 5;

const REFUSALS = ["AmbiguousHistory", "NotEmpty", "NotFound", "Invalid"] as const;

/** Why a restore was refused; the reason of its condition Stalled. */
export type JobRefusal = (typeof REFUSALS)[number];

/** The reasons of the condition Consistent. It is true only with the first. */
export const CONSISTENCY_REASONS = [
  "OneInstant",
  "OldPods",
  "HoldExpired",
  "PartitionsUnsettled",
  "PinLost",
  "MstOnly",
  "OlderBackup",
] as const;

/** One of {@link CONSISTENCY_REASONS}. */
export type ConsistencyReason = (typeof CONSISTENCY_REASONS)[number];

/** Whether a backup shows one instant. */
export interface JobConsistency {
  readonly reason: ConsistencyReason;
  /** An upper bound of the time between the moments of two partitions. */
  readonly spreadMs: number;
}

/** The OdgmBackup that a run belongs to. */
export interface BackupOwner {
  /** UID of the cluster. */
  readonly cluster: string;
  readonly namespace: string;
  readonly name: string;
}

/** A collection and how its members are reached. */
export interface JobCollection {
  /** The name of the OdgmCollection. */
  readonly name: string;
  /** Wire name, "package.Class". */
  readonly collection: string;
  /** Distinguishes several collections of the same class. */
  readonly environment?: string;
  /** The link addresses (host:port) of seed members. Any that answers lists all the others. */
  readonly members: readonly string[];
  /** Certificates; absent: plaintext, for tests on loopback. */
  readonly tls?: { readonly folder: string; readonly identity: string };
}

/** An object that is restored while its class serves. */
export interface JobObject {
  /** Wire name, "package.Class". */
  readonly collection: string;
  readonly id: string;
  readonly partition?: number | undefined;
}

/** The location where backups are stored. */
export type JobTarget =
  | { readonly kind: "folder"; readonly path: string }
  | {
      readonly kind: "s3";
      readonly bucket: string;
      /** The key prefix, without leading or trailing slashes; may be empty. */
      readonly prefix: string;
      /** The URL of the S3 server; AWS if absent. */
      readonly endpoint?: string;
      readonly region: string;
      /** The bucket is part of the host name, not of the path. */
      readonly isVirtualHosted?: boolean;
      /** PEM file with authorities to trust beside the public ones. */
      readonly caFile?: string;
    };

/** The description of one backup or restore run. */
export type BackupJob =
  | {
      readonly kind: "backup";
      readonly collections: readonly JobCollection[];
      readonly target: JobTarget;
      /** Number of good backups to keep. Older ones are deleted after this backup has succeeded. */
      readonly keep: number;
      /** Also writes each partition as JSON lines. */
      readonly jsonLines?: boolean;
      /** With Required, the run fails if it finds no common instant. */
      readonly consistency?: "Preferred" | "Required";
      /** Absent in Jobs of older operators: no history is recorded and nothing is pruned. */
      readonly owner?: BackupOwner;
    }
  | {
      readonly kind: "restore";
      readonly collections: readonly JobCollection[];
      readonly target: JobTarget;
      /**
       * Identifies the restore, from 1 to 2^48 - 1. All attempts of one restore share the number,
       * and no other restore has it.
       */
      readonly restore: number;
      /** A file or folder of JSON lines in the target, which is imported in place of a backup. */
      readonly jsonLines?: string;
      /**
       * An RFC 3339 time: the newest backup that began by then is restored. If absent, the newest
       * backup is.
       */
      readonly at?: string;
      /** RFC 3339: backups that were finished later are not chosen, so retries choose alike. */
      readonly finishedBy?: string;
      /**
       * Restricts the restore to backups of this history. If absent, the target must have only one.
       */
      readonly history?: string;
      /** See `OdgmRestoreSpec.storedCalls`. */
      readonly storedCalls?: "Paused" | "Run" | undefined;
      /** Where the restore runs. If absent, it counts as the place of the backup. */
      readonly place?: Omit<BackupOwner, "name"> | undefined;
      /** Existing objects are discarded. */
      readonly replace?: boolean;
      /** Only these objects are restored, whether they exist or not. */
      readonly objects?: readonly JobObject[] | undefined;
      /** The `objects` are only compared. */
      readonly dryRun?: boolean | undefined;
    };

/** The fields of a restore that decide how its stored calls go on. */
export type RestoreCallTerms = Pick<
  Extract<BackupJob, { kind: "restore" }>,
  "storedCalls" | "place"
>;

/** The result of a backup or restore run. */
export type JobReport =
  | {
      readonly kind: "done";
      /** Name of the backup. */
      readonly backup: string;
      /** The start time of the backup, in RFC 3339. */
      readonly at: string;
      readonly objects: number;
      /** Bytes of its files. */
      readonly bytes: number;
      readonly pendingCalls?: number;
      readonly consistency?: JobConsistency;
      readonly history?: string;
      /** Present after a dry run: one line for each of the `objects` that differ. */
      readonly differences?: readonly string[];
      /** A problem that did not fail the backup. */
      readonly warning?: string;
    }
  | {
      readonly kind: "failed";
      readonly message: string;
      /** Set if the run must not be retried. */
      readonly refusal?: JobRefusal;
    };

/** The kubelet keeps 4 KiB of a report. */
const REPORT_BYTES_MAX = 4_096;
const MESSAGE_MAX = 2_000;

/** Serializes a report. Leaves out the last differences, and shortens texts, until it fits. */
export function renderReport(report: JobReport, textMax = MESSAGE_MAX): string {
  const text = JSON.stringify(
    report.kind === "done"
      ? { ...report, warning: report.warning?.slice(0, textMax) }
      : { ...report, message: report.message.slice(0, textMax) },
  );
  if (utf8Encode(text).byteLength <= REPORT_BYTES_MAX) return text;
  return report.kind === "done" && report.differences?.[0] !== undefined
    ? renderReport({ ...report, differences: report.differences.slice(0, -1) }, textMax)
    : renderReport(report, textMax / 2);
}

/**
 * Parses a report. Returns undefined for other text, as when the program ended before writing one.
 */
export function parseReport(text: string): JobReport | undefined {
  const value = parseObject(text);
  if (value?.["kind"] === "failed" && typeof value["message"] === "string") {
    const refusal = REFUSALS.find((one) => one === value["refusal"]);
    return { kind: "failed", message: value["message"], ...(refusal && { refusal }) };
  }
  const { kind, backup, at, objects, bytes, pendingCalls, history, warning } = value ?? {};
  const isDone =
    kind === "done" &&
    typeof backup === "string" &&
    typeof at === "string" &&
    typeof objects === "number" &&
    typeof bytes === "number";
  if (!isDone) return undefined;
  const differences = value?.["differences"];
  return {
    kind,
    backup,
    at,
    objects,
    bytes,
    ...(typeof pendingCalls === "number" ? { pendingCalls } : {}),
    ...parseConsistency(value?.["consistency"]),
    ...(typeof history === "string" ? { history } : {}),
    ...(Array.isArray(differences) ? { differences: differences.map(String) } : {}),
    ...(typeof warning === "string" ? { warning } : {}),
  };
}

/** Reads a job. A problem names the variable and what is wrong. */
export function parseJob(
  text: string | undefined,
):
  | { readonly kind: "ok"; readonly job: BackupJob }
  | { readonly kind: "invalid"; problem: string } {
  const invalid = (why: string) =>
    ({ kind: "invalid", problem: `${BACKUP_JOB_ENV}: ${why}` }) as const;
  if (text === undefined || text === "") return invalid("not set; it says what to do, as JSON");
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause: unknown) {
    return invalid(errorMessage(cause));
  }
  const job = value as Partial<BackupJob> | null;
  if (job?.kind !== "backup" && job?.kind !== "restore") {
    return invalid('kind is neither "backup" nor "restore"');
  }
  if (!Array.isArray(job.collections) || job.collections.length === 0) {
    return invalid("collections is empty");
  }
  if (job.target?.kind !== "folder" && job.target?.kind !== "s3") {
    return invalid('target.kind is neither "folder" nor "s3"');
  }
  // The operator and this program are of the same release, so the other fields need no validation.
  return { kind: "ok", job: job as BackupJob };
}

function parseConsistency(value: unknown): { readonly consistency?: JobConsistency } {
  if (!isRecord(value)) return {};
  const { spreadMs } = value;
  const reason = CONSISTENCY_REASONS.find((one) => one === value["reason"]);
  return reason !== undefined && typeof spreadMs === "number"
    ? { consistency: { reason, spreadMs } }
    : {};
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null
      ? (value as Readonly<Record<string, unknown>>)
      : undefined;
  } catch {
    return undefined;
  }
}

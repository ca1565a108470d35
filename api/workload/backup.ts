// What a backup or restore program, an entry of the odgm image, is told by the operator, and what
// it tells when it ends: one text of JSON each way.
import { errorMessage } from "../base/index.ts";

/** Name of the variable with a {@link BackupJob}. */
export const BACKUP_JOB_ENV = "ODGM_JOB";

/** Label `app.kubernetes.io/component` of the program's pods: members admit them to their links. */
export const BACKUP_COMPONENT = "odgm-job";

/** Where the program writes its {@link JobReport}; the kubelet puts it into the pod's status. */
export const BACKUP_REPORT_PATH = "/dev/termination-log";

/** Paths in the container. */
export const BACKUP_PATHS = {
  /** The claim. */
  target: "/backup",
  /** A folder per collection, by its name. */
  tls: "/tls",
} as const;

/** Names of the credentials for S3 in the environment, those of all tools for S3. */
export const S3_ENV = {
  accessKeyId: "AWS_ACCESS_KEY_ID",
  secretAccessKey: "AWS_SECRET_ACCESS_KEY",
} as const;

/** A collection and how its members are reached. */
export interface JobCollection {
  /** Of the OdgmCollection. */
  readonly name: string;
  /** Wire name, "package.Class". */
  readonly collection: string;
  /** host:port of links of members; one that answers names all others. */
  readonly members: readonly string[];
  /** Certificates; absent: plaintext, for tests on loopback. */
  readonly tls?: { readonly folder: string; readonly identity: string };
}

/** Where backups lie. */
export type JobTarget =
  | { readonly kind: "folder"; readonly path: string }
  | {
      readonly kind: "s3";
      readonly bucket: string;
      /** Without slashes at its ends; may be empty. */
      readonly prefix: string;
      /** Absent: AWS. */
      readonly endpoint?: string;
      readonly region: string;
    };

/** One run. */
export type BackupJob =
  | {
      readonly kind: "backup";
      readonly collections: readonly JobCollection[];
      readonly target: JobTarget;
      /** Good backups that stay; older ones go after this one has become good. */
      readonly keep: number;
    }
  | {
      readonly kind: "restore";
      readonly collections: readonly JobCollection[];
      readonly target: JobTarget;
      /** From 1 to 2^48 - 1, the same for every attempt of one restore and for no other restore. */
      readonly restore: number;
      /** RFC 3339: the newest backup that was begun by then. Absent: the newest. */
      readonly at?: string;
    };

/** How a run went. */
export type JobReport =
  | {
      readonly kind: "done";
      /** Name of the backup. */
      readonly backup: string;
      /** RFC 3339: when it was begun. */
      readonly at: string;
      readonly objects: number;
      /** Bytes of its files. */
      readonly bytes: number;
    }
  | { readonly kind: "failed"; readonly message: string };

/** The kubelet keeps 4 KiB of a report. */
const MESSAGE_MAX = 2_000;

/** The text of a report. */
export function renderReport(report: JobReport): string {
  if (report.kind === "done") return JSON.stringify(report);
  const message = report.message.slice(0, MESSAGE_MAX);
  return JSON.stringify({ ...report, message });
}

/** The inverse; undefined if the text is none: the program ended before it could tell. */
export function parseReport(text: string): JobReport | undefined {
  const value = parseObject(text);
  if (value?.["kind"] === "failed" && typeof value["message"] === "string") {
    return { kind: "failed", message: value["message"] };
  }
  const { kind, backup, at, objects, bytes } = value ?? {};
  const isDone =
    kind === "done" &&
    typeof backup === "string" &&
    typeof at === "string" &&
    typeof objects === "number" &&
    typeof bytes === "number";
  return isDone ? { kind, backup, at, objects, bytes } : undefined;
}

/** Reads a job. A problem names the variable and what is wrong. */
export function parseJob(
  text: string | undefined,
):
  { readonly kind: "ok"; readonly job: BackupJob } | { readonly kind: "invalid"; problem: string } {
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
  // The operator and this program are of one release: the rest is as it was rendered.
  return { kind: "ok", job: job as BackupJob };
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

// The journal of a store's index, as gateways and the operator both see it: the names of its
// volumes, and its part of the admin API. See docs/design/s3.md.

/** A volume holds changes, a part of a checkpoint, or nothing, to keep room for the others. */
export type JournalRole = "changes" | "checkpoint" | "reserve";

/** The parts of a volume's name, which targets store, so that it is found without etcd. */
export interface JournalVolumeName {
  readonly store: string;
  readonly role: JournalRole;
  /** The first digits of the id that the store got when its index was initialized. */
  readonly journal: string;
  /** Grows with every change of the writer. */
  readonly term: number;
  /** Grows with every volume of a term. */
  readonly serial: number;
}

/** The number of hexadecimal digits in the id of a journal. */
export const JOURNAL_ID_LENGTH = 8;

/** None of these letters is a hexadecimal digit, with which the suffix of a segment begins. */
const LETTERS = { changes: "j", checkpoint: "k", reserve: "r" } as const;
const ROLES = ["changes", "checkpoint", "reserve"] as const;
const NAME = /^(.+)-([jkr])([0-9a-f]{8})([0-9a-f]{8})([0-9a-f]{8})$/u;

/** The name of the RawstorVolume. */
export function journalVolumeNameOf(parts: JournalVolumeName): string {
  const numbers = [parts.term, parts.serial].map((one) => one.toString(16).padStart(8, "0"));
  return `${parts.store}-${LETTERS[parts.role]}${parts.journal}${numbers.join("")}`;
}

/** The inverse of {@link journalVolumeNameOf}; undefined for any other name. */
export function parseJournalVolumeName(name: string): JournalVolumeName | undefined {
  const [, store = "", letter, journal = "", term = "", serial = ""] = NAME.exec(name) ?? [];
  const role = ROLES.find((one) => LETTERS[one] === letter);
  if (role === undefined) return undefined;
  return { store, role, journal, term: parseInt(term, 16), serial: parseInt(serial, 16) };
}

/** The state of the journal of an index that is Ready. */
export interface S3JournalReport {
  /** The `journal` in the names of its volumes. Volumes with another one are never deleted. */
  readonly id: string;
  /** Why a recovery would now lose more than the last seconds; absent if it would not. */
  readonly problem?: string;
  /** When the newest complete checkpoint ended; absent before the first. */
  readonly checkpointMs?: number;
  /** The recovery that has filled this index, if one has. */
  readonly recovered?: S3Recovered;
}

/** The result of a recovery. */
export interface S3Recovered {
  /** The index has every change that was acknowledged before this time. */
  readonly reachedMs: number;
  readonly finishedMs: number;
  /** Why later changes that the disks may hold were left out; absent if none were. */
  readonly warning?: string;
}

/** Asks for the recovery of an empty index. */
export interface S3RecoveryRequest {
  /** Needed if the disks hold the journals of several stores of this name. */
  readonly journal?: string;
}

/** A recovery that has begun and not yet filled the index. */
export interface S3RecoveryReport {
  /** Entries that the current attempt has written. */
  readonly entries: number;
  /** Why the last attempt failed, and what to do; absent while the first attempt runs. */
  readonly problem?: string;
}

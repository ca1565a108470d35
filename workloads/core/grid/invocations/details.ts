// The optional fields that call formats 2 and 3 add to records and commands. They follow all other
// fields, as a varint with one bit for each and then the values of those that are present. Without
// any, nothing is written, so the bytes are those of format 1.
import {
  CALL_FORMAT,
  FIRST_CALL_FORMAT,
  SECOND_CALL_FORMAT,
} from "#api/workload/oaas/calls/call-format.ts";
import type {
  BegunWait,
  OpenWaits,
  Suspension,
  WaitName,
} from "#api/workload/oaas/calls/workflows.ts";
import { WAIT_KINDS } from "#api/workload/oaas/calls/workflows.ts";
import type { ByteReader, ByteWriter } from "#workloads/core/grid/raft/index.ts";
import type { LaterCall } from "#workloads/core/grid/store/index.ts";

const ORIGINS = ["client", "send", "alarm", "event"] as const;
/** Maximum characters of a stored error. */
const WHY_MAX = 4_096;
/**
 * The size limit of an attempt's report. A longer report is omitted, because a truncated one could
 * not be parsed.
 */
const REPORT_MAX = 16 * 1024;

/** The origin of a call. Only a client can read an error as the result. */
export type CallOrigin = (typeof ORIGINS)[number];

/** Why an attempt has failed. */
export interface AttemptFailure {
  /** The error in the form "CODE: message". */
  readonly why: string;
  /** The function's report of the attempt. The state machine does not read it. */
  readonly report?: string | undefined;
  /** False if the failure does not count towards the call's limit of attempts. */
  readonly counts?: boolean | undefined;
}

/** The last failure of a call. */
export interface StoredError {
  readonly why: string;
  /** The runner's report; empty if there is none. */
  readonly report: string;
  /** Epoch milliseconds. */
  readonly atMs: number;
  /** The number of counted failures since the call was stored or its dead letter was retried. */
  readonly count: number;
}

/** The fields of a dead letter other than the stored call and its steps. */
export interface LetterTerms {
  /** The last error, as "CODE: message". */
  readonly why: string;
  /**
   * The time at which the call was given up, which is part of the dead letter's id; see
   * `letterIdOf`.
   */
  readonly diedAtMs: number;
  /** A shorter request that replaces the full one if the dead letter would be too large. */
  readonly shortRequest: Uint8Array;
  /** Bytes that are appended to the request, so that a retry has different fields. */
  readonly requestSuffix?: Uint8Array | undefined;
  /** The names of steps that the letter leaves out, so that a retry runs them again. */
  readonly forget?: readonly string[] | undefined;
}

/** A gRPC failure as the result of a call. */
export interface StoredRefusal {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
}

/** The wait of a workflow, from its first suspension until its result is recorded. */
export interface StoredWait extends BegunWait {
  /** The object was deleted during the wait, so the next attempt gives the workflow up. */
  readonly isOrphaned: boolean;
}

/** What a workflow of call format 3 has been told; see notices.ts. */
export interface Inbox {
  /** The number of notices that it has got, including repeated ones. */
  readonly notices: number;
  /** The number of its marks. */
  readonly marks: number;
  /** When it must ask its children for their results; 0 if the next attempt must. */
  readonly askAtMs: number;
}

interface Values {
  origin: CallOrigin;
  owner: string;
  hold: boolean;
  heldSince: number;
  endedAtMs: number;
  lastError: StoredError;
  admittedBy: string;
  releases: boolean;
  failure: AttemptFailure;
  letter: LetterTerms;
  refusal: StoredRefusal;
  workflow: boolean;
  wait: StoredWait;
  resumedAtMs: number;
  revision: string;
  suspension: Suspension;
  send: LaterCall;
  seed: string;
  earlier: { readonly name: string; readonly result: Uint8Array };
  inbox: Inbox;
  open: OpenWaits;
}

/** The detail fields that any record or command may have. */
export type Details = { [Name in keyof Values]?: Values[Name] | undefined };

interface Codec<T> {
  write(writer: ByteWriter, value: T): void;
  read(reader: ByteReader): T;
}

const TEXT: Codec<string> = {
  write: (writer, value) => writer.text(value),
  read: (reader) => reader.text(reader.remaining),
};
const NUMBER: Codec<number> = {
  write: (writer, value) => writer.varint(value),
  read: (reader) => reader.varint(),
};
const FLAG: Codec<boolean> = { write: () => undefined, read: () => true };

const WAIT_NAME: Codec<WaitName> = {
  write: (writer, value) => {
    writer.byte(WAIT_KINDS.indexOf(value.kind));
    writer.text(value.name);
  },
  read: (reader) => {
    const kind = WAIT_KINDS[reader.byte()];
    if (kind === undefined) reader.fail();
    return { kind: kind ?? "sleep", name: TEXT.read(reader) };
  },
};

/** The position of a field here is its bit, so new fields go to the end. */
const CODECS: { readonly [Name in keyof Values]: Codec<Values[Name]> } = {
  origin: {
    write: (writer, value) => writer.byte(ORIGINS.indexOf(value)),
    read: (reader) => {
      const origin = ORIGINS[reader.byte()];
      if (origin === undefined) reader.fail();
      return origin ?? "client";
    },
  },
  owner: TEXT,
  hold: FLAG,
  heldSince: NUMBER,
  endedAtMs: NUMBER,
  lastError: {
    write: (writer, value) => {
      writeError(writer, value);
      writer.varint(value.atMs);
      writer.varint(value.count);
    },
    read: (reader) => ({ ...readError(reader), atMs: reader.varint(), count: reader.varint() }),
  },
  admittedBy: TEXT,
  releases: FLAG,
  failure: {
    write: (writer, value) => {
      writeError(writer, value);
      writer.byte(value.counts === false ? 0 : 1);
    },
    read: (reader) => ({ ...readError(reader), counts: reader.bool() }),
  },
  letter: {
    write: (writer, value) => {
      writer.text(value.why);
      writer.varint(value.diedAtMs);
      writer.bytes(value.shortRequest);
      writer.bytes(value.requestSuffix ?? []);
      writer.varint(value.forget?.length ?? 0);
      for (const name of value.forget ?? []) writer.text(name);
    },
    read: (reader) => ({
      why: TEXT.read(reader),
      diedAtMs: reader.varint(),
      shortRequest: reader.bytes(reader.remaining),
      requestSuffix: reader.bytes(reader.remaining),
      forget: Array.from({ length: reader.varint() }, () => TEXT.read(reader)),
    }),
  },
  refusal: {
    write: (writer, value) => {
      writer.varint(value.code);
      writer.text(value.reason);
      writer.text(value.message);
    },
    read: (reader) => ({
      code: reader.varint(),
      reason: TEXT.read(reader),
      message: TEXT.read(reader),
    }),
  },
  workflow: FLAG,
  wait: {
    write: (writer, value) => {
      WAIT_NAME.write(writer, value);
      writer.varint(value.sinceMs);
      writer.varint(value.untilMs);
      writer.byte(value.isOrphaned ? 1 : 0);
    },
    read: (reader) => ({
      ...WAIT_NAME.read(reader),
      sinceMs: reader.varint(),
      untilMs: reader.varint(),
      isOrphaned: reader.bool(),
    }),
  },
  resumedAtMs: NUMBER,
  revision: TEXT,
  suspension: {
    write: (writer, value) => {
      WAIT_NAME.write(writer, value);
      for (const number of [value.atMs, value.afterMs, value.version]) writer.varint(number);
    },
    read: (reader) => ({
      ...WAIT_NAME.read(reader),
      atMs: reader.varint(),
      afterMs: reader.varint(),
      version: reader.varint(),
    }),
  },
  send: {
    write: (writer, value) => {
      writer.text(value.name);
      writer.varint(value.afterMs);
      writer.bytes(value.request ?? []);
    },
    read: (reader) => ({
      name: TEXT.read(reader),
      afterMs: reader.varint(),
      request: reader.bytes(reader.remaining),
    }),
  },
  // The fields from here on need call format 3.
  seed: TEXT,
  earlier: {
    write: (writer, value) => {
      writer.text(value.name);
      writer.bytes(value.result);
    },
    read: (reader) => ({ name: TEXT.read(reader), result: reader.bytes(reader.remaining) }),
  },
  inbox: {
    write: (writer, value) => {
      for (const number of [value.notices, value.marks, value.askAtMs]) writer.varint(number);
    },
    read: (reader) => ({
      notices: reader.varint(),
      marks: reader.varint(),
      askAtMs: reader.varint(),
    }),
  },
  open: {
    write: (writer, value) => {
      writer.varint(value.notices);
      writer.text(value.revision);
      for (const flag of [value.hasChildren, value.hasAsked]) writer.byte(flag ? 1 : 0);
      writer.varint(value.starts.length);
      for (const start of value.starts) {
        WAIT_NAME.write(writer, start);
        for (const number of [start.atMs, start.afterMs]) writer.varint(number);
        writer.byte(start.isPolled ? 1 : 0);
      }
    },
    read: (reader) => ({
      notices: reader.varint(),
      revision: TEXT.read(reader),
      hasChildren: reader.bool(),
      hasAsked: reader.bool(),
      starts: Array.from({ length: reader.varint() }, () => ({
        ...WAIT_NAME.read(reader),
        atMs: reader.varint(),
        afterMs: reader.varint(),
        isPolled: reader.bool(),
      })),
    }),
  },
};
const NAMES = Object.keys(CODECS) as readonly (keyof Values)[];
const BITS: ReadonlyMap<string, number> = new Map(NAMES.map((name, at) => [name, 1 << at]));
const SEED_BIT = 1 << NAMES.indexOf("seed");

/** The oldest call format that has the fields with these bits. */
export function formatOfDetails(bits: number): number {
  if (bits === 0) return FIRST_CALL_FORMAT;
  return bits < SEED_BIT ? SECOND_CALL_FORMAT : CALL_FORMAT;
}

/** The bits of the fields that are present; 0 if format 1 can express the record or command. */
export function detailBitsOf(of: object): number {
  const details: Readonly<Record<string, unknown>> = of as Details;
  let bits = 0;
  // Looking up each name, of which nearly all are absent, takes several times as long.
  for (const name in details) {
    const bit = BITS.get(name);
    if (bit !== undefined && details[name] !== undefined && details[name] !== false) bits |= bit;
  }
  return bits;
}

/** Writes the fields that a record or command has. */
export function writeDetails(writer: ByteWriter, of: object, bits = detailBitsOf(of)): void {
  if (bits === 0) return;
  const details: Details = of;
  writer.varint(bits);
  NAMES.forEach((name, at) => {
    if ((bits & (1 << at)) !== 0) writeField(writer, name, details[name]);
  });
}

/** Reads the fields that end a record or command. An unknown field fails the reader. */
export function readDetails(reader: ByteReader): Details {
  const details: Details = {};
  if (reader.remaining === 0) return details;
  const bits = reader.varint();
  if (bits === 0 || bits >= 1 << NAMES.length) reader.fail();
  NAMES.forEach((name, at) => {
    if ((bits & (1 << at)) !== 0)
      (details as Record<string, unknown>)[name] = CODECS[name].read(reader);
  });
  return details;
}

function writeField<Name extends keyof Values>(
  writer: ByteWriter,
  name: Name,
  value: Values[Name] | undefined,
): void {
  if (value !== undefined) CODECS[name].write(writer, value);
}

function writeError(writer: ByteWriter, { why, report = "" }: AttemptFailure): void {
  writer.text(why.slice(0, WHY_MAX));
  writer.text(report.length > REPORT_MAX ? "" : report);
}

function readError(reader: ByteReader): Pick<StoredError, "report" | "why"> {
  return { why: TEXT.read(reader), report: TEXT.read(reader) };
}

// Exactly-once execution: the part of a replicated state that remembers executed requests and their
// results. A client registers a session through the log and numbers its requests, and a repeated
// request gets the stored result. A request with its own idempotency key needs no session. Time
// comes only from log entries, so that every replica forgets the same records at the same entry.
// Source: Raft dissertation 6.3; IETF draft "Idempotency-Key".
import { utf8Encode } from "#api/base/index.ts";

import { ByteReader, ByteWriter } from "./bytes.ts";
import { packKey, timeOfPacked, unpackKey, type KeyRecord, type PackedKey } from "./packed-key.ts";

/**
 * The limits of a session table. They must be equal on all replicas of a group, so they change only
 * with the feature level.
 */
export interface SessionSettings {
  /** A session without a request for this long is forgotten. */
  readonly sessionTtlMs: number;
  /** Maximum number of sessions. Registering another evicts the one that was idle longest. */
  readonly sessionsMax: number;
  /** The most requests of one session whose responses the client has not confirmed yet. */
  readonly windowMax: number;
  readonly keyTtlMs: number;
  /** Maximum number of keys. New keys are refused, since eviction could run a request twice. */
  readonly keysMax: number;
  /** Longest session id, key or fingerprint, in bytes of UTF-8. */
  readonly idBytesMax: number;
}

/** The defaults keep keys for a day and idle sessions for an hour. */
export const DEFAULT_SESSION_SETTINGS: SessionSettings = {
  sessionTtlMs: 3_600_000,
  sessionsMax: 10_000,
  windowMax: 1024,
  keyTtlMs: 86_400_000,
  keysMax: 1_000_000,
  idBytesMax: 255,
};

/** Identifies a numbered request of a client session that was opened through the log. */
export interface SessionIdentity {
  readonly kind: "session";
  readonly session: string;
  /** The request's number within its session. It starts at 1 and rises by one. */
  readonly sequence: number;
  /** The client has received the answers of all requests below this sequence number. */
  readonly settledBelow: number;
}

/** Identifies a request, so that a retry is recognised. */
export type RequestIdentity =
  | SessionIdentity
  | {
      readonly kind: "key";
      readonly key: string;
      /**
       * Distinguishes different requests that wrongly share a key; "" if there is no fingerprint.
       */
      readonly fingerprint: string;
      /** The slot of the object that the request changes. The record moves with that slot. */
      readonly slot: number;
    };

/** The outcome of a request. Only `executed` means that it ran now. */
export type RequestOutcome =
  | { readonly kind: "executed"; readonly result: Uint8Array }
  /** The request ran earlier, with this result. */
  | { readonly kind: "repeated"; readonly result: Uint8Array }
  /** The session is unknown or has expired, so it is unknown whether the request ran. */
  | { readonly kind: "expired" }
  /** The request ran earlier, and the client has confirmed its answer. */
  | { readonly kind: "settled" }
  /** The key belongs to another request. */
  | { readonly kind: "mismatch" }
  /** The session has too many unconfirmed responses, or the table holds too many keys. */
  | { readonly kind: "full" };

/** The state of a session, without its stored responses. */
export interface SessionHeader {
  readonly settledBelow: number;
  readonly lastMs: number;
}

/**
 * Receives each change of a table, so that the table can be stored as separate records. A value of
 * undefined deletes the record.
 */
export interface SessionJournal {
  session(id: string, header: SessionHeader | undefined): void;
  result(id: string, sequence: number, result: Uint8Array | undefined): void;
  key(key: string, record: KeyRecord | undefined): void;
}

/** The stored records of a table, in any order. */
export interface SessionRecords {
  readonly timeMs: number;
  readonly sessions: Iterable<readonly [string, SessionHeader]>;
  readonly results: Iterable<readonly [string, number, Uint8Array]>;
  readonly keys: Iterable<readonly [string, KeyRecord]>;
}

interface Session {
  settledBelow: number;
  lastMs: number;
  readonly results: Map<number, Uint8Array>;
}

const UNHEARD: SessionJournal = {
  session: () => undefined,
  result: () => undefined,
  key: () => undefined,
};

const TABLE_VERSION = 1;

/**
 * Deduplicates requests. The table is part of a state machine, so it changes only while entries are
 * applied, in log order.
 */
export class SessionTable {
  private readonly settings: SessionSettings;
  /** Ordered by last use, the longest idle session first. */
  private readonly sessions = new Map<string, Session>();
  /** The stored keys, oldest first. */
  private readonly keys = new Map<string, PackedKey>();
  private nowMs = 0;
  /**
   * When both maps must be sorted again; undefined while new records keep them in order. `take`
   * and `rewind` set it to 0, and `sort` plans the next time.
   */
  private sortAtMs: number | undefined;
  private readonly journal: SessionJournal;

  constructor(settings: SessionSettings, journal: SessionJournal = UNHEARD) {
    this.settings = settings;
    this.journal = journal;
  }

  /** Replaces the table's content by these records, without notifying the journal. */
  restore(records: SessionRecords): void {
    this.nowMs = records.timeMs;
    this.sessions.clear();
    this.keys.clear();
    for (const [id, header] of records.sessions) {
      this.sessions.set(id, { ...header, results: new Map() });
    }
    for (const [id, sequence, result] of records.results) {
      this.sessions.get(id)?.results.set(sequence, result);
    }
    for (const [key, record] of records.keys) this.keys.set(key, packKey(record));
    this.sort();
  }

  /**
   * Merges records into the table, as the target of a slot move does. Sessions must come before
   * their results. The journal is notified of every change.
   */
  take(records: SessionRecords): void {
    this.nowMs = Math.max(this.nowMs, records.timeMs);
    for (const [id, header] of records.sessions) this.takeSession(id, header);
    for (const [id, sequence, result] of records.results) {
      const session = this.sessions.get(id);
      if (session === undefined || sequence < session.settledBelow) continue;
      if (session.results.has(sequence)) continue;
      session.results.set(sequence, result);
      this.journal.result(id, sequence, result);
    }
    for (const [key, record] of records.keys) {
      if (this.keys.has(key)) continue;
      this.keys.set(key, packKey(record));
      this.journal.key(key, record);
    }
    this.sortAtMs = 0;
  }

  private takeSession(id: string, { settledBelow, lastMs }: SessionHeader): void {
    const own = this.sessions.get(id) ?? { settledBelow: 1, lastMs, results: new Map() };
    this.sessions.set(id, own);
    for (const forgotten of settle(own, settledBelow)) {
      this.journal.result(id, forgotten, undefined);
    }
    own.lastMs = Math.max(own.lastMs, lastMs);
    this.journal.session(id, { settledBelow: own.settledBelow, lastMs: own.lastMs });
  }

  get sessionCount(): number {
    return this.sessions.size;
  }

  get keyCount(): number {
    return this.keys.size;
  }

  /** Drops the keys from memory, for an owner that reads their records from now on. */
  unloadKeys(): void {
    this.keys.clear();
  }

  /** The time of the table: the latest that any entry carried since the last `rewind`. */
  get timeMs(): number {
    return this.nowMs;
  }

  /** Sets the time of the table and of its sessions back. The table must hold no keys. */
  rewind(entryMs: number): void {
    this.nowMs = Math.min(this.nowMs, entryMs);
    this.sortAtMs = 0;
    for (const [id, session] of this.sessions) {
      if (session.lastMs <= this.nowMs) continue;
      session.lastMs = this.nowMs;
      this.journal.session(id, { settledBelow: session.settledBelow, lastMs: session.lastMs });
    }
  }

  /** Advances the table's time to that of an entry, and forgets expired sessions and keys. */
  advance(entryMs: number): void {
    this.nowMs = Math.max(this.nowMs, entryMs);
    if (this.sortAtMs !== undefined && this.sortAtMs <= this.nowMs) this.sort();
    for (const [id, session] of this.sessions) {
      if (this.nowMs - session.lastMs < this.settings.sessionTtlMs) break;
      this.forget(id, session);
    }
    for (const [key, packed] of this.keys) {
      if (this.nowMs - timeOfPacked(packed) < this.settings.keyTtlMs) break;
      this.keys.delete(key);
      this.journal.key(key, undefined);
    }
  }

  /**
   * Puts the oldest records first, so that a running and a restarted replica forget the same ones.
   * A record that came with a slot can be ahead of the table's time. New records are then appended
   * out of order, and must be sorted before the first of them expires.
   */
  private sort(): void {
    const latestMs = Math.max(
      reorder(this.sessions, (session) => session.lastMs),
      reorder(this.keys, timeOfPacked),
    );
    const ttlMs = Math.min(this.settings.sessionTtlMs, this.settings.keyTtlMs);
    this.sortAtMs = latestMs > this.nowMs ? this.nowMs + ttlMs : undefined;
  }

  /** Evicts the longest idle session. Ties go to the smallest name, so that all replicas agree. */
  private forgetIdlest(): void {
    let idlest: readonly [string, Session] | undefined;
    for (const each of this.sessions) {
      const [id, session] = each;
      const laterMs = idlest === undefined ? -1 : session.lastMs - idlest[1].lastMs;
      if (laterMs > 0 && this.sortAtMs === undefined) break;
      if (laterMs < 0 || (laterMs === 0 && id < (idlest?.[0] ?? ""))) idlest = each;
    }
    if (idlest !== undefined) this.forget(...idlest);
  }

  private forget(id: string, session: Session): void {
    this.sessions.delete(id);
    for (const sequence of session.results.keys()) this.journal.result(id, sequence, undefined);
    this.journal.session(id, undefined);
  }

  /** Creates a session. An existing session with this id is left unchanged. */
  register(entryMs: number, session: string): void {
    this.advance(entryMs);
    const known = this.sessions.get(session);
    if (known !== undefined) {
      this.touch(session, known);
      return;
    }
    if (this.sessions.size >= this.settings.sessionsMax) this.forgetIdlest();
    this.sessions.set(session, { settledBelow: 1, lastMs: this.nowMs, results: new Map() });
    this.journal.session(session, { settledBelow: 1, lastMs: this.nowMs });
  }

  /** Renews a session. Returns false if the session is unknown. */
  keepAlive(entryMs: number, session: string): boolean {
    this.advance(entryMs);
    const known = this.sessions.get(session);
    if (known !== undefined) this.touch(session, known);
    return known !== undefined;
  }

  /** Closes a session and forgets its results. */
  close(entryMs: number, session: string): void {
    this.advance(entryMs);
    const known = this.sessions.get(session);
    if (known !== undefined) this.forget(session, known);
  }

  /**
   * Runs a request, or returns its stored result. `execute` runs at most once and must not throw.
   */
  apply(entryMs: number, identity: RequestIdentity, execute: () => Uint8Array): RequestOutcome {
    this.advance(entryMs);
    if (identity.kind === "session") return this.applyInSession(identity, execute);
    return this.applyWithKey(identity, execute);
  }

  private applyInSession(
    identity: RequestIdentity & { kind: "session" },
    execute: () => Uint8Array,
  ): RequestOutcome {
    const session = this.sessions.get(identity.session);
    if (session === undefined) return { kind: "expired" };
    this.settle(identity, session);
    this.touch(identity.session, session);
    const { sequence } = identity;
    if (sequence < session.settledBelow) return { kind: "settled" };
    const known = session.results.get(sequence);
    if (known !== undefined) return { kind: "repeated", result: known };
    if (sequence - session.settledBelow >= this.settings.windowMax) return { kind: "full" };
    const result = execute();
    session.results.set(sequence, result);
    this.journal.result(identity.session, sequence, result);
    return { kind: "executed", result };
  }

  private applyWithKey(
    identity: RequestIdentity & { kind: "key" },
    execute: () => Uint8Array,
  ): RequestOutcome {
    const packed = this.keys.get(identity.key);
    if (packed !== undefined) {
      const known = unpackKey(packed);
      const isSame = known.fingerprint === identity.fingerprint;
      return isSame ? { kind: "repeated", result: known.result } : { kind: "mismatch" };
    }
    if (this.keys.size >= this.settings.keysMax) return { kind: "full" };
    const result = execute();
    const { fingerprint, slot } = identity;
    const record = { fingerprint, slot, atMs: this.nowMs, result };
    this.keys.set(identity.key, packKey(record));
    this.journal.key(identity.key, record);
    return { kind: "executed", result };
  }

  private touch(id: string, session: Session): void {
    session.lastMs = this.nowMs;
    this.sessions.delete(id);
    this.sessions.set(id, session);
    this.journal.session(id, { settledBelow: session.settledBelow, lastMs: session.lastMs });
  }

  private settle(identity: RequestIdentity & { kind: "session" }, session: Session): void {
    for (const sequence of settle(session, identity.settledBelow)) {
      this.journal.result(identity.session, sequence, undefined);
    }
  }

  /**
   * Encodes the table; equal tables give equal bytes. It is used for snapshots and digests and,
   * with `slots`, for the target of a slot move, which needs all sessions and the keys of those
   * slots.
   */
  encode(slots?: ReadonlySet<number>): Uint8Array {
    const writer = new ByteWriter();
    writer.byte(TABLE_VERSION);
    writer.varint(this.nowMs);
    writer.varint(this.sessions.size);
    for (const [id, session] of this.sessions) {
      writer.text(id);
      writer.varint(session.lastMs);
      writer.varint(session.settledBelow);
      writer.varint(session.results.size);
      for (const [sequence, result] of session.results) {
        writer.varint(sequence);
        writer.bytes(result);
      }
    }
    const all = Array.from(this.keys, ([key, packed]) => [key, unpackKey(packed)] as const);
    const keys = all.filter(([, record]) => slots?.has(record.slot) ?? true);
    writer.varint(keys.length);
    for (const [key, { fingerprint, slot, atMs, result }] of keys) {
      writer.text(key);
      writer.text(fingerprint);
      writer.varint(slot);
      writer.varint(atMs);
      writer.bytes(result);
    }
    return writer.finish();
  }

  /**
   * Merges an encoded table into this one, which restores it if this one is empty. Returns false,
   * and changes nothing, if the bytes are malformed. Results are copied.
   */
  absorb(bytes: Uint8Array): boolean {
    const other = decodeTable(bytes, this.settings);
    if (other === undefined) return false;
    for (const [id, session] of other.sessions) {
      const own = this.sessions.get(id);
      if (own === undefined) {
        this.sessions.set(id, session);
        continue;
      }
      settle(own, session.settledBelow);
      own.lastMs = Math.max(own.lastMs, session.lastMs);
      for (const [sequence, result] of session.results) {
        if (sequence >= own.settledBelow && !own.results.has(sequence)) {
          own.results.set(sequence, result);
        }
      }
    }
    for (const [key, record] of other.keys) {
      if (!this.keys.has(key)) this.keys.set(key, packKey(record));
    }
    this.nowMs = Math.max(this.nowMs, other.nowMs);
    this.sort();
    return true;
  }
}

/**
 * Forgets the results below `settledBelow`, which the client has confirmed, and returns their
 * sequence numbers. `settledBelow` never decreases.
 */
function settle(session: Session, settledBelow: number): readonly number[] {
  if (settledBelow <= session.settledBelow) return [];
  session.settledBelow = settledBelow;
  const forgotten = [...session.results.keys()].filter((sequence) => sequence < settledBelow);
  for (const sequence of forgotten) session.results.delete(sequence);
  return forgotten;
}

/** Sorts by time and then by name. Returns the latest time, or 0 for an empty map. */
function reorder<T>(map: Map<string, T>, timeMs: (value: T) => number): number {
  // Sorting positions allocates no object per item, of which there may be a million.
  const names = [...map.keys()];
  const values = [...map.values()];
  const times = values.map(timeMs);
  const compare = (a: number, b: number): number =>
    (times[a] ?? 0) - (times[b] ?? 0) || ((names[a] ?? "") < (names[b] ?? "") ? -1 : 1);
  map.clear();
  for (const at of [...names.keys()].sort(compare)) {
    const value = values[at];
    if (value !== undefined) map.set(names[at] ?? "", value);
  }
  return times.reduce((latestMs, atMs) => Math.max(latestMs, atMs), 0);
}

interface Table {
  readonly nowMs: number;
  readonly sessions: Map<string, Session>;
  readonly keys: Map<string, KeyRecord>;
}

function decodeTable(bytes: Uint8Array, settings: SessionSettings): Table | undefined {
  const reader = new ByteReader(bytes);
  if (reader.byte() !== TABLE_VERSION) return undefined;
  const nowMs = reader.varint();
  const sessions = new Map<string, Session>();
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const id = reader.text(settings.idBytesMax);
    sessions.set(id, readSession(reader));
  }
  const keys = new Map<string, KeyRecord>();
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const key = reader.text(settings.idBytesMax);
    const fingerprint = reader.text(settings.idBytesMax);
    const [slot, atMs] = [reader.varint(), reader.varint()];
    keys.set(key, { fingerprint, slot, atMs, result: readCopy(reader) });
  }
  return reader.failed || reader.remaining > 0 ? undefined : { nowMs, sessions, keys };
}

function readSession(reader: ByteReader): Session {
  const lastMs = reader.varint();
  const settledBelow = reader.varint();
  const results = new Map<number, Uint8Array>();
  for (let count = reader.varint(); count > 0 && !reader.failed; count -= 1) {
    const sequence = reader.varint();
    results.set(sequence, readCopy(reader));
  }
  return { settledBelow, lastMs, results };
}

function readCopy(reader: ByteReader): Uint8Array {
  return reader.bytes(reader.remaining).slice();
}

/** Whether the table can store this identity. If not, refuse the request before proposing it. */
export function isIdentity(identity: RequestIdentity, settings: SessionSettings): boolean {
  if (identity.kind === "session") {
    const { session, sequence, settledBelow } = identity;
    return isId(session, settings) && sequence >= 1 && settledBelow >= 1;
  }
  const { key, fingerprint } = identity;
  return isId(key, settings) && (fingerprint === "" || isId(fingerprint, settings));
}

function isId(text: string, settings: SessionSettings): boolean {
  return text !== "" && utf8Encode(text).byteLength <= settings.idBytesMax;
}

// Records the reads of other objects by a call that holds its object. They are stored before the
// next effect, so that a retry computes the same arguments and does not make a second, different
// call. A read that no effect follows leaves no record, so a call can retry until a value has
// changed.
import type { StepRecord } from "#api/workload/oaas/calls/step-records.ts";

import { decodeValue } from "../../state/revive.ts";
import { encodeValue } from "../../state/values.ts";
import type { ObjectRef } from "../../api/object-ref.ts";
import { digestOf } from "../nested/keys.ts";
import type { Journal } from "./journal.ts";
import { RESERVED_PREFIX } from "./options.ts";

/** The reads of one attempt outside its steps. */
export class Reads {
  readonly #journal: Journal;
  readonly #warn: (message: string) => void;
  /** How often each read was made, so that equal reads get different numbers. */
  readonly #counts = new Map<string, number>();
  readonly #unrecorded: {
    readonly name: string;
    readonly label: string;
    readonly record: StepRecord;
  }[] = [];
  /** The chain of writes of recorded reads. Each `record` appends to it. */
  #recording: Promise<unknown> | undefined;

  constructor(journal: Journal, warn: (message: string) => void) {
    this.#journal = journal;
    this.#warn = warn;
  }

  /** Returns the value that an earlier attempt has recorded, or else runs `read`. */
  async valueOf<T>(ref: ObjectRef, query: readonly string[], read: () => Promise<T>): Promise<T> {
    const digest = digestOf([ref.cls, ref.id, ...query]).toString("base64url");
    const count = (this.#counts.get(digest) ?? 0) + 1;
    this.#counts.set(digest, count);
    const name = `${RESERVED_PREFIX}=${digest}.${count}`;
    const known = this.#journal.get(name);
    if (known !== undefined) return decodeValue(known.json, known.note) as T;
    const label = `the read of ${ref} outside a step`;
    const { json, note } = encodeValue(await read(), label, { warn: this.#warn });
    this.#unrecorded.push({ name, label, record: { kind: "read", note, json } });
    return decodeValue(json, note) as T;
  }

  /** Resolves when every value that the method has seen is durable; undefined if there is none. */
  record(): Promise<unknown> | undefined {
    const added = this.#unrecorded
      .splice(0)
      .map(({ name, label, record }) => this.#journal.add(name, label, record));
    if (added.length > 0) this.#recording = Promise.all([this.#recording, ...added]);
    return this.#recording;
  }
}

// What one gateway or data pod remembers of the calls that have lost a process. suspects.ts gathers
// the evidence, and acts on the marks. All times are monotonic.
import { backoffMs } from "#api/base/index.ts";
import type { Crash } from "#api/gen/oaas-stream_pb.ts";

/** The most entries in each of the two tables. The oldest one makes room. */
export const MARKS_MAX = 10_000;
const PAUSE = { baseMs: 60_000, maxMs: 3_600_000 };
/** An entry is kept this long after its loss or pause: two of the longest backoffs of a call. */
const KEPT_MS = 600_000;
const REVISIONS_MAX = 4;

/** Identifies a call by its caller, method and argument, with its object and without. */
export interface CallKeys {
  readonly own: string;
  readonly anyObject: string;
  /** On how many objects the argument must crash before it is refused on all. */
  readonly objectsMin: number;
}

/** The crashes for which a call, or an argument on any object, was named. */
export interface Mark extends Pick<Crash, "cause" | "line" | "count"> {
  /** The `own` key of the latest culprit. */
  readonly culprit: string;
  readonly atMs: number;
  /** The end of the pause in which the call is refused. */
  readonly untilMs: number;
  /** The revisions of the code that have crashed. An unknown one is empty. */
  readonly revisions: readonly string[];
  /** True while the one call that is admitted after the pause runs. `Suspects` sets it. */
  isTried: boolean;
}

/** The losses of a call for which no culprit is known. */
export interface Losses {
  readonly count: number;
  /** How many of them happened while the call was the only suspect of its process. */
  readonly trials: number;
  /** How long the call had run before the latest loss. */
  readonly ranMs: number;
  readonly atMs: number;
}

/** Marks and losses have separate tables, so that many bystanders cannot displace a culprit. */
export class Marks {
  readonly #marks = new Map<string, Mark>();
  readonly #losses = new Map<string, Losses>();

  get isEmpty(): boolean {
    return this.#marks.size + this.#losses.size === 0;
  }

  /** The call's own mark, or else that of its argument if that has crashed on enough objects. */
  markOf({ own, anyObject, objectsMin }: CallKeys): Mark | undefined {
    const wide = this.#marks.get(anyObject);
    return (
      this.#marks.get(own) ?? (wide !== undefined && wide.count >= objectsMin ? wide : undefined)
    );
  }

  lossesOf({ own }: CallKeys): Losses | undefined {
    return this.#losses.get(own);
  }

  /** Records an unexplained loss. Equal calls that ran at the same time count once. */
  addLoss({ own }: CallKeys, isTrial: boolean, ranMs: number, atMs: number): Losses {
    const { count = 0, trials = 0, atMs: lastMs = -Infinity } = this.#losses.get(own) ?? {};
    const isNew = lastMs <= atMs - ranMs;
    const losses = { count: count + Number(isNew), trials: trials + Number(isTrial), ranMs, atMs };
    return put(this.#losses, own, losses);
  }

  /** Records that the call was named, and returns its own mark. */
  addCrash(
    { own, anyObject, objectsMin }: CallKeys,
    { cause, line }: Pick<Crash, "cause" | "line">,
    revision: string,
    { startMs, atMs }: { readonly startMs: number; readonly atMs: number },
  ): Mark {
    const add = (key: string, firstPaused: number): Mark => {
      const earlier = this.#marks.get(key);
      const hasOverlapped = key === own && earlier !== undefined && earlier.atMs > startMs;
      const count = (earlier?.count ?? 0) + Number(!hasOverlapped);
      const untilMs = atMs + backoffMs(PAUSE, Math.max(0, count - firstPaused));
      const revisions = [...new Set([revision, ...(earlier?.revisions ?? [])])];
      revisions.splice(REVISIONS_MAX);
      const mark = { cause, line, count, culprit: own, atMs, untilMs, revisions, isTried: false };
      return put(this.#marks, key, mark);
    };
    if (!this.#marks.has(own)) add(anyObject, objectsMin);
    return add(own, 1);
  }

  /** The call has run without harm, which also shows that its argument alone does none. */
  acquit({ own, anyObject }: CallKeys): void {
    this.#losses.delete(own);
    this.#marks.delete(own);
    this.#marks.delete(anyObject);
  }

  /** Deletes the entries that have expired. */
  sweep(nowMs: number): void {
    for (const [key, { untilMs, isTried }] of this.#marks) {
      if (!isTried && nowMs > untilMs + KEPT_MS) this.#marks.delete(key);
    }
    for (const [key, { atMs, ranMs }] of this.#losses) {
      if (nowMs > atMs + ranMs + KEPT_MS) this.#losses.delete(key);
    }
  }
}

function put<Entry>(table: Map<string, Entry>, key: string, entry: Entry): Entry {
  table.delete(key);
  table.set(key, entry);
  const [oldest = key] = table.keys();
  if (table.size > MARKS_MAX) table.delete(oldest);
  return entry;
}

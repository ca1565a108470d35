// Compares the source text of a durable method with that of the version which has recorded a task.
//
// Records show only the past. They cannot tell a removed step from one that comes back later under
// another name or as a call, nor a changed call from an added one. So the first step, call or send
// of each revision also records an outline of the method: for each call in its text, a hash of the
// function's name, and one of the string that the arguments begin with. Text outside the method is
// not seen.
import type { MethodCall } from "../method-call.ts";
import { digestOf } from "../nested/keys.ts";
import type { Past, PastTask } from "../steps/history.ts";
import type { Journal } from "../steps/journal.ts";
import { methodOf, type Task } from "../steps/task.ts";

/** Matches a call. The last group is set if its string is only the beginning of a name. */
const SITE = /\b(\w+)\s*\(\s*(?:(["'`])(.*?)(?:(\$\{|\2\s*\+)|\2))?/g;
/** Matches a choice between two paths. Each counts as a call of `if`. */
const BRANCH = /\b(?:else|case|catch)\b|\?(?!\.)|&&|\|\|/g;
const WAIT = /^(?:sleep|until)/;
const HASH_LENGTH = 4;
const CODE = /.{8}/g;
const MORE = "...";

/** A call in the text of a method. `code` is the hash of `callee`, and then that of `name`. */
interface Site {
  readonly callee: string;
  readonly name: string;
  readonly code: string;
}

/** How the text has changed since a step was recorded. */
interface Edit {
  /** The codes of the vanished calls that named the step. */
  readonly lost: readonly string[];
  readonly gained: readonly Site[];
  readonly hasLostBranch: boolean;
}

const sitesByMethod = new WeakMap<object, readonly Site[]>();

/** The outlines of one durable call. */
export class Outline {
  readonly #sites: readonly Site[];
  readonly #codes: readonly string[];
  readonly #journal: Journal;
  /** Set by `take`. */
  #isTaken = false;

  constructor({ target, name }: MethodCall, journal: Journal) {
    this.#sites = sitesOf(Reflect.get(target.prototype, name));
    this.#codes = this.#sites.map(({ code }) => code);
    this.#journal = journal;
  }

  /** The outline that the next record must carry, if any. */
  take(): string | undefined {
    const isDue = !this.#isTaken && this.#recordedBy(this.#journal.revision) === undefined;
    this.#isTaken = true;
    return isDue ? this.#codes.join("") : undefined;
  }

  /** Whether the text has gained or lost a call of this task's method since `past` was recorded. */
  hasOtherCount(past: PastTask, task: Task): boolean {
    return countOf(task, this.#codesAt(past)) !== countOf(task, this.#codes);
  }

  /** The name of a step that the method has gained while it lost this one, and has yet to run. */
  successorOf(past: PastTask, history: Past): string | undefined {
    const { lost, gained } = this.#editSince(past);
    return gained
      .filter(({ name }) => name !== "" && history.get(name) === undefined)
      .find(({ callee }) => lost.some((code) => code.startsWith(hashOf(callee))))?.name;
  }

  /**
   * Whether the method has lost this step and gained nothing, so that no `next` replaces it. If it
   * has also lost a branch, `next` may be the alternative to that step.
   */
  isOnlyRemoved(past: PastTask, next: readonly Task[]): boolean {
    const { lost, gained, hasLostBranch } = this.#editSince(past);
    if (hasLostBranch && next.length > 0) return false;
    const isInText = (task: Task): boolean => {
      const names = namesOf(methodOf(task) ?? task.slot);
      return this.#sites.some((site) => names.includes(site.callee) || names.includes(site.name));
    };
    const isLost = past.state === "finished" && lost.length > 0;
    return isLost && gained.length === 0 && next.every(isInText);
  }

  /**
   * Whether the method has lost this step, and has a call or send of this task's method at a later
   * place than before. The function of the step may have called one of the same name.
   */
  mayReplace(past: PastTask, task: Task): boolean {
    return this.#editSince(past).lost.length > 0 && this.#hasGained(past, task);
  }

  /** Whether this task may be a recorded call that has moved out of the function of its step. */
  mayHaveLeftStep(past: PastTask, task: Task): boolean {
    const isOnly = countOf(task, this.#codes) === 1;
    return !this.hasOtherCount(past, task) && (isOnly || this.#hasGained(past, task));
  }

  /** Whether the text has more calls of this task's method than it had, in all or behind a wait. */
  #hasGained(past: PastTask, task: Task): boolean {
    const [old, codes] = [this.#codesAt(past), this.#codes];
    const waits = this.#sites.filter(({ callee }) => WAIT.test(callee)).map(({ code }) => code);
    return ["", ...waits].some((at) => countOf(task, codes, at) > countOf(task, old, at));
  }

  /** The outline of the code that has recorded a task, or else that of the running code. */
  #codesAt({ record }: PastTask): readonly string[] {
    return this.#recordedBy(record.revision)?.match(CODE) ?? this.#codes;
  }

  #editSince(past: PastTask): Edit {
    const left = [...(past.record.role === "step" ? this.#codesAt(past) : this.#codes)];
    const gained: Site[] = [];
    for (const site of this.#sites) {
      const at = left.indexOf(site.code);
      if (at < 0) gained.push(site);
      else left.splice(at, 1);
    }
    const hashes = namesOf(past.slot).map(hashOf);
    const lost = left.filter((code) => hashes.includes(code.slice(HASH_LENGTH)));
    return { lost, gained, hasLostBranch: left.some((code) => code.startsWith(hashOf("if"))) };
  }

  #recordedBy(revision: string | undefined): string | undefined {
    const records = Array.from(this.#journal.entries(), ([, record]) => record);
    return records.find((one) => one.outline !== undefined && one.revision === revision)?.outline;
  }
}

function sitesOf(method: () => unknown): readonly Site[] {
  const known = sitesByMethod.get(method);
  if (known !== undefined) return known;
  const source = String(method);
  const branches = " if()".repeat(source.match(BRANCH)?.length ?? 0);
  const sites = Array.from((source + branches).matchAll(SITE), ([, callee = "", , text, more]) => {
    const name = `${text ?? ""}${more === undefined ? "" : MORE}`;
    return { callee, name, code: hashOf(callee) + hashOf(name) };
  });
  sitesByMethod.set(method, sites);
  return sites;
}

/** How many sites name the method of this task, after the first one with the code `first`. */
function countOf(task: Task, codes: readonly string[], first = ""): number {
  const hash = hashOf(methodOf(task) ?? "");
  return codes.slice(codes.indexOf(first) + 1).filter((one) => one.includes(hash)).length;
}

/** The ways in which a site can give this name. */
function namesOf(name: string): readonly string[] {
  return [name, ...Array.from(name, (_, length) => name.slice(0, length) + MORE)];
}

function hashOf(text: string): string {
  return digestOf([text]).toString("base64url").slice(0, HASH_LENGTH);
}

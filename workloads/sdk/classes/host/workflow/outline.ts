// Compares the source text of a workflow with that of the version which has recorded a step.
//
// Records show only the past. They cannot tell a removed step from one that comes back later under
// another name, or from one that a call has replaced. So the first step of each revision also
// records an outline of the method: for each call in its text, a hash of the function's name, and
// one of the string that the arguments begin with. Text outside the method is not seen.
import type { MethodCall } from "../method-call.ts";
import { digestOf } from "../nested/keys.ts";
import type { Past, PastTask } from "../steps/history.ts";
import type { Journal } from "../steps/journal.ts";
import { methodOf, type Task } from "../steps/task.ts";

/** Matches a call. The last group is set if its string is only the beginning of a name. */
const SITE = /\b(\w+)\s*\(\s*(?:(["'`])(.*?)(?:(\$\{|\2\s*\+)|\2))?/g;
/** Matches a choice between two paths. Each counts as a call of `if`. */
const BRANCH = /\b(?:else|case|catch)\b|\?(?!\.)|&&|\|\|/g;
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
  /** The codes of all calls at that time, and of the vanished ones that named the step. */
  readonly old: readonly string[];
  readonly lost: readonly string[];
  readonly gained: readonly Site[];
  readonly hasLostBranch: boolean;
}

const sitesByMethod = new WeakMap<object, readonly Site[]>();

/** The outlines of one workflow. */
export class Outline {
  readonly #sites: readonly Site[];
  readonly #journal: Journal;
  /** Set by `take`. */
  #isTaken = false;

  constructor({ target, name, options }: MethodCall, journal: Journal) {
    this.#sites = options.workflow === true ? sitesOf(Reflect.get(target.prototype, name)) : [];
    this.#journal = journal;
  }

  /** The outline that the result of this task must carry, if any. */
  take({ role, around }: Task): string | undefined {
    if (this.#isTaken || role !== "step" || around !== undefined) return undefined;
    this.#isTaken = true;
    const hasNames = this.#sites.some(({ name }) => name !== "");
    if (!hasNames || this.#recordedBy(this.#journal.revision) !== undefined) return undefined;
    return this.#sites.map(({ code }) => code).join("");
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
    const { old, lost } = this.#editSince(past);
    const codes = this.#sites.map(({ code }) => code);
    const hash = hashOf(methodOf(task) ?? "");
    const countAfter = (all: readonly string[], first: string): number =>
      all.slice(all.indexOf(first) + 1).filter((one) => one.includes(hash)).length;
    const hasGained = (first: string): boolean => countAfter(codes, first) > countAfter(old, first);
    return lost.length > 0 && ["", ...codes].some(hasGained);
  }

  #editSince({ slot, record }: PastTask): Edit {
    const outline = record.role === "step" ? this.#recordedBy(record.revision) : undefined;
    const old = outline?.match(CODE) ?? [];
    const left = [...old];
    const gained: Site[] = [];
    for (const site of this.#sites) {
      const at = left.indexOf(site.code);
      if (at < 0) gained.push(site);
      else left.splice(at, 1);
    }
    const hashes = namesOf(slot).map(hashOf);
    const lost = left.filter((code) => hashes.includes(code.slice(HASH_LENGTH)));
    return { old, lost, gained, hasLostBranch: left.some((code) => code.startsWith(hashOf("if"))) };
  }

  #recordedBy(revision: string | undefined): string | undefined {
    for (const [, record] of this.#journal.entries()) {
      if (record.outline !== undefined && record.revision === revision) return record.outline;
    }
    return undefined;
  }
}

function sitesOf(method: () => unknown): readonly Site[] {
  const known = sitesByMethod.get(method);
  if (known !== undefined) return known;
  const source = String(method);
  const branches = " if()".repeat(source.match(BRANCH)?.length ?? 0);
  const sites = [...(source + branches).matchAll(SITE)].map(
    ([, callee = "", , text = "", more]) => {
      const name = more === undefined ? text : text + MORE;
      return { callee, name, code: hashOf(callee) + hashOf(name) };
    },
  );
  sitesByMethod.set(method, sites);
  return sites;
}

/** The ways in which a site can give this name. */
function namesOf(name: string): readonly string[] {
  return [name, ...Array.from(name, (_, length) => name.slice(0, length) + MORE)];
}

function hashOf(text: string): string {
  return digestOf([text]).toString("base64url").slice(0, HASH_LENGTH);
}

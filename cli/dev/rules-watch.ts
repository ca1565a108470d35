// Keeps the rules that `oaas dev` enforces in step with the project's rules file.
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { Problem } from "../problem.ts";
import { entryProblems, entryWarnings, type KnownClass } from "../rules/entries.ts";
import { readRules, RULES_FILE } from "../rules/file.ts";
import type { ServedClass } from "./collection.ts";
import type { DevRules } from "./route.ts";

/** The rules as last read, and the message about them for the author. */
export interface ReadRules {
  readonly rules: DevRules;
  readonly message: string;
}

/** Reads the file. A fault in it closes all classes. */
export async function loadRules(folder: string): Promise<ReadRules> {
  try {
    const rules = await readRules(folder);
    if (rules !== undefined) return { rules, message: `${RULES_FILE}: the rules are in force` };
    return { rules: "open", message: `there is no ${RULES_FILE}: the classes are open` };
  } catch (cause: unknown) {
    if (!(cause instanceof Problem)) throw cause;
    return refused(cause.message);
  }
}

function refused(problem: string): ReadRules {
  const message = `${problem}\n  all calls are refused until the file is corrected`;
  return { rules: "invalid", message };
}

/** Applies each change of the file once, and checks its entries against the classes. */
export class RulesWatch {
  readonly #folder: string;
  readonly #enforce: (rules: DevRules) => Promise<void>;
  readonly #tell: (line: string) => void;
  readonly #updates = new SerialQueue();
  readonly #classes = new Map<string, KnownClass>();
  #isComplete = false;
  #last: ReadRules | undefined;

  constructor(
    folder: string,
    enforce: (rules: DevRules) => Promise<void>,
    tell: (line: string) => void,
  ) {
    this.#folder = folder;
    this.#enforce = enforce;
    this.#tell = tell;
  }

  /**
   * Reads the file again. `isComplete`: every class file has loaded. Until then, an entry for an
   * unknown class may belong to a file that does not compile yet.
   */
  update(isComplete: boolean): Promise<void> {
    this.#isComplete = isComplete;
    return this.#check();
  }

  /** Call this before a version is served, so that no method runs under the wrong rule. */
  noteClass({ name: id, url, methods }: ServedClass): Promise<void> {
    const name = id.slice(id.lastIndexOf(".") + 1);
    if (url === "") this.#classes.delete(name);
    else this.#classes.set(name, { name, methods });
    return this.#check();
  }

  /** The rules in force; undefined until the first update. */
  get current(): ReadRules | undefined {
    return this.#last;
  }

  /** Warnings about classes without an entry. */
  warnings(): readonly string[] {
    const rules = this.#last?.rules;
    return typeof rules === "object" ? entryWarnings(rules, [...this.#classes.values()]) : [];
  }

  /** Checks run in order, so that an older reading never replaces a newer one. */
  #check(): Promise<void> {
    return this.#updates.run(async () => {
      const loaded = await loadRules(this.#folder);
      const problems =
        typeof loaded.rules === "object"
          ? entryProblems(loaded.rules, [...this.#classes.values()], this.#isComplete)
          : [];
      const read = problems.length === 0 ? loaded : refused(problems.join("\n"));
      if (JSON.stringify(read) === JSON.stringify(this.#last)) return;
      await this.#enforce(read.rules);
      this.#last = read;
      this.#tell(read.message);
    });
  }
}

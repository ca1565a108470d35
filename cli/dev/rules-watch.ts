// Keeps the rules that `oaas dev` enforces in step with the project's rules file.
import { SerialQueue } from "#workloads/platform/serial/index.ts";

import { Problem } from "../problem.ts";
import { entryNotes, readRules, RULES_FILE } from "../rules/file.ts";
import type { ServedClass } from "./collection.ts";
import type { DevRules } from "./route.ts";

/** The rules as last read, and what to tell the author about them. */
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
    const message = `${cause.message}\n  all calls are refused until the file is corrected`;
    return { rules: "invalid", message };
  }
}

/** Applies each change of the file once. */
export class RulesWatch {
  readonly #folder: string;
  readonly #enforce: (rules: DevRules) => Promise<void>;
  readonly #tell: (line: string) => void;
  readonly #updates = new SerialQueue();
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

  /** Updates run in order, so that an older reading never replaces a newer one. */
  update(): Promise<void> {
    return this.#updates.run(async () => {
      const read = await loadRules(this.#folder);
      if (JSON.stringify(read) === JSON.stringify(this.#last)) return;
      await this.#enforce(read.rules);
      this.#last = read;
      this.#tell(read.message);
    });
  }

  /** Warnings about the entries of these classes. */
  warnings(classes: readonly Pick<ServedClass, "name" | "methods">[]): readonly string[] {
    const rules = this.#last?.rules;
    if (typeof rules !== "object") return [];
    return classes.flatMap(({ name, methods }) =>
      entryNotes(rules, name.slice(name.lastIndexOf(".") + 1), methods),
    );
  }
}

// Writes random scripts. Each seed uses a subset of the statements, as in program/generate.ts.
import { assert, type Rng } from "#api/base/index.ts";

import type { CallTask, ChildTask, Script, Statement, StepTask, WaitTask } from "./script.ts";
import { LONG_MS } from "./script.ts";

/** The kinds of statements that an author can be asked for. */
export type Kind = Exclude<Statement["kind"], "changed" | "saga" | "refuse">;

const NESTING: readonly Kind[] = ["race", "all", "any", "child"];
const DEPTH_MAX = 2;

/** The author of one seed's code. Every statement gets an id of its own. */
export class Author {
  readonly #rng: Rng;
  readonly #kinds: readonly Kind[];
  #lastId = 0;

  constructor(rng: Rng, kinds: readonly Kind[]) {
    this.#rng = rng;
    this.#kinds = kinds.filter(() => this.chance(0.55));
  }

  pick<const T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#rng.next() * choices.length)];
    assert(choice !== undefined, "there is a choice");
    return choice;
  }

  chance(share: number): boolean {
    return this.#rng.next() < share;
  }

  nextId(): number {
    return ++this.#lastId;
  }

  /** Random statements, as many as one of `lengths`. */
  some(lengths: readonly number[], depth = 0): Script {
    const kinds = this.#kinds.filter((kind) => depth < DEPTH_MAX || !NESTING.includes(kind));
    return Array.from({ length: this.pick(lengths) }, () =>
      this.statement(kinds.length === 0 ? "step" : this.pick(kinds), depth),
    );
  }

  statement(kind: Kind, depth = 0): Statement {
    switch (kind) {
      case "step":
        return this.step();
      case "sleep":
      case "until":
        return this.wait(kind, [0, 40, 400, LONG_MS, LONG_MS, 2 * LONG_MS]);
      case "child":
        return this.child([...this.some([0, 0, 1], depth + 1), this.longWait()]);
      case "race":
      case "all":
      case "any": {
        const length = this.pick([2, 2, 3]);
        const id = this.nextId();
        return { kind, id, branches: Array.from({ length }, () => this.#branch(depth + 1)) };
      }
      case "ordinary":
      case "durable":
      case "send":
      case "read":
        return this.call(kind);
    }
  }

  step(): StepTask {
    const id = this.nextId();
    const ms = this.chance(0.08) ? 2_500 : 20;
    return { kind: "step", id, name: String(id), ms, failures: this.chance(0.08) ? 1 : 0 };
  }

  wait(kind: WaitTask["kind"], times: readonly number[]): WaitTask {
    const id = this.nextId();
    const signal = kind === "sleep" ? "never" : this.pick(["early", "rest", "rest", "never"]);
    return { kind, id, name: String(id), ms: this.pick(times), signal };
  }

  longWait(): WaitTask {
    return this.wait(this.pick(["sleep", "until", "until"]), [LONG_MS, 2 * LONG_MS]);
  }

  call(kind: CallTask["kind"] = this.pick(["ordinary", "ordinary", "durable"])): CallTask {
    const id = this.nextId();
    return { kind, id, item: id, object: this.pick([0, 1, 2]) };
  }

  child(body: Script): ChildTask {
    return { ...this.call(), kind: "child", body };
  }

  #branch(depth: number): Script {
    const body = this.some([1, 1, 2], depth);
    if (!this.chance(0.15)) return body;
    return [...body, { kind: "refuse", id: this.nextId(), branches: [] }];
  }
}

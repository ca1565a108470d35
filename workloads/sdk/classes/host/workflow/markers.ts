// The answers of `changed`. A true one is recorded like a step, so that code without the marker
// cannot take the old path once the new one may have begun. An answer about the past is only noted:
// the tasks of that path are recorded already, so no code needs to ask for it.
import { assertStep } from "../steps/options.ts";
import type { Steps } from "../steps/steps.ts";
import { hiddenNameOf } from "../steps/task.ts";

/** The markers of one attempt. */
export class Markers {
  readonly #steps: Steps;
  readonly #answers = new Map<string, Promise<boolean>>();

  constructor(steps: Steps) {
    this.#steps = steps;
  }

  /** Rejects with Halt where the run is abandoned. */
  answer(name: string): Promise<boolean> {
    assertStep(name, {});
    const answer = this.#answers.get(name) ?? this.#decide(name);
    this.#answers.set(name, answer);
    return answer;
  }

  async #decide(name: string): Promise<boolean> {
    const { journal, replay } = this.#steps;
    const slot = hiddenNameOf("?", name);
    const label = `changed(${JSON.stringify(name)})`;
    const record = journal.get(slot);
    if (record?.kind === "read") return record.json === "true";
    const hasStep = record === undefined && replay.history.get(name) !== undefined;
    const effect = (): Promise<boolean> => Promise.resolve(true);
    const task = { slot, label, title: label, role: "changed", effect } as const;
    if (!hasStep && (await this.#steps.perform(task)) === true) return true;
    journal.stage(slot, label, { kind: "read", note: "", json: String(hasStep) });
    return hasStep;
  }
}

// The model of an object whose tombstone can be purged at any moment. Its next life may then start
// at any higher version, so the model takes that version from the answer of the first operation
// that shows it.
import type { Model, Operation } from "../../../support/linearizability.ts";
import type { ObjectInput, ObjectOutput, ObjectState } from "./objects.ts";
import { OBJECT_MODEL, readOutput } from "./objects.ts";

/** An input with the answer that its client got, if any. */
export interface AnsweredInput {
  readonly asked: ObjectInput;
  readonly answer: ObjectOutput | undefined;
}

/** Unless `isExact`, the version is a lower bound. It is never exact while the object is absent. */
interface PurgedState extends ObjectState {
  readonly isExact: boolean;
}

const PURGED = readOutput(0, undefined);

/** Like `OBJECT_MODEL`, but versions may jump when an object is recreated. They never repeat. */
export const PURGED_MODEL: Model<PurgedState, AnsweredInput, ObjectOutput> = {
  initial: { version: 0, value: undefined, isExact: false },
  step({ version, value, isExact }, input) {
    const shown = isExact ? version : versionBefore(input);
    const before = { version: Math.max(version, shown ?? 0), value };
    const { state, output } = OBJECT_MODEL.step(before, input.asked);
    return {
      state: { ...state, isExact: state.value !== undefined && shown !== undefined },
      output: value === undefined && input.answer === PURGED ? PURGED : output,
    };
  },
  keyOf: (state) => `${OBJECT_MODEL.keyOf(state)} ${state.isExact}`,
  isEqual: (one, two) => one === two,
};

/** The history in the form that {@link PURGED_MODEL} reads. */
export function withAnswers(
  history: readonly Operation<ObjectInput, ObjectOutput>[],
): readonly Operation<AnsweredInput, ObjectOutput>[] {
  return history.map((one) => ({ ...one, input: { asked: one.input, answer: one.told?.output } }));
}

/** The version that the operation has found. An unanswered check matters only if it has held. */
function versionBefore({ asked, answer }: AnsweredInput): number | undefined {
  if (answer === undefined) {
    return asked.kind === "cas" && asked.expected > 0 ? asked.expected : undefined;
  }
  const version = Number(/\d+/.exec(answer)?.[0]);
  return answer.startsWith("v") ? version - 1 : version;
}

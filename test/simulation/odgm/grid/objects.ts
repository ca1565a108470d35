import type { Model } from "../../../support/linearizability.ts";

/** An operation of a client on an object. */
export type ObjectInput =
  | { readonly kind: "read" }
  | { readonly kind: "write"; readonly value: string }
  | { readonly kind: "cas"; readonly expected: number; readonly value: string }
  | { readonly kind: "delete" };

/** The object; a deleted one keeps its version. */
export interface ObjectState {
  readonly version: number;
  /** The object's value, or undefined if the object does not exist. */
  readonly value: string | undefined;
}

/**
 * The result of an operation. A write returns the new version, and a failed check the actual
 * version.
 */
export type ObjectOutput = string;

/** Formats the result of a read. */
export function readOutput(version: number, value: string | undefined): ObjectOutput {
  return `${version} ${value ?? "-"}`;
}

/** Formats the result of a write. */
export function writtenOutput(version: number): ObjectOutput {
  return `v${version}`;
}

/** Formats the result of a failed version check. */
export function mismatchOutput(actual: number): ObjectOutput {
  return `is ${actual}`;
}

/**
 * The sequential model of one object: a value, and a version that counts its changes, including
 * deletions. Every answer has the version, so the next answer reveals a lost or duplicated write.
 */
export const OBJECT_MODEL: Model<ObjectState, ObjectInput, ObjectOutput> = {
  initial: { version: 0, value: undefined },
  step(state, input) {
    const { version, value } = state;
    switch (input.kind) {
      case "read":
        return { state, output: readOutput(version, value) };
      case "write":
        return written(version + 1, input.value);
      case "cas": {
        const actual = value === undefined ? 0 : version;
        if (actual !== input.expected) return { state, output: mismatchOutput(actual) };
        return written(version + 1, input.value);
      }
      case "delete":
        if (value === undefined) return { state, output: writtenOutput(0) };
        return written(version + 1, undefined);
    }
  },
  keyOf: ({ version, value }) => `${version} ${value ?? "-"}`,
  isEqual: (one, two) => one === two,
};

function written(version: number, value: string | undefined) {
  return { state: { version, value }, output: writtenOutput(version) };
}

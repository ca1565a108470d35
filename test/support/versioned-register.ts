// Models an object with one value and a version, as the REST API shows it. A write always
// increments the version, and a conditional write does so only if the version is the expected one.
// Every write shows in the version, so a history with a duplicated write is not linearizable.
import type { Model } from "./linearizability.ts";

/** An operation on the versioned object. */
export type VersionedInput =
  | { readonly kind: "read" }
  | { readonly kind: "put"; readonly value: string }
  | { readonly kind: "cas"; readonly version: number; readonly value: string };

/**
 * The result of an operation: `version:value` for a read, "" for a put, and for a conditional write
 * whether it was applied.
 */
export type VersionedOutput = string | boolean;

/** The state of the object. Its version is 0 before it exists. */
export interface Versioned {
  readonly version: number;
  readonly value: string;
}

/** The result of a read that found this. */
export function readOutput({ version, value }: Versioned): string {
  return `${version}:${value}`;
}

/** An object that does not exist at first. */
export const versionedModel: Model<Versioned, VersionedInput, VersionedOutput> = {
  initial: { version: 0, value: "" },
  step(state, input) {
    switch (input.kind) {
      case "read":
        return { state, output: readOutput(state) };
      case "put":
        return { state: { version: state.version + 1, value: input.value }, output: "" };
      case "cas": {
        if (state.version !== input.version) return { state, output: false };
        return { state: { version: state.version + 1, value: input.value }, output: true };
      }
    }
  },
  keyOf: readOutput,
  isEqual: (one, two) => one === two,
};

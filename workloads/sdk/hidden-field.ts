// Attaches a value to an object of the user's, without a property that the user could see.
//
// A WeakMap would do, but V8's collector of young objects keeps all values of an old WeakMap alive.
// With an entry per call, every call would survive until the next full collection. A private field
// dies with its object.

/** A value that each object may have. */
export interface HiddenField<Value> {
  get(object: object): Value | undefined;
  /** An object must get its first value while it is still extensible. */
  set(object: object, value: Value): void;
}

// A constructor that returns an object makes that the `this` of its subclass.
const Adopting = function (object: object): object {
  return object;
} as unknown as new (object: object) => object;

/** Declares a new hidden field. */
export function hiddenField<Value>(): HiddenField<Value> {
  return class Holder extends Adopting {
    #value: Value | undefined;

    static get(object: object): Value | undefined {
      return #value in object ? object.#value : undefined;
    }

    static set(object: object, value: Value): void {
      (#value in object ? object : new Holder(object)).#value = value;
    }
  };
}

// Branded primitives: two kinds of id that are both strings cannot be mixed up.

declare const brand: unique symbol;

/** A `T` that only the type's own constructor function may create. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name };

/** @crd {group: "rows.example.com", version: "v1", plural: "kepts", singular: "kept", scope: "Namespaced"} */
export interface Kept {
  readonly spec: Spec;
}

export interface Spec {
  /** @nullable @minLength 2 */
  readonly word?: Word;
  /** @nullable */
  readonly base?: Base;
  readonly derived?: Derived;
  readonly variant?: Base & ({ readonly type: "One" } | { readonly type: "Two" });
  readonly joined?: Base & { readonly b?: boolean };
}

/** @maxLength 5 @default "abc" */
export type Word = string;

/** @maxProperties 2 @immutable [{field: "a"}] */
export interface Base {
  readonly a: boolean;
}

/** @immutable [{field: "b"}] */
export interface Derived extends Base {
  readonly b: boolean;
}

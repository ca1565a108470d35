/** @crd {group: "rows.example.com", version: "v1", plural: "pairs", singular: "pair", scope: "Cluster"} */
export interface Pair {
  readonly spec: Spec;
}

export interface Spec {
  readonly open?: Left & Right;
  /** @maxProperties 2 */
  readonly decided?: Left & Right;
  readonly either?: (Left & { readonly type: "One" }) | { readonly type: "Two" };
}

/** @maxProperties 1 */
export interface Left {
  readonly a?: boolean;
}

/** @maxProperties 2 */
export interface Right {
  readonly b?: boolean;
}

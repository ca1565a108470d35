/**
 * A kind.
 *
 * @crd {group: "rows.example.com", version: "v1", plural: "wrongs", singular: "wrong", scope: "Namespaced"}
 */
export interface Wrong {
  readonly spec: WrongSpec;
}

/** @check [{each: ["nmae", "name[]"], rule: "it != ''", message: "set it"}] */
export interface WrongSpec {
  /** @maxLength 9 */
  readonly name?: string;
}

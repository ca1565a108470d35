/**
 * A kind.
 *
 * @crd {group: "rows.example.com", version: "v1", plural: "checkss", singular: "checks", scope: "Namespaced"}
 */
export interface Checks {
  readonly spec: ChecksSpec;
}

/**
 * What it is.
 *
 * @check [
 *   {rule: "has(self.pool)", message: "pool: set it", when: "has(self.strict) && self.strict"},
 *   {
 *     each: ["pool.workers[w].namespace", "pool.labels.team"],
 *     rule: "it != 'it' && it != 'self'",
 *     message: "can't be a variable's name",
 *     unless: "has(self.paused) && self.paused",
 *   },
 * ]
 */
export interface ChecksSpec {
  readonly strict?: boolean;
  readonly paused?: boolean;
  readonly pool?: Pool;
}

/** Workers. */
export interface Pool {
  /** @maxItems 8 @x-kubernetes-list-type map @x-kubernetes-list-map-keys ["name"] */
  readonly workers?: readonly Worker[];
  /** @maxProperties 8 */
  readonly labels?: { readonly [key: string]: string };
}

/** One worker. */
export interface Worker {
  /** @maxLength 9 */
  readonly name: string;
  /** @maxLength 9 */
  readonly namespace?: string;
}

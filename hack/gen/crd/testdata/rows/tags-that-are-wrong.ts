/**
 * @crd {group: "rows.example.com", version: "v1", plural: "wrongs", scope: "Namespaced", shortnames: ["w"], served: "false"}
 * @printcolumns [{name:"Last"}, {name: "A", jsonPath: ".spec.a", field: "reason", priorty: 1}]
 * @scale {specReplicasPath: ".spec.a", specReplicasPath: ".spec.b"}
 * @selectable [".spec.a"
 * @maxProperties 3
 */
export interface Wrong {
  /** @immutable [{field: "a", mend: "make another"}] */
  readonly spec: Spec;
}

/**
 * @selectable [".spec.a"]
 * @immutable [{field: "a", defualt: "", or: ["b"], mend: "make another"}]
 * @x-kubernetes-validations [{rule: "has(self.a)", message: "needs a"}]
 * @x-kubernetes-validations [{rule: "has(self.b)", message: "needs b", fieldpath: ".b"}]
 */
export interface Spec {
  /** @maxLength 5 characters */
  readonly a?: string;
  /** @nullable false */
  readonly b?: boolean;
}

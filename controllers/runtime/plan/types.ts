// The result of a dry-run of controllers: changes, refusals and waits.

/** A field that would change. Values are JSON, and are omitted for Secrets. */
export interface PlannedField {
  /** The field's path, such as `spec.template.spec.containers[name=app].image`. */
  readonly path: string;
  /** The current value; absent if the field is not set. */
  readonly from?: string;
  /** The new value; absent if the field would be removed. */
  readonly to?: string;
}

/** Names an object. `namespace` is empty for cluster-scoped kinds. */
export interface PlannedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  /** The name of a remote cluster; absent for the local one. */
  readonly cluster?: string;
}

/** The predicted change of one object. */
export interface PlannedChange extends PlannedObject {
  /** `Keep`: no longer wanted, but it may not be deleted. */
  readonly action: "Create" | "Configure" | "Delete" | "Keep" | "Unchanged";
  /** Name of the controller; empty for objects that the user has given. */
  readonly by: string;
  /** The object that renders it; not given for objects that the user has given. */
  readonly parent?: PlannedObject;
  /** The fields that a `Configure` would change, sorted by path. */
  readonly fields: readonly PlannedField[];
  /** True if the controllers would make this change even without the given objects. */
  readonly due?: true;
}

/** An object that a controller would not serve: it and its children stay as they are. */
export interface PlannedRefusal extends PlannedObject {
  readonly by: string;
  readonly reason: string;
  readonly message: string;
  /** Path of the field at fault in this object. */
  readonly path?: string;
  /** True if the object would be refused even without the given objects. */
  readonly due?: true;
}

/** A condition that an object waits for, beyond which the dry-run cannot predict. */
export interface PlannedWait extends PlannedObject {
  readonly by: string;
  readonly reason: string;
  readonly message: string;
  readonly due?: true;
}

/** Calls outside Kubernetes that a controller would make for an object. */
export interface PlannedCalls extends PlannedObject {
  readonly by: string;
  readonly calls: readonly unknown[];
  readonly due?: true;
}

/** The result of a dry-run. Changes are in the order in which the controllers reach them. */
export interface PlanResult {
  readonly changes: readonly PlannedChange[];
  readonly refusals: readonly PlannedRefusal[];
  readonly waits: readonly PlannedWait[];
  readonly calls: readonly PlannedCalls[];
  /** Caveats, such as an object of an unknown kind. */
  readonly notes: readonly string[];
}

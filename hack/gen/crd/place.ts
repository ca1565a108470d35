// The compiler's position in the types, used for messages and for rules that depend on context.

/** A position in the types being compiled. */
export interface Place {
  /** JSON path of the field, for messages. */
  readonly path: string;
  /** The named type that declares the schema. `trail` lists the members that lead to it. */
  readonly type: string;
  readonly trail: readonly string[];
  /** True for items of lists and values of maps: they need no description. */
  readonly item?: boolean;
  /** True while inside one variant of a union of objects. */
  readonly variant?: boolean;
  /** True inside a type of Kubernetes, where users can add no bounds and choose no names. */
  readonly isBuiltIn?: boolean;
  /** Named types that are being inlined, outermost first. */
  readonly inside: readonly string[];
  /** False below a list that is not a map: transition rules cannot work there. */
  readonly correlatable: boolean;
  /** True below `status`, which programs write; false below `spec`, which people write. */
  readonly isStatus: boolean;
}

/** Returns the position at the root of a schema. */
export function rootPlace(type: string, path: "spec" | "status"): Place {
  const isStatus = path === "status";
  return { path, type, trail: [], inside: [type], correlatable: true, isStatus };
}

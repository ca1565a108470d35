// The results of comparing two CRDs.

/** The category of a change between two CRDs. */
export type ChangeKind =
  | "CrdRemoved"
  | "NamesChanged"
  | "ScopeChanged"
  | "VersionRemoved"
  | "StorageChanged"
  | "ConversionChanged"
  | "SubresourceRemoved"
  | "SelectableFieldRemoved"
  | "FieldRemoved"
  | "FieldRequired"
  | "TypeChanged"
  | "EnumNarrowed"
  | "BoundNarrowed"
  | "PatternChanged"
  | "FormatChanged"
  | "NullForbidden"
  | "UnknownFieldsPruned"
  | "ListTypeChanged"
  | "DefaultChanged"
  | "RuleAdded";

/** One change that may break users of a CRD. */
export interface Finding {
  /** The changed field, such as `v1.spec.a.list[].b`, or the changed part of the CRD. */
  readonly path: string;
  readonly change: ChangeKind;
  /** `Possible` means that only a review of the rule or of the stored objects can decide. */
  readonly severity: "Breaking" | "Possible";
  readonly problem: string;
  /** Advice on how to avoid the breaking change. */
  readonly mend: string;
}

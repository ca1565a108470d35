// Distinguishes classes that have the same name in several namespaces. Each is reached by its full
// address. The short address, without a namespace, belongs to the namespace that had the class
// first, until it is handed over. A record stores that owner, and outlives both the class and the
// operator; operators/oaas/address-records.ts says for how long.
import { childName, LABELS } from "../../../meta/index.ts";

/** Path of a class at the gateway. Without a namespace, it is the short address. */
export function classPath(cls: string, namespace?: string): string {
  return namespace === undefined
    ? `/api/class/${cls}`
    : `/api/namespaces/${namespace}/class/${cls}`;
}

/** The REST header and gRPC metadata key that carries the namespace of the class. */
export const NAMESPACE_HEADER = "x-oprc-namespace";

/** Whether a text can be the name of a namespace. */
export function isNamespace(text: string): boolean {
  return /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(text);
}

/** The namespace in the URI SAN of a collection's member; empty if the SAN is not a member's. */
export function namespaceOfMember(identity: string): string {
  return /^spiffe:\/\/[^/]+\/ns\/([^/]+)\/odgm\//.exec(identity)?.[1] ?? "";
}

/** The owner of the short address of a class. */
export interface ClassAddress {
  /** Wire id, "package.Class". */
  readonly cls: string;
  /** Namespace that owns the short address, whether it has the class now or not. */
  readonly owner: string;
  /** Other namespaces that have or had a class of this name, sorted. */
  readonly others: readonly string[];
  /** Since when the owner has no such class, in milliseconds since the epoch. */
  readonly vacantSinceMs?: number | undefined;
  /** True while every class of this name has been refused or disabled, and so has had no caller. */
  readonly isUnused?: true | undefined;
}

/** The name of a class in the routing table: its short address, if its namespace owns that. */
export function routeName(cls: string, namespace: string, owner: string | undefined): string {
  return owner === undefined || owner === namespace ? cls : `${namespace}/${cls}`;
}

const COMPONENT = "class-address";

/** Label selector of the address records, which are ConfigMaps in the operator's namespace. */
export const CLASS_ADDRESS_SELECTOR = `${LABELS.component}=${COMPONENT}`;

/** Name, labels and data of the ConfigMap that keeps a record. */
export function encodeClassAddress({ cls, owner, others, vacantSinceMs, isUnused }: ClassAddress): {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly data: Readonly<Record<string, string>>;
} {
  return {
    name: classAddressName(cls),
    labels: { [LABELS.component]: COMPONENT, [LABELS.managedBy]: "oaas-operator" },
    data: {
      class: cls,
      namespace: owner,
      otherNamespaces: others.join(","),
      ...(vacantSinceMs === undefined
        ? {}
        : { vacantSince: new Date(vacantSinceMs).toISOString() }),
      ...(isUnused === undefined ? {} : { unused: "true" }),
    },
  };
}

/** Name of the ConfigMap that keeps the record of a class. */
export function classAddressName(cls: string): string {
  const identity = { childKind: "ConfigMap", namespace: "", parentKind: "Class", parentName: cls };
  return childName({ ...identity, childKey: "address" });
}

/**
 * Parses the data that {@link encodeClassAddress} writes; undefined if it is not a valid record.
 */
export function parseClassAddress(
  data: Readonly<Record<string, string>> | undefined,
): ClassAddress | undefined {
  const { class: cls = "", namespace: owner = "", otherNamespaces = "" } = data ?? {};
  if (cls === "" || !isNamespace(owner)) return undefined;
  const others = otherNamespaces.split(",").map((name) => name.trim());
  const vacantSinceMs = Date.parse(data?.["vacantSince"] ?? "");
  return {
    cls,
    owner,
    others: others.filter((name) => isNamespace(name) && name !== owner),
    vacantSinceMs: Number.isNaN(vacantSinceMs) ? undefined : vacantSinceMs,
    isUnused: data?.["unused"] === "true" ? true : undefined,
  };
}

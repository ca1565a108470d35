import type { Quantity } from "kubernetes-types/api/resource.js";
import type * as core from "kubernetes-types/core/v1.js";
import type { Time } from "kubernetes-types/meta/v1.js";
import type { RawExtension } from "kubernetes-types/runtime.js";

/** @crd {group: "rows.example.com", version: "v1", plural: "builtins", singular: "builtin", scope: "Namespaced"} */
export interface BuiltIn {
  readonly spec: Spec;
  readonly status?: core.ContainerStateRunning;
}

export interface Spec {
  readonly picked?: Pick<core.Container, "name" | "ports">;
  readonly omitted?: Partial<Omit<core.TCPSocketAction, "host">>;
  readonly extended?: TCPSocketAction;
  /** @maxItems 4 */
  readonly groups?: core.PodSecurityContext["supplementalGroups"];
  readonly secrets?: NonNullable<core.PodSpec["imagePullSecrets"]>;
  /** The size. @default "1Gi" */
  readonly size?: Quantity;
  /** @nullable */
  readonly time?: Time;
  readonly raw?: RawExtension;
  /** @x-kubernetes-preserve-unknown-fields */
  readonly opaque?: core.PodSpec;
}

export interface TCPSocketAction extends core.TCPSocketAction {
  readonly secure?: boolean;
}

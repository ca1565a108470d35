// Generated from a CustomResourceDefinition by the CRD compiler. Do not edit.
import * as runtime from "oaas-operator/runtime";

export interface K8SHTTPRoute {
  readonly apiVersion: "example.com/v1";
  readonly kind: "K8sHTTPRoute";
  readonly spec: K8SHTTPRouteSpec;
  readonly status?: K8SHTTPRouteStatus;
  readonly metadata: runtime.KubeObject["metadata"];
}
export interface K8SHTTPRouteSpec {
  readonly port: number | string;
  /**
   * Such as * /5 * * * * or \@daily.
   */
  readonly schedule?: string;
  readonly mode?: "a" | 'b"c' | null;
  readonly "host-names"?: readonly string[];
  readonly weights?: {
    readonly [k: string]: number;
  };
  readonly value?: unknown;
  readonly $ref?: string;
  readonly template?: {
    readonly apiVersion?: string;
    readonly kind?: string;
    readonly metadata?: runtime.KubeObject["metadata"];
    readonly [k: string]: unknown;
  };
}
export interface K8SHTTPRouteStatus {
  readonly ready?: boolean;
}

export const K8S_HTTP_ROUTE = runtime.defineKind<K8SHTTPRoute>({
  group: "example.com",
  version: "v1",
  kind: "K8sHTTPRoute",
  plural: "k8shttproutes",
  namespaced: false,
});

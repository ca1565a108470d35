// Decides which function URLs the gateway may call under `--restrict-function-urls`. Tenants write
// these URLs and control their own Services, while all of them share the gateway. The routing table
// enforces the decision and status reports it, so both take it from here.

import type { Service } from "kubernetes-types/core/v1.js";

import { LABELS, labelValue } from "#api/meta/index.ts";
import type { FunctionRoute, OdgmCollection } from "#api/oaas/v1alpha1/index.ts";

/** The values of the operator's flags for function URLs, under the flags' names. */
export interface FunctionUrlSettings {
  readonly restrictFunctionUrls?: boolean | undefined;
  /** The allowed hosts in lower case: names, `*.` before a domain, IP addresses and CIDR ranges. */
  readonly functionHosts?: readonly string[] | undefined;
}

/** The label by which an EndpointSlice names its Service. */
export const SERVICE_NAME_LABEL = "kubernetes.io/service-name";

/** Selects the EndpointSlices that Kubernetes has not computed from the selector of a Service. */
export const HAND_MADE_ENDPOINTS = [
  SERVICE_NAME_LABEL,
  "endpointslice.kubernetes.io/managed-by!=endpointslice-controller.k8s.io",
].join(",");

/** The namespace, allowed hosts and Services against which the URLs of one class are checked. */
export interface UrlScope {
  readonly namespace: string;
  readonly cls: string;
  readonly hosts: readonly string[];
  /** The Service of this name in the namespace, if the operator manages it. */
  serviceOf(name: string): Service | undefined;
  hasHandMadeEndpoints(service: string): boolean;
}

/** Where the gateway may connect for a URL. Exactly one field is set. */
export interface UrlVerdict {
  /** The cluster IP of a Service of the class. */
  readonly address?: string;
  /** Set if the host is listed. Its address must then be public or within one of these ranges. */
  readonly ranges?: string[];
  /** The reason why the gateway refuses to call the URL, and how to fix it. */
  readonly refusal?: string;
}

/**
 * Matches the host and port of a URL. It is stricter than URL parsers, so that no parser reads a
 * different host from a matching URL.
 */
const AUTHORITY = /^[a-z]+:\/\/(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d{1,5}))?(?:\/|$)/;

/** The Service of this namespace that the URL names; undefined if it names none. */
export function serviceNameIn(url: string, namespace: string): string | undefined {
  const [, host = ""] = AUTHORITY.exec(url.toLowerCase()) ?? [];
  const [, name, found] = /^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local\.?)?$/.exec(host) ?? [];
  return found === namespace ? name : undefined;
}

/** Decides where the gateway may connect to call `url`. */
export function judgeFunctionUrl(url: string, scope: UrlScope): UrlVerdict {
  const [, name, ipv6, port = "80"] = AUTHORITY.exec(url.toLowerCase()) ?? [];
  const serviceName = serviceNameIn(url, scope.namespace);
  const service = serviceName === undefined ? undefined : scope.serviceOf(serviceName);
  if (service?.metadata?.labels?.[LABELS.class] === labelValue(scope.cls)) {
    const isPlain = url.startsWith("http:");
    return judgeService(service, isPlain ? Number(port) : undefined, scope);
  }
  const host = (name ?? ipv6)?.replace(/\.$/, "");
  if (host === undefined) {
    return { refusal: "the gateway cannot read the host of the URL: write a name in ASCII" };
  }
  const isListed = (entry: string): boolean =>
    entry.startsWith("*.") ? host.endsWith(entry.slice(1)) : entry === host;
  if (scope.hosts.some(isListed)) {
    return { ranges: scope.hosts.filter((entry) => /^[\d./]+$|:/.test(entry)) };
  }
  return {
    refusal:
      `the gateway does not call ${host}: ask an administrator to add it to --function-hosts of ` +
      "the operator, or give the class data pods (addon Odgm), which then make the call",
  };
}

/**
 * The cluster IP leads to pods of the namespace only while Kubernetes computes the endpoints, and
 * only on the ports of the Service: with IPVS, other ports of that address are those of the node.
 */
function judgeService(
  { metadata, spec = {} }: Service,
  port: number | undefined,
  scope: UrlScope,
): UrlVerdict {
  const { name = "" } = metadata ?? {};
  const { clusterIP = "", selector = {}, ports = [] } = spec;
  const refuse = (why: string): UrlVerdict => ({
    refusal: `the gateway does not call Service ${name}, because ${why}`,
  });
  if (clusterIP === "" || clusterIP === "None" || Object.keys(selector).length === 0) {
    return refuse("it lacks a cluster IP or a selector: delete it, and the operator recreates it");
  }
  if (!ports.some((one) => one.port === port)) {
    return refuse("the URL is not http:// with one of its ports: correct the URL");
  }
  if (scope.hasHandMadeEndpoints(name)) {
    const slices = `the EndpointSlices with the label ${SERVICE_NAME_LABEL}=${name}`;
    return refuse(`it has hand-made endpoints: delete ${slices}`);
  }
  return { address: clusterIP };
}

/**
 * The collection with the default of `routes[].external` filled in. With the restriction, only
 * Services of its namespace get a credential unless the route says otherwise.
 */
export function withExternalRoutes<Collection extends OdgmCollection>(
  collection: Collection,
  { restrictFunctionUrls }: FunctionUrlSettings,
): Collection {
  if (restrictFunctionUrls !== true) return collection;
  const { metadata, spec } = collection;
  const needsMark = ({ url, external }: FunctionRoute): boolean =>
    url !== undefined &&
    external === undefined &&
    serviceNameIn(url, metadata.namespace ?? "") === undefined;
  if (spec.routes?.some(needsMark) !== true) return collection;
  const routes = spec.routes.map((one) => (needsMark(one) ? { ...one, external: true } : one));
  return { ...collection, spec: { ...spec, routes } };
}

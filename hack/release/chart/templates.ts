// Turns the folders of config/ into the chart's templates: which folder becomes which file, when it
// is installed, and which of its objects depend on values.
import { markGatewayTls } from "./gateway-tls.ts";
import { isWorkload, type Manifest } from "./manifest.ts";
import { markNetworkPolicy } from "./network-policy.ts";
import { markOptional } from "./optional.ts";
import { TemplateText } from "./template-text.ts";
import { markWorkload, type WorkloadValues } from "./workload.ts";
import { markZenohRouter } from "./zenoh.ts";

/** One file of templates/. */
interface Part {
  /** Folders of config/, without the prefix. */
  readonly folders: readonly string[];
  /** Condition of the whole file. */
  readonly when?: string;
  /** A value that the file requires, and the error message if it is empty. */
  readonly needs?: readonly [value: string, message: string];
  /** A loop around the whole file, in which `$namespace` is the namespace of namespaced objects. */
  readonly each?: string;
}

const RAWSTOR = "$.Values.rawstor.enabled";
const EGRESS = "($.Values.networkPolicy).egress";
const WATCHED = "$.Values.watchNamespaces";

/** The template files, in the order in which they are best read. */
export const PARTS: Readonly<Record<string, Part>> = {
  namespaces: { folders: ["namespaces"], when: "$.Values.namespaces.create" },
  "aggregated-roles": { folders: ["aggregated-roles"] },
  "oaas-operator": { folders: ["operators/oaas"] },
  gateway: { folders: ["gateway"] },
  "rawstor-operator": { folders: ["operators/rawstor"], when: RAWSTOR },
  "rawstor-mds": { folders: ["mds"], when: RAWSTOR },
  csi: {
    folders: ["csi"],
    when: "$.Values.csi.enabled",
    needs: [RAWSTOR, "csi.enabled needs rawstor.enabled: its volumes are on Rawstor targets"],
  },
  s3: {
    folders: ["optional/s3"],
    when: "($.Values.s3).enabled",
    needs: [
      `(and ${RAWSTOR} (not ${WATCHED}))`,
      "s3.enabled needs rawstor.enabled, and watchNamespaces must be empty",
    ],
  },
  "snapshot-class": {
    folders: ["optional/snapshots"],
    when: 'and $.Values.csi.enabled (include "oaas-operator.snapshotClass" $)',
  },
  openshift: {
    folders: ["optional/openshift"],
    when: 'and $.Values.csi.enabled (include "oaas-operator.openshift" $)',
  },
  "watched-oaas": { folders: ["watched-namespaces/oaas"], each: WATCHED },
  "watched-rawstor": {
    folders: ["watched-namespaces/rawstor"],
    when: RAWSTOR,
    each: WATCHED,
  },
  "watched-events": { folders: ["watched-namespaces/events"], when: WATCHED },
  ingress: {
    folders: ["optional/ingress"],
    when: "$.Values.gateway.ingress.enabled",
    needs: ["$.Values.gateway.ingress.hosts", "gateway.ingress.hosts: name at least one host"],
  },
  "http-route": {
    folders: ["optional/gateway-api"],
    when: "$.Values.gateway.httpRoute.enabled",
    needs: [
      "$.Values.gateway.httpRoute.parentRefs",
      "gateway.httpRoute.parentRefs: name at least one Gateway",
    ],
  },
  relay: {
    folders: ["optional/relay"],
    when: "($.Values.relay).enabled",
    needs: ["($.Values.sites).enabled", "relay.enabled needs sites.enabled"],
  },
  zenoh: { folders: ["optional/zenoh"], when: "($.Values.zenoh).enabled" },
  "egress-oaas": { folders: ["optional/egress/oaas"], when: EGRESS },
  "egress-rawstor": { folders: ["optional/egress/rawstor"], when: `and ${EGRESS} ${RAWSTOR}` },
  "egress-csi": { folders: ["optional/egress/csi"], when: `and ${EGRESS} $.Values.csi.enabled` },
  "egress-s3": { folders: ["optional/egress/s3"], when: `and ${EGRESS} ($.Values.s3).enabled` },
  monitoring: { folders: ["optional/monitoring"], when: "$.Values.monitoring.enabled" },
};

/** The path of the chart values of each workload. */
export const WORKLOAD_VALUES: Readonly<Record<string, WorkloadValues>> = {
  "oaas-operator": { at: "$.Values.operator", hasResources: true },
  gateway: { at: "$.Values.gateway", hasResources: true },
  relay: { at: "$.Values.relay", hasResources: true },
  zenoh: { at: "$.Values.zenoh", hasResources: true },
  "rawstor-operator": { at: "$.Values.rawstor.operator", hasResources: true },
  "rawstor-mds": { at: "$.Values.rawstor.mds", hasResources: true },
  "csi-controller": { at: "$.Values.csi.controller", hasResources: true },
  "csi-node": { at: "$.Values.csi.node", hasResources: true },
  "csi-keeper": { at: "$.Values.csi.node", hasResources: false, hasExtraArgs: false },
};

/** The text of one file of templates/ with these objects of config/. */
export function templateOf(name: string, objects: readonly Manifest[]): string {
  const { when, needs, each } = PARTS[name] ?? {};
  const documents = objects.map((object) => documentOf(object, each !== undefined));
  const body = documents.map((text) => `---\n${text}\n`).join("");
  const looped =
    each === undefined ? body : `{{- range $namespace := ${each} }}\n${body}{{- end }}\n`;
  const [value, message] = needs ?? [];
  const guard = needs && `{{- if not ${value} }}{{ fail ${JSON.stringify(message)} }}{{ end }}\n`;
  return when === undefined ? looped : `{{- if ${when} }}\n${guard ?? ""}${looped}{{- end }}\n`;
}

/**
 * The template of a CRD. An uninstall keeps it, since deleting it deletes all objects of its kind.
 */
export function crdTemplate(crd: Manifest): string {
  const kept = new TemplateText().write(withAnnotation(crd, KEEP));
  return `{{- if $.Values.crds.install }}\n${kept}\n{{- end }}\n`;
}

const KEEP = { "helm.sh/resource-policy": "keep" };
const PROTECTIONS = ["rawstor-map-protection", "rawstor-snapshot-protection"];

function documentOf(manifest: Manifest, isLooped: boolean): string {
  const text = new TemplateText();
  const labelled = markMetadata(text, manifest, isLooped);
  const condition = conditionOf(manifest);
  const object = text.write(markObject(text, labelled));
  return condition === undefined ? object : `{{- if ${condition} }}\n${object}\n{{- end }}`;
}

function markMetadata(text: TemplateText, manifest: Manifest, isLooped: boolean): Manifest {
  const { labels, ...metadata } = manifest.metadata;
  const managedBy = { "app.kubernetes.io/managed-by": text.value("$.Release.Service") };
  return {
    ...manifest,
    metadata: {
      ...metadata,
      ...(isLooped ? { namespace: text.value("$namespace") } : {}),
      labels: { ...labels, "app.kubernetes.io/part-of": "oaas-operator", ...managedBy },
    },
  };
}

function markObject(text: TemplateText, manifest: Manifest): Manifest {
  const { kind, metadata } = manifest;
  const values = WORKLOAD_VALUES[metadata.name];
  if (isWorkload(manifest) && values !== undefined) {
    const marked = markWorkload(text, manifest, values);
    if (metadata.name === "zenoh") return markZenohRouter(text, marked);
    return metadata.name === "gateway" ? markGatewayTls(text, marked) : marked;
  }
  if (kind === "ClusterRole" && metadata.name.endsWith("-operator-namespaces")) {
    return markServedNames(text, manifest as Role);
  }
  if (kind === "NetworkPolicy") return markNetworkPolicy(text, manifest);
  // Keep the namespace: deleting it deletes the CA, the targets' data and an admin's own objects.
  if (kind === "Namespace") return withAnnotation(manifest, KEEP);
  // The maps stay after an uninstall. If one is deleted then, the next mds deletes its data.
  if (PROTECTIONS.includes(metadata.name)) return withAnnotation(manifest, KEEP);
  return markOptional(text, manifest);
}

interface Role extends Manifest {
  readonly rules: readonly { readonly resourceNames?: readonly string[] }[];
}

/** Limits a role for Namespace objects to those that are served. */
function markServedNames(text: TemplateText, role: Role): Role {
  const names = text.always("resourceNames", WATCHED);
  return {
    ...role,
    rules: role.rules.map(({ resourceNames: _, ...rule }) => ({ ...rule, ...names })),
  };
}

function withAnnotation(
  manifest: Manifest,
  annotation: Readonly<Record<string, string>>,
): Manifest {
  const { metadata } = manifest;
  const annotations = { ...metadata.annotations, ...annotation };
  return { ...manifest, metadata: { ...metadata, annotations } };
}

/**
 * The roles with rights in all namespaces. The `-cluster` roles cover cluster-scoped kinds and
 * stay.
 */
const WIDE = ["oaas-operator", "rawstor-operator"];

function conditionOf({ kind, metadata: { name } }: Manifest): string | undefined {
  if (kind.startsWith("ClusterRole") && WIDE.includes(name)) return `not ${WATCHED}`;
  if (/^rawstor-operator-(events$|namespaces$|outlasts-)/.test(name)) return RAWSTOR;
  if (kind !== "Namespace") return undefined;
  // Helm has made the namespace of the release, and refuses to make it again.
  const isOther = `ne $.Release.Namespace "${name}"`;
  return name === "rawstor-system" ? `and ${RAWSTOR} (${isOther})` : isOther;
}

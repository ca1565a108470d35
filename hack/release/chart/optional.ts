// Service, Ingress, HTTPRoute, PodMonitor, StorageClass and VolumeSnapshotClass as templates. All
// content that values do not set comes from config/.
import { TLS_PORT, TLS_SECRET } from "./gateway-tls.ts";
import type { Manifest } from "./manifest.ts";
import type { TemplateText } from "./template-text.ts";
import { markZenohService } from "./zenoh.ts";

type Spec = Readonly<Record<string, unknown>>;

/** Adds template marks to the object, or returns it unchanged if no value affects it. */
export function markOptional(text: TemplateText, manifest: Manifest): Manifest {
  const { kind, metadata } = manifest;
  const spec = (manifest.spec ?? {}) as Spec;
  switch (`${kind} ${metadata.name}`) {
    case "Service gateway":
      return annotated(text, markService(text, manifest, spec), "gateway.service");
    case "Service relay":
      return markRelayService(text, manifest, spec);
    case "Service zenoh":
      return markZenohService(text, manifest);
    case "Ingress gateway":
      return withBackendProtocol(text, { ...manifest, spec: markIngress(text, spec) });
    case "HTTPRoute gateway":
      return annotated(text, { ...manifest, spec: markRoute(text, spec) }, "gateway.httpRoute");
    case "PodMonitor oaas-operator":
      return markMonitor(text, manifest, spec);
    case "PrometheusRule oaas-operator":
      return markRules(text, manifest, spec as unknown as RuleGroups);
    case "StorageClass rawstor":
      return markStorageClass(text, manifest as StorageClass);
    case "VolumeSnapshotClass rawstor":
      return markSnapshotClass(text, manifest as SnapshotClass);
    default:
      return manifest;
  }
}

/** Adds the annotations from a chart value to the manifest, if there are any. */
function annotated(text: TemplateText, manifest: Manifest, at: string): Manifest {
  const { metadata } = manifest;
  const annotations = text.optional("annotations", `$.Values.${at}.annotations`);
  return { ...manifest, metadata: { ...metadata, ...annotations } };
}

/**
 * The user's annotations, then the manifest's. The Ingress API cannot declare a TLS backend, so
 * ingress-nginx needs one for that, too.
 */
function withBackendProtocol(text: TemplateText, manifest: Manifest): Manifest {
  const https = '(dict "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS")';
  const own = `(ternary (dict) ${https} (empty ${TLS_SECRET}))`;
  const given = "($.Values.gateway.ingress.annotations | default dict)";
  const { annotations: shipped = {}, ...metadata } = manifest.metadata;
  const defaults = `(${JSON.stringify(JSON.stringify(shipped))} | fromJson)`;
  const annotations = text.optional("annotations", `merge (dict) ${given} ${own} ${defaults}`);
  return { ...manifest, metadata: { ...metadata, ...annotations } };
}

const SERVICE_TEXTS = [
  "clusterIP",
  "externalTrafficPolicy",
  "ipFamilyPolicy",
  "loadBalancerClass",
  "loadBalancerIP",
  "sessionAffinity",
];

function markService(text: TemplateText, manifest: Manifest, spec: Spec): Manifest {
  const at = "$.Values.gateway.service";
  const targetPort = text.value(`ternary "http" "public" (empty ${at}.publicOnPort80)`);
  const ports = (spec["ports"] as readonly { readonly port: number }[]).map((port) =>
    port.port === 80
      ? { ...port, targetPort, ...text.unlessNull("nodePort", `${at}.nodePort`) }
      : port,
  );
  const { name, number } = TLS_PORT;
  const tls = text.itemIf(TLS_SECRET, {
    name,
    port: number,
    appProtocol: "https",
    targetPort: name,
    ...text.unlessNull("nodePort", "$.Values.gateway.tls.nodePort"),
  });
  const texts = SERVICE_TEXTS.flatMap((key) =>
    Object.entries(text.optionalText(key, `${at}.${key}`)),
  );
  return {
    ...withLabels(text, manifest, `${at}.labels`),
    spec: {
      ...spec,
      type: text.value(`${at}.type`),
      ports: [...ports, tls],
      ...Object.fromEntries(texts),
      ...text.optional("ipFamilies", `${at}.ipFamilies`),
      ...text.optional("loadBalancerSourceRanges", `${at}.loadBalancerSourceRanges`),
      ...loadBalancerGuard(text, "gateway.service", `${at}.type`),
    },
  };
}

/** The values of an older chart lack `relay.service`. */
function markRelayService(text: TemplateText, manifest: Manifest, spec: Spec): Manifest {
  const at = "($.Values.relay.service)";
  const type = `${at}.type | default "LoadBalancer"`;
  const nodePort = text.unlessNull("nodePort", `${at}.nodePort`);
  const texts = ["externalTrafficPolicy", "ipFamilyPolicy", "loadBalancerClass"].flatMap((key) =>
    Object.entries(text.optionalText(key, `${at}.${key}`)),
  );
  return {
    ...manifest,
    metadata: { ...manifest.metadata, ...text.optional("annotations", `${at}.annotations`) },
    spec: {
      ...spec,
      type: text.value(type),
      ports: (spec["ports"] as readonly object[]).map((port) => ({ ...port, ...nodePort })),
      ...Object.fromEntries(texts),
      ...text.optional("loadBalancerSourceRanges", `${at}.loadBalancerSourceRanges`),
      ...loadBalancerGuard(text, "relay.service", type),
    },
  };
}

/**
 * Refuses the values that Kubernetes allows only for a LoadBalancer. Dropping them instead would
 * open a Service that its owner believes to be restricted.
 */
function loadBalancerGuard(text: TemplateText, path: string, type: string): Spec {
  const guards = ["loadBalancerSourceRanges", "loadBalancerClass"].map((key) => {
    const isMisplaced = `and ($.Values.${path}).${key} (ne (${type}) "LoadBalancer")`;
    const fix = `set ${path}.type to that, or remove the value and limit access with a firewall`;
    const message = `${path}.${key} works only with the type LoadBalancer: ${fix}`;
    return `{{- if ${isMisplaced} }}{{ fail "${message}" }}{{ end }}`;
  });
  return text.block(() => guards.join("\n"));
}

function markIngress(text: TemplateText, spec: Spec): Spec {
  const port = text.value(`ternary "public" "${TLS_PORT.name}" (empty ${TLS_SECRET})`);
  const [rule] = JSON.parse(
    JSON.stringify(spec["rules"]).replace("public", port),
  ) as readonly object[];
  const perHost = text.item(() => {
    const item = listItem(text.write({ ...rule, host: text.value("$host | quote") }));
    return `{{- range $host := $.Values.gateway.ingress.hosts }}\n${item}\n{{- end }}`;
  });
  return {
    ...text.optionalText("ingressClassName", "$.Values.gateway.ingress.className"),
    ...text.optional("tls", "$.Values.gateway.ingress.tls"),
    rules: [perHost],
  };
}

/** Formats the YAML lines of an object as an item of a list. */
function listItem(lines: string): string {
  return `- ${lines.replaceAll("\n", "\n  ")}`;
}

function markRoute(text: TemplateText, { rules }: Spec): Spec {
  return {
    ...text.always("parentRefs", "$.Values.gateway.httpRoute.parentRefs"),
    ...text.optional("hostnames", "$.Values.gateway.httpRoute.hostnames"),
    rules,
  };
}

function markMonitor(text: TemplateText, manifest: Manifest, spec: Spec): Manifest {
  const [endpoint] = spec["podMetricsEndpoints"] as readonly object[];
  const interval = text.value("$.Values.monitoring.interval");
  return {
    ...withLabels(text, manifest, MONITORING_LABELS),
    spec: { ...spec, podMetricsEndpoints: [{ ...endpoint, interval }] },
  };
}

interface RuleGroups {
  readonly groups: readonly {
    readonly name: string;
    readonly rules: readonly { readonly annotations?: Readonly<Record<string, string>> }[];
  }[];
}

const RUNBOOKS = "docs/runbooks/";

function markRules(text: TemplateText, manifest: Manifest, { groups }: RuleGroups): Manifest {
  const folder = text.value("$.Values.monitoring.runbooks");
  const marked = groups.map(({ name, rules }) => ({
    name,
    rules: rules.map(({ annotations, ...rule }) => {
      const page = annotations?.["runbook_url"]?.replace(RUNBOOKS, folder);
      return page === undefined
        ? rule
        : { ...rule, annotations: { ...annotations, runbook_url: page } };
    }),
  }));
  return {
    ...withLabels(text, manifest, MONITORING_LABELS),
    spec: { groups: marked },
  };
}

/** The labels by which a Prometheus selects its monitors and rules. */
const MONITORING_LABELS = "$.Values.monitoring.labels";

/** Returns the object with the labels from a chart value added to its own. */
function withLabels(text: TemplateText, manifest: Manifest, value: string): Manifest {
  const { labels: own = {}, ...metadata } = manifest.metadata;
  const labels = { ...own, ...text.entries(value, own) } as Readonly<Record<string, string>>;
  return { ...manifest, metadata: { ...metadata, labels } };
}

interface StorageClass extends Manifest {
  readonly parameters: Readonly<Record<string, string>>;
}

function markStorageClass(text: TemplateText, manifest: StorageClass): Manifest {
  const value = (name: string): string => text.value(`$.Values.csi.storageClass.${name} | quote`);
  const { metadata, parameters } = manifest;
  const isDefault = { "storageclass.kubernetes.io/is-default-class": value("isDefault") };
  const marked: StorageClass = {
    ...manifest,
    metadata: { ...metadata, annotations: isDefault },
    parameters: {
      ...parameters,
      copies: value("copies"),
      failureDomain: value("failureDomain"),
    },
  };
  return marked;
}

interface SnapshotClass extends Manifest {
  readonly deletionPolicy: string;
}

/** The values of an older chart lack `csi.snapshotClass`, so each has a default here. */
function markSnapshotClass(text: TemplateText, manifest: SnapshotClass): Manifest {
  const at = "($.Values.csi.snapshotClass)";
  const isDefault = text.value(`ne (toString ${at}.isDefault) "false" | quote`);
  const annotations = { "snapshot.storage.kubernetes.io/is-default-class": isDefault };
  const marked: SnapshotClass = {
    ...manifest,
    metadata: { ...manifest.metadata, annotations },
    deletionPolicy: text.value(`${at}.deletionPolicy | default "${manifest.deletionPolicy}"`),
  };
  return marked;
}

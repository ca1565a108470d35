// Deployments and DaemonSets as templates: images, replicas, resources and placement are values.
import { assert } from "#api/base/index.ts";
import { OUTSIDE_MESH } from "#controllers/runtime/index.ts";

import { tlsVariables } from "./gateway-tls.ts";
import type { ContainerPart, Variables, Workload } from "./manifest.ts";
import { withShutdownDelay } from "./shutdown-delay.ts";
import type { TemplateText } from "./template-text.ts";
import { tracingVariables } from "./tracing.ts";

const OWN_IMAGE = /^oaas-operator\.local\/([\w-]+):dev$/;

/** The kubelet's root folder as config/ has it. */
export const KUBELET_DIR = "/var/lib/kubelet";

const BOTH_OPERATORS = [
  ["watch-namespaces", 'join "," $.Values.watchNamespaces'],
  ["image-pull-secrets", 'include "oaas-operator.pullSecrets" $'],
  ["user-ids", 'ternary "assigned" "" (eq (include "oaas-operator.openshift" $) "true")'],
] as const;

/** Flags that values decide, each with the expression of its text; empty ones are left out. */
const FLAGS: Readonly<Record<string, readonly (readonly [flag: string, value: string])[]>> = {
  "oaas-operator": [
    ...BOTH_OPERATORS,
    ["storage-class", "$.Values.storageClass"],
    ["odgm-image", "$.Values.image.references.odgm"],
    ["runner-image", "$.Values.image.references.runner"],
    ["function-hosts", 'join "," $.Values.functionHosts'],
    [
      "allowed-pod-settings",
      'and (kindIs "slice" $.Values.allowedPodSettings) ' +
        '(join "," $.Values.allowedPodSettings | default "none")',
    ],
  ],
  "rawstor-operator": [
    ...BOTH_OPERATORS,
    ["ost-image", "$.Values.image.references.ost"],
    ["s3-image", "$.Values.image.references.s3"],
    ["allowed-path-prefixes", 'join "," $.Values.rawstor.allowedPathPrefixes'],
    [
      "force-delete-pods",
      'ternary "false" "" (eq (toString $.Values.rawstor.forceDeletePods) "false")',
    ],
    [
      "published-protocol",
      'ternary "false" "" (eq (toString $.Values.rawstor.publishedProtocol) "false")',
    ],
  ],
  gateway: [
    ["max-watches", '$.Values.gateway.maxWatches | int | toString | trimPrefix "0"'],
    ["cors-origins", 'join "," ($.Values.gateway.cors).origins'],
    ["public-url", "$.Values.gateway.publicUrl"],
    ["trusted-proxies", 'join "," $.Values.gateway.trustedProxies'],
    [
      "idle-timeout-ms",
      'mul (int $.Values.gateway.idleTimeoutSeconds) 1000 | toString | trimPrefix "0"',
    ],
  ],
};

/** Flags with a fixed text, each with the condition under which it is given. */
const SWITCHES: Readonly<Record<string, readonly (readonly [flag: string, value: string])[]>> = {
  "oaas-operator": [
    ["trace-all-classes", "($.Values.tracing).allClasses"],
    ["sites", "($.Values.sites).enabled"],
    ["defer-new-formats", "$.Values.deferNewFormats"],
    ["egress-rules", "($.Values.networkPolicy).egress"],
    ["require-collection-rules", "$.Values.requireCollectionRules"],
    ["protect-retained-data", "$.Values.protectRetainedData"],
    ["restrict-function-urls", "$.Values.restrictFunctionUrls"],
    ["leave-mesh", "$.Values.leaveMesh"],
  ],
  "rawstor-operator": [
    ["s3", "($.Values.s3).enabled"],
    ["rebalance", "$.Values.rawstor.rebalance"],
    ["require-adoptable-by", "$.Values.rawstor.requireAdoptableBy"],
    ["leave-mesh", "$.Values.leaveMesh"],
  ],
  "rawstor-mds": [
    ["admit-own-namespace=rawstor-s3/s3-gateway", "($.Values.s3).enabled"],
    ["require-tls", "$.Values.rawstor.mds.requireTls"],
  ],
  gateway: [
    ["cors-credentials", "($.Values.gateway.cors).credentials"],
    ["check-origins", "$.Values.gateway.checkOrigins"],
    ["sockets", "$.Values.gateway.sockets"],
    ["sandbox-responses", "$.Values.gateway.sandboxResponses"],
  ],
};

/** Where the values of a workload are, such as `$.Values.gateway`. */
export interface WorkloadValues {
  readonly at: string;
  /** False: the container keeps the resources of the manifest. */
  readonly hasResources: boolean;
  /** False: the values of another program are shared, without `extraArgs` and `extraEnv`. */
  readonly hasExtraArgs?: false;
}

/**
 * The workload with marks. `helm upgrade --reuse-values` brings the values of an older chart, so
 * every template falls back to the manifest where a value is absent.
 */
export function markWorkload(
  text: TemplateText,
  plain: Workload,
  values: WorkloadValues,
): Workload {
  const workload = withShutdownDelay(text, withKubeletDir(text, plain));
  const { at } = values;
  const { replicas, minReadySeconds, ...spec } = workload.spec;
  const wait = `${at}.minReadySeconds`;
  const seconds = `ternary ${minReadySeconds ?? 0} ${wait} (kindIs "invalid" ${wait}) | int`;
  const { labels } = spec.template.metadata;
  const { containers, nodeSelector: _, tolerations: __, ...rest } = spec.template.spec;
  const { priorityClassName = "", securityContext = {}, ...pod } = rest;
  const [first, ...sidecars] = containers;
  assert(first !== undefined, "a pod has a container");
  const { resources, args = [], ...program } = first;
  const marked = {
    ...withEnv(text, workload.metadata.name, withImage(text, program), values),
    args: markArgs(text, workload.metadata.name, args, values),
    ...(values.hasResources ? text.always("resources", `${at}.resources`) : { resources }),
  };
  const podLabels = withMeshOptOut(`${at}.podLabels`, OUTSIDE_MESH.labels);
  const podAnnotations = withMeshOptOut(`${at}.podAnnotations`, OUTSIDE_MESH.annotations);
  const priority = `${at}.priorityClassName`;
  const own = `(${JSON.stringify(JSON.stringify(securityContext))} | fromJson)`;
  const security = `include "oaas-operator.podSecurity" (list $ ${own} ${at}.podSecurityContext)`;
  return {
    ...workload,
    spec: {
      ...(replicas === undefined ? {} : text.unlessNull("replicas", `${at}.replicas`)),
      ...(minReadySeconds === undefined ? {} : text.always("minReadySeconds", `(${seconds})`)),
      ...spec,
      template: {
        metadata: {
          labels: { ...labels, ...text.entries(podLabels, labels) } as typeof labels,
          ...text.optional("annotations", podAnnotations),
        },
        spec: {
          ...pod,
          ...text.optionalText(
            "priorityClassName",
            `ternary ${priority} "${priorityClassName}" (kindIs "string" ${priority})`,
          ),
          ...text.optional("securityContext", `${security} | fromJson`),
          ...text.optional("imagePullSecrets", "$.Values.imagePullSecrets"),
          ...text.optional("nodeSelector", `${at}.nodeSelector`),
          ...text.optional("affinity", `${at}.affinity`),
          ...text.optional("tolerations", `${at}.tolerations`),
          containers: [marked, ...sidecars.map((sidecar) => withImage(text, sidecar))],
        },
      },
    },
  };
}

/** The expression of a map value, with these entries added while `leaveMesh` is true. */
function withMeshOptOut(value: string, entries: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(entries).map(([key, text]) => `"${key}" "${text}"`);
  const added = `ternary (dict) (dict ${pairs.join(" ")}) (not $.Values.leaveMesh)`;
  return `(merge (${added}) (${value} | default dict))`;
}

/** One `env` with the manifest's variables, those that values decide, and the user's own. */
function withEnv(
  text: TemplateText,
  name: string,
  { env, ...container }: ContainerPart,
  { at, hasExtraArgs }: WorkloadValues,
): ContainerPart {
  const when = `${at}.extraEnv`;
  const extra = text.item(() => `{{- range ${when} }}\n- {{ toJson . }}\n{{- end }}`);
  const groups: readonly Variables[] = [
    ...tracingVariables(text, name),
    ...(name === "gateway" ? [tlsVariables(text)] : []),
    ...(hasExtraArgs === false ? [] : [{ when, items: [extra] }]),
  ];
  const items = groups.flatMap((group) => group.items);
  if (env !== undefined) return { ...container, env: [...env, ...items] };
  const isAny = ["or false false", ...groups.map((group) => group.when)].join(" ");
  return { ...container, ...text.entriesIf(isAny, { env: items }) };
}

/** The manifest's flags, those that values decide, and the user's own, which come last and win. */
function markArgs(
  text: TemplateText,
  name: string,
  args: readonly string[],
  { at, hasExtraArgs }: WorkloadValues,
): readonly string[] {
  const logLevel = `--log-level=${text.value("$.Values.operator.logLevel")}`;
  const flags = (FLAGS[name] ?? []).map(([flag, value]) =>
    text.item(() => `{{- with ${value} }}\n- {{ printf "--${flag}=%s" . | quote }}\n{{- end }}`),
  );
  const switches = (SWITCHES[name] ?? []).map(([flag, value]) =>
    text.item(() => `{{- if ${value} }}\n- --${flag}\n{{- end }}`),
  );
  const extra = text.item(() => `{{- range ${at}.extraArgs }}\n- {{ . | quote }}\n{{- end }}`);
  return [
    ...args.map((arg) => (arg === "--log-level=info" ? logLevel : arg)),
    ...flags,
    ...switches,
    ...(hasExtraArgs === false ? [] : [extra]),
  ];
}

/** Replaces the kubelet's folder in flags, mounts and host paths, which must all agree. */
function withKubeletDir(text: TemplateText, workload: Workload): Workload {
  const value = `$.Values.csi.kubeletDir | default "${KUBELET_DIR}" | trimSuffix "/"`;
  return JSON.parse(
    JSON.stringify(workload).replaceAll(KUBELET_DIR, text.value(value)),
  ) as Workload;
}

/**
 * Templates the image: ours by registry and tag, any other by the value for its container's name.
 */
function withImage(text: TemplateText, container: ContainerPart): ContainerPart {
  const [, name] = OWN_IMAGE.exec(container.image) ?? [];
  const other = container.name === "zenoh" ? "zenoh.image" : `csi.sidecars.${container.name}`;
  const image = text.value(
    name === undefined
      ? `$.Values.${other} | default "${container.image}"`
      : `include "oaas-operator.image" (list $ "${name}")`,
  );
  return { ...container, image, imagePullPolicy: text.value("$.Values.image.pullPolicy") };
}

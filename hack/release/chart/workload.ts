// Deployments and DaemonSets as templates: images, replicas, resources and placement are values.
import { assert } from "#api/base/index.ts";

import type { ContainerPart, Workload } from "./manifest.ts";
import type { TemplateText } from "./template-text.ts";

const OWN_IMAGE = /^oaas-operator\.local\/([\w-]+):dev$/;

const BOTH_OPERATORS = [
  ["watch-namespaces", 'join "," $.Values.watchNamespaces'],
  ["image-pull-secrets", 'include "oaas-operator.pullSecrets" $'],
] as const;

/** Flags that values decide, each with the expression of its text; empty ones are left out. */
const FLAGS: Readonly<Record<string, readonly (readonly [flag: string, value: string])[]>> = {
  "oaas-operator": [
    ...BOTH_OPERATORS,
    ["storage-class", "$.Values.storageClass"],
    ["odgm-image", "$.Values.image.references.odgm"],
    ["runner-image", "$.Values.image.references.runner"],
  ],
  "rawstor-operator": [...BOTH_OPERATORS, ["ost-image", "$.Values.image.references.ost"]],
};

/** Where the values of a workload are, such as `$.Values.gateway`. */
export interface WorkloadValues {
  readonly at: string;
  /** False: the container keeps the resources of the manifest. */
  readonly hasResources: boolean;
}

/** The workload with marks. */
export function markWorkload(
  text: TemplateText,
  workload: Workload,
  values: WorkloadValues,
): Workload {
  const { replicas, ...spec } = workload.spec;
  const { containers, nodeSelector: _, tolerations: __, ...pod } = spec.template.spec;
  const [first, ...sidecars] = containers;
  assert(first !== undefined, "a pod has a container");
  const { resources, args = [], ...program } = first;
  const flags = (FLAGS[workload.metadata.name] ?? []).map(([flag, value]) =>
    text.item(() => `{{- with ${value} }}\n- {{ printf "--${flag}=%s" . | quote }}\n{{- end }}`),
  );
  const logLevel = `--log-level=${text.value("$.Values.operator.logLevel")}`;
  const marked = {
    ...withImage(text, program),
    args: [...args.map((arg) => (arg === "--log-level=info" ? logLevel : arg)), ...flags],
    ...(values.hasResources ? text.always("resources", `${values.at}.resources`) : { resources }),
  };
  return {
    ...workload,
    spec: {
      ...(replicas === undefined ? {} : text.unlessNull("replicas", `${values.at}.replicas`)),
      ...spec,
      template: {
        ...spec.template,
        spec: {
          ...pod,
          ...text.optional("imagePullSecrets", "$.Values.imagePullSecrets"),
          ...text.optional("nodeSelector", `${values.at}.nodeSelector`),
          ...text.optional("tolerations", `${values.at}.tolerations`),
          containers: [marked, ...sidecars.map((sidecar) => withImage(text, sidecar))],
        },
      },
    },
  };
}

/** An image of ours by registry and tag, any other by its container's name among the sidecars. */
function withImage(text: TemplateText, container: ContainerPart): ContainerPart {
  const [, name] = OWN_IMAGE.exec(container.image) ?? [];
  const image = text.value(
    name === undefined
      ? `$.Values.csi.sidecars.${container.name}`
      : `include "oaas-operator.image" (list $ "${name}")`,
  );
  return { ...container, image, imagePullPolicy: text.value("$.Values.image.pullPolicy") };
}

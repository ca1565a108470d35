// The objects of a function that runs another version than its spec has: the pods are those of that
// version, and so is the port at which they are reached.

import type { Deployment } from "kubernetes-types/apps/v1.js";
import type { PodTemplateSpec, Service } from "kubernetes-types/core/v1.js";
import type { NetworkPolicy } from "kubernetes-types/networking/v1.js";

import type { Rendered } from "#controllers/objects/index.ts";

/** The object with what follows from this template of pods in it. */
export function withVersion(object: Rendered, template: PodTemplateSpec): Rendered {
  const port = template.spec?.containers[0]?.ports?.[0]?.containerPort;
  switch (object.kind) {
    case "Deployment": {
      const { spec } = object as Rendered<Deployment>;
      return { ...object, spec: { ...spec, template } } as Rendered<Deployment>;
    }
    case "Service": {
      const { spec } = object as Rendered<Service>;
      if (port === undefined) return object;
      const ports = spec?.ports?.map((one) => ({ ...one, targetPort: port }));
      return { ...object, spec: { ...spec, ports } } as Rendered<Service>;
    }
    case "NetworkPolicy": {
      const { spec } = object as Rendered<NetworkPolicy>;
      if (port === undefined) return object;
      const ingress = spec?.ingress?.map((rule) => ({
        ...rule,
        ports: rule.ports?.map((one) => ({ ...one, port })),
      }));
      return { ...object, spec: { ...spec, ingress } } as Rendered<NetworkPolicy>;
    }
    default:
      return object;
  }
}

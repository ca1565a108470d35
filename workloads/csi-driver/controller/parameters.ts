// Converts the parameters of a StorageClass to the policy of a RawstorVolume.
import type { LabelSelector } from "#api/meta/index.ts";
import type { FailureDomain } from "#api/rawstor/v1alpha1/index.ts";
import { csiParameters } from "#api/workload/rawstor/csi.ts";
import { parseSelector } from "#api/workload/rawstor/target-selector.ts";

import { invalid } from "../refusals.ts";
import { parseLayout, type ClassLayout } from "./layout-parameters.ts";

/** Added by external-provisioner with --extra-create-metadata. */
export const CLAIM_NAMESPACE = "csi.storage.k8s.io/pvc/namespace";
/** The parameter with the claim's name, which external-provisioner adds in the same way. */
export const CLAIM_NAME = "csi.storage.k8s.io/pvc/name";

const METADATA = "csi.storage.k8s.io/";
const DOMAINS: readonly FailureDomain[] = ["Target", "Host", "Rack", "Zone"];

/** The placement policy that a StorageClass's parameters request. */
export interface ClassPolicy extends ClassLayout {
  readonly copies?: number;
  readonly failureDomain?: FailureDomain;
  readonly locality?: "Preferred";
  readonly selector?: LabelSelector;
}

/** Parses the policy. Throws INVALID_ARGUMENT that names the first bad parameter. */
export function parsePolicy(parameters: Readonly<Record<string, string>>): ClassPolicy {
  const known: readonly string[] = Object.values(csiParameters);
  const other = Object.keys(parameters).find(
    (name) => !known.includes(name) && !name.startsWith(METADATA),
  );
  if (other !== undefined) {
    throw invalid(`parameters.${other} is unknown; there are ${known.join(", ")}`);
  }
  const { copies, failureDomain } = parameters;
  const domain = DOMAINS.find((one) => one === failureDomain);
  if (copies !== undefined && !/^[1-8]$/.test(copies)) {
    throw invalid(`parameters.copies: "${copies}" is not a number from 1 to 8`);
  }
  if (failureDomain !== undefined && domain === undefined) {
    throw invalid(`parameters.failureDomain: "${failureDomain}" is none of ${DOMAINS.join(", ")}`);
  }
  return {
    ...parseLayout(parameters),
    ...parseLocality(parameters),
    ...parseClassSelector(parameters),
    ...(copies === undefined ? {} : { copies: Number(copies) }),
    ...(domain === undefined ? {} : { failureDomain: domain }),
  };
}

function parseClassSelector(
  parameters: Readonly<Record<string, string>>,
): Pick<ClassPolicy, "selector"> {
  const { selector: text = "" } = parameters;
  if (text.trim() === "") return {};
  const parsed = parseSelector(text);
  if (parsed.kind === "invalid") throw invalid(`parameters.selector: ${parsed.message}`);
  return { selector: parsed.selector };
}

function parseLocality(
  parameters: Readonly<Record<string, string>>,
): Pick<ClassPolicy, "locality"> {
  const { locality = "None", chunkSize = "Whole" } = parameters;
  if (locality === "None") return {};
  if (locality !== "Preferred") {
    throw invalid(`parameters.locality: "${locality}" is neither None nor Preferred`);
  }
  if (chunkSize !== "Whole") throw invalid("parameters.locality: Preferred needs chunkSize Whole");
  return { locality };
}

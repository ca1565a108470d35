// A quota keeps a runaway schedule from flooding its Namespace.
import type { ResourceQuota } from "kubernetes-types/core/v1.js";
import { defineController, defineKind, KINDS } from "oaas-operator/runtime";

const ANNOTATION = "jobs.example.com/max-jobs";
const QUOTA = defineKind<ResourceQuota>({
  group: "",
  version: "v1",
  kind: "ResourceQuota",
  plural: "resourcequotas",
  namespaced: true,
});

/** Limits the number of Jobs in each Namespace that has the annotation. */
export const controller = defineController({
  name: "job-quota",
  kind: KINDS.Namespace,
  labelPrefix: "quota.jobs.example.com",
  children: [{ kind: QUOTA }],
  render({ metadata: { name, annotations } }) {
    const max = annotations?.[ANNOTATION];
    if (max === undefined) return [];
    if (!/^\d{1,6}$/.test(max)) {
      return { refused: { reason: "BadLimit", message: `${ANNOTATION} must be 0 to 999999` } };
    }
    const metadata = { name: "jobs", namespace: name };
    const spec = { hard: { "count/jobs.batch": max } };
    return [{ apiVersion: "v1", kind: "ResourceQuota", metadata, spec }];
  },
});

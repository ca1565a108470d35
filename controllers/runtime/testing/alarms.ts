// A kind with two versions and all three webhooks, for the framework's own tests.
import { defineKind, type KubeObject } from "../kinds/kind.ts";
import { defineAdmission, defineConversion, spoke } from "../webhooks/define.ts";

interface Alarm<Spec> extends KubeObject {
  readonly spec: Spec & { readonly limit?: number };
  readonly status?: { readonly runs?: number };
}

const ID = { group: "example.io", kind: "Alarm", plural: "alarms", namespaced: true };

/** The spoke. */
export const ALARM_V1 = defineKind<Alarm<{ readonly cron: string }>>({ ...ID, version: "v1" });

/** The hub, in which `cron` has moved. */
export const ALARM_V2 = defineKind<Alarm<{ readonly schedule: { readonly cron: string } }>>({
  ...ID,
  version: "v2",
});

/** Converts without loss. */
export const alarmConversion = defineConversion({
  hub: ALARM_V2,
  spokes: [
    spoke(ALARM_V2, ALARM_V1, {
      toHub: ({ spec, status }) => ({
        spec: { schedule: { cron: spec?.cron }, limit: spec?.limit },
        status,
      }),
      fromHub: ({ spec, status }) => ({
        spec: { cron: spec?.schedule?.cron, limit: spec?.limit },
        status,
      }),
    }),
  ],
});

/** Defaults the limit to 3, and refuses a schedule that does not start with "@". */
export const alarmAdmission = defineAdmission({
  kind: ALARM_V2,
  default: (alarm) => ({ ...alarm, spec: { limit: 3, ...alarm.spec } }),
  validate: ({ spec }) =>
    spec.schedule.cron.startsWith("@")
      ? []
      : [{ path: "spec.schedule.cron", message: "must start with @" }],
});

/** An alarm of version v1 in the namespace `default`. */
export function alarmV1(
  name: string,
  cron: string,
  metadata: KubeObject["metadata"] = {},
): Alarm<{ readonly cron: string }> {
  return {
    apiVersion: "example.io/v1",
    kind: "Alarm",
    metadata: { namespace: "default", name, ...metadata },
    spec: { cron },
  };
}

function versionOf(name: string, fields: object): object {
  const integer = { type: "integer" };
  const spec = {
    type: "object",
    required: Object.keys(fields),
    properties: { ...fields, limit: integer },
  };
  const status = { type: "object", properties: { runs: integer } };
  const schema = { openAPIV3Schema: { type: "object", properties: { spec, status } } };
  return { name, served: true, storage: name === "v2", subresources: { status: {} }, schema };
}

/** The CRD of both versions, without a conversion. */
export const ALARM_CRD = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "alarms.example.io" },
  spec: {
    group: ID.group,
    scope: "Namespaced",
    names: { kind: ID.kind, plural: ID.plural },
    versions: [
      versionOf("v1", { cron: { type: "string" } }),
      versionOf("v2", { schedule: { type: "object", properties: { cron: { type: "string" } } } }),
    ],
  },
};

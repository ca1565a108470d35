// Tests the refusals and exemptions of manifests. test/integration/runtime applies the rest.
import { expect, it } from "@jest/globals";

import { KINDS } from "../kinds/builtin.ts";
import { alarmAdmission, alarmConversion } from "../testing/alarms.ts";
import { renderWebhooks } from "./manifests.ts";

const INSTALL = { name: "alarms", namespace: "ops", selector: {}, crds: [], webhooks: [] };
const CRD = {
  apiVersion: "",
  kind: "",
  metadata: { name: "alarms.example.io" },
  spec: { versions: [{ name: "v3" }] },
};

it("renders nothing without webhooks", () => {
  expect(renderWebhooks(INSTALL)).toEqual({ objects: [], crds: [], permissions: [] });
});

it.each([
  ["crds: add alarms.example.io", { webhooks: [alarmConversion] }],
  ["spokes: add version v3", { webhooks: [alarmConversion], crds: [CRD] }],
  ["declared twice", { webhooks: [alarmAdmission, alarmAdmission] }],
  ["name: the Service", { webhooks: [alarmAdmission], name: "a.b" }],
])("refuses with %s", (message, change) => {
  expect(() => renderWebhooks({ ...INSTALL, ...change })).toThrow(message);
});

it("exempts the operator's own pods, but no custom object", () => {
  const webhooks = [{ kind: KINDS.Pod, validate: () => [] }, alarmAdmission];
  const validating = renderWebhooks({ ...INSTALL, webhooks }).objects.at(-1);
  expect(validating).toHaveProperty("webhooks.0.namespaceSelector.matchExpressions.0.values", [
    "kube-system",
    "ops",
  ]);
  expect(validating).not.toHaveProperty("webhooks.1.namespaceSelector");
});

import { expect, it } from "@jest/globals";

import { restrictedPodSecurity } from "#controllers/objects/index.ts";

import type { AnyController } from "../controller/types.ts";
import { withUserIds } from "./user-ids.ts";

const workload = (securityContext: object) => ({
  kind: "StatefulSet",
  spec: { replicas: 1, template: { metadata: {}, spec: { containers: [], securityContext } } },
});
const FIXED = workload(restrictedPodSecurity({ ownsVolumes: true }));
const ASSIGNED = workload({
  fsGroupChangePolicy: "OnRootMismatch",
  runAsNonRoot: true,
  seccompProfile: { type: "RuntimeDefault" },
});
const SERVICE = { kind: "Service", spec: { ports: [] } };

function controller(rendered: unknown): AnyController {
  const finalizer = { finalize: () => ({ kind: "waiting", children: [FIXED] }) };
  return { spec: { render: () => rendered, finalizer } } as unknown as AnyController;
}

it("leaves the ids out of every pod and keeps the rest of the restricted profile", () => {
  const children = [FIXED, SERVICE, { object: FIXED, prune: "Keep" }];
  const { spec } = withUserIds(controller(children), "assigned");
  expect(spec.render({}, {}, {})).toEqual([ASSIGNED, SERVICE, { object: ASSIGNED, prune: "Keep" }]);
  expect(spec.finalizer?.finalize({}, new Date(0), {}).children).toEqual([ASSIGNED]);
});

it("leaves the ids out of the containers of a pod without a security context", () => {
  const knative = (securityContext: object) => ({
    spec: { template: { spec: { containers: [{ securityContext }] } } },
  });
  const fixed = knative({ runAsUser: 1, runAsGroup: 1, runAsNonRoot: true });
  const { spec } = withUserIds(controller([fixed]), "assigned");
  expect(spec.render({}, {}, {})).toEqual([knative({ runAsNonRoot: true })]);
});

it("passes a refusal on", () => {
  const refusal = { refused: { reason: "Invalid", message: "no" } };
  expect(withUserIds(controller(refusal), "assigned").spec.render({}, {}, {})).toBe(refusal);
});

it("keeps fixed ids", () => {
  expect(withUserIds(controller([FIXED]), "fixed").spec.render({}, {}, {})).toEqual([FIXED]);
});

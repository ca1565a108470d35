// In a namespace that denies egress, and without the operator's egress rules, the status names the
// connections that fail.
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { condition, waitCondition } from "./support/kube.ts";
import { classOf, packageYaml } from "./support/package.ts";
import { openWorld, type World } from "./support/world.ts";

const PACKAGE = { kind: "opackage", name: "denied" };

let world: World;

beforeAll(async () => {
  world = await openWorld("e2e-denied-egress");
}, 600_000);

afterAll(async () => {
  await world.dispose();
}, 300_000);

it("a package is not Ready while its data pod cannot reach its function", async () => {
  const { kube, gateway } = world;
  const egress = [{ ports: [{ port: 53, protocol: "UDP" }] }];
  await kube.apply(
    JSON.stringify({
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "only-dns" },
      spec: { podSelector: {}, policyTypes: ["Egress"], egress },
    }),
  );
  await kube.apply(
    packageYaml({ name: "denied", deletionPolicy: "Delete", functions: ["counter"] }),
  );
  const failed = { type: "Ready", status: "False", reason: "ConnectionFailed" };
  const blocked = await waitCondition(kube, PACKAGE, failed, 240_000);
  expect(condition(blocked, "Ready")?.message).toMatch(
    /data pod 0 cannot connect to the function at \S+\.e2e-denied-egress\.svc:80 \(E[A-Z]+\)/,
  );
  const toGateway = { type: "ConnectionsFailing", status: "True" };
  const both = await waitCondition(kube, PACKAGE, toGateway, 120_000);
  expect(condition(both, toGateway.type)?.message).toContain("gateway.oaas-system.svc:8080");

  await kube.run("delete", "networkpolicy", "only-dns");
  await waitCondition(kube, PACKAGE, { type: "Ready", status: "True" }, 120_000);
  const answer = await gateway.invokeOn(classOf("denied"), "a", "counter", '{"amount":2}');
  expect(answer).toMatchObject({ status: 200 });
}, 600_000);

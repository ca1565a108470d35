// The restriction of function URLs on a fake API server: what the ClassRuntime controller reports
// and renders, and what the routing table tells the gateways.
import { afterEach, describe, expect, it } from "@jest/globals";

import type { ClassRuntimeSpec, Provision } from "#api/oaas/v1alpha1/index.ts";
import { CLASS_RUNTIME, ENVIRONMENT, ODGM_COLLECTION } from "#api/oaas/v1alpha1/index.ts";
import { COLLECTIONS, KNATIVE_SERVICES, RUNTIMES } from "#controllers/class-runtime/observe.ts";
import { classRuntimeController } from "#controllers/class-runtime/reconcile.ts";
import { ISSUERS } from "#controllers/issuer/observe.ts";
import { SERVICE_NAME_LABEL, type FunctionUrlSettings } from "#controllers/objects/index.ts";
import { keyOf, KINDS, Manager } from "#controllers/runtime/index.ts";
import {
  FakeApiServer,
  FakeClock,
  memoryLogger,
  seededRng,
} from "#controllers/runtime/testing/index.ts";

import { AddressBook } from "./addresses.ts";
import type { MemberClient } from "./grpc/member-client.ts";
import { MemberPool } from "./grpc/member-pool.ts";
import { ClusterIssuer } from "./issuers/cluster-issuer.ts";
import { Routing } from "./routing.ts";

const KEY = { namespace: "shop", name: "cart" };
const RESTRICTED = { restrictFunctionUrls: true, functionHosts: ["listed.test", "10.1.0.0/16"] };
const IMAGE = { image: "f:1" };

let stop: () => Promise<void>;
afterEach(() => stop());

function start(functionUrls: FunctionUrlSettings) {
  const clock = new FakeClock();
  const kinds = [CLASS_RUNTIME, ODGM_COLLECTION, ENVIRONMENT, ISSUERS, KNATIVE_SERVICES];
  const server = new FakeApiServer({ clock, kinds });
  const [log, namespace] = [memoryLogger(), "oaas-system"];
  const world = { cluster: server, logger: log, clock, timers: clock, rng: seededRng(1) };
  const manager = new Manager({ name: "operator", identity: "pod-0", ...world });
  manager.add(classRuntimeController({ systemNamespace: namespace, ...functionUrls }));
  const routing = new Routing({
    manager,
    namespace,
    clusterUid: "uid",
    pool: new MemberPool<MemberClient>(() => {
      throw new Error("there are no members");
    }),
    addresses: new AddressBook(manager, namespace, log),
    clusterIssuer: new ClusterIssuer(manager.client, clock, log),
    functionUrls,
    log,
  });
  const stopping = new AbortController();
  const running = [manager.run(stopping.signal), routing.keep(stopping.signal)];
  stop = async () => {
    stopping.abort();
    await clock.advance(40_000);
    await Promise.all(running);
  };
  const pass = async (): Promise<void> => {
    await clock.advance(5_000);
    // The table is computed in the next turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
  };
  const status = () => server.read(RUNTIMES, KEY)?.status;
  return {
    server,
    pass,
    status,
    stalled: () => status()?.conditions?.find(({ type }) => type === "Stalled"),
    route: () => routing.table.current()?.clss[0]?.functions[0],
    deploy: (provision: Provision, more: Partial<ClassRuntimeSpec> = {}): Promise<void> => {
      const spec = { class: "shop.Cart", addons: [], functions: [{ name: "f", provision }] };
      const head = { apiVersion: "oaas.io/v1alpha1", kind: "ClassRuntime", metadata: KEY };
      const runtime = { ...head, spec: { ...spec, ...more } };
      server.userApply(RUNTIMES, runtime);
      return pass();
    },
  };
}

it.each([
  ["open", "unrestricted", undefined, true],
  ["open", "unrestricted", false, false],
  ["open", "restricted", undefined, false],
  ["open", "restricted", true, true],
  ["protected", "unrestricted", undefined, false],
  ["protected", "restricted", true, true],
])("%s, %s, staticCredential %s: gets a credential: %s", async (access, mode, given, want) => {
  const { server, deploy, route } = start(mode === "restricted" ? RESTRICTED : {});
  const opted = given === undefined ? {} : { staticCredential: given };
  const provision = { staticUrl: "http://listed.test", ...opted };
  const rules = access === "open" ? {} : { allow: { call: "true" } };
  const resolvedClass = { functions: [{ name: "f" }], ...rules };
  await deploy(provision, { resolvedClass });
  expect(route()?.external).toBe(!want);
  await deploy(provision, { resolvedClass, addons: ["Odgm"] });
  const routes = server.readAll(COLLECTIONS)[0]?.spec.routes;
  expect(routes?.map(({ external = false }) => external)).toEqual([!want]);
});

it("confines nothing without the restriction", async () => {
  const { deploy, route, stalled } = start({});
  await deploy({ staticUrl: "http://other.test" });
  expect(route()?.url).toBe("http://other.test");
  expect([route()?.confinement, stalled()]).toEqual([undefined, undefined]);
});

describe("with the restriction", () => {
  it("an unlisted staticUrl is refused, unless data pods can call it", async () => {
    const { deploy, route, stalled, status } = start(RESTRICTED);
    await deploy({ staticUrl: "http://other.test" });
    expect(route()?.confinement?.refusal).toMatch(/does not call other.test: .*--function-hosts/);
    expect(status()?.functions).toMatchObject([{ condition: "Down", ready: false }]);
    expect(stalled()).toMatchObject({
      reason: "FunctionUrlRefused",
      message: `function f: provision.staticUrl: ${route()?.confinement?.refusal ?? ""}`,
    });
    await deploy({ staticUrl: "http://listed.test" });
    expect(route()?.confinement).toMatchObject({ refusal: "", ranges: ["10.1.0.0/16"] });
    expect(stalled()).toBeUndefined();
    await deploy({ staticUrl: "http://other.test" }, { addons: ["Odgm"] });
    expect(status()?.functions).toMatchObject([{ condition: "Running", ready: true }]);
  });

  it("a Service is called at its cluster IP while Kubernetes computes its endpoints", async () => {
    const { server, deploy, pass, route, status } = start(RESTRICTED);
    await deploy({ deployment: IMAGE });
    const key = keyOf(server.readAll(KINDS.Service)[0] ?? {});
    const addSlice = (name: string, managedBy: string): void => {
      const manager = { "endpointslice.kubernetes.io/managed-by": managedBy };
      const metadata = { ...KEY, name, labels: { [SERVICE_NAME_LABEL]: key.name, ...manager } };
      const head = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata };
      server.userApply(KINDS.EndpointSlice, head);
    };
    server.userPatch(KINDS.Service, key, { spec: { clusterIP: "10.96.0.7" } });
    addSlice("computed", "endpointslice-controller.k8s.io");
    await pass();
    expect(route()?.confinement).toMatchObject({ refusal: "", address: "10.96.0.7" });

    addSlice("hand-made", "someone");
    await pass();
    const refused = { refusal: expect.stringContaining("hand-made endpoints"), address: "" };
    expect(route()?.confinement).toMatchObject(refused);
    expect(status()?.functions?.[0]?.message).toBe(route()?.confinement?.refusal);
    server.userDelete(KINDS.EndpointSlice, { ...KEY, name: "hand-made" });
    await pass();
    expect(route()?.confinement?.address).toBe("10.96.0.7");
    expect(status()?.functions?.[0]?.reason).not.toBe("FunctionUrlRefused");
  });

  it("an edited Service is refused while a refused spec keeps the entry of its class", async () => {
    const { server, deploy, pass, route, stalled } = start(RESTRICTED);
    await deploy({ deployment: IMAGE });
    const key = keyOf(server.readAll(KINDS.Service)[0] ?? {});
    server.userPatch(KINDS.Service, key, { spec: { clusterIP: "10.96.0.7" } });
    await deploy({ deployment: IMAGE }, { disabledFunctions: ["unknown"] });
    expect([stalled()?.reason, route()?.confinement?.address]).toEqual(["Invalid", "10.96.0.7"]);
    const spec = { type: "ExternalName", externalName: "other.test", clusterIP: null };
    server.userPatch(KINDS.Service, key, { spec });
    await pass();
    expect(route()?.confinement?.refusal).toMatch(/lacks a cluster IP/);
  });

  it.each([
    [["Odgm"], "Knative"],
    [[], "Deployment"],
  ] as const)("a Knative function with the addons %j runs on %s", async (addons, workload) => {
    const { deploy, status } = start(RESTRICTED);
    await deploy({ knative: IMAGE }, { addons, templateHint: "Knative" });
    expect(status()?.functions).toMatchObject([{ workload }]);
  });
});

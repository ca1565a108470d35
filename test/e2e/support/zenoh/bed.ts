// The chart's router on the test cluster, and the class home.Lamp in an Environment that names it.
import { UnpackedRelease } from "#test/integration/release/unpacked.ts";

import { waitCondition } from "../kube.ts";
import { loadToolImage } from "../tool-image.ts";
import { openWorld, type World } from "../world.ts";
import { ensureBridge } from "./bridge.ts";
import { LAMP } from "./lamp.ts";

const NAME = "e2e-zenoh";
const API_VERSION = "oaas.io/v1alpha1";

/** A router that serves home.Lamp. */
export interface ZenohBed {
  /** The remote API, as this machine reaches it. */
  readonly url: string;
  restartRouter(): Promise<unknown>;
  /** Gives the class rules. */
  protect(): Promise<void>;
  dispose(): Promise<void>;
}

/** Installs everything, and waits until the class is ready. */
export async function openZenohBed(): Promise<ZenohBed> {
  const world = await openWorld(NAME);
  const { cluster, kube, system } = world;
  const router = await renderRouter(world);
  const dispose = async (): Promise<void> => {
    await world.dispose();
    await kube.run("delete", "environments.oaas.io", NAME, "--ignore-not-found");
    await cluster.kubectl(["delete", "--ignore-not-found", "-f", "-"], { input: router });
  };
  try {
    await system.apply(router);
    await system.patch("service", "zenoh", { spec: { type: "NodePort" } });
    await system.run("rollout", "status", "deployment/zenoh", "--timeout=120s");
    const spec = { zenohRouters: ["zenoh.oaas-system.svc:7447"] };
    await kube.apply(
      JSON.stringify({
        apiVersion: API_VERSION,
        kind: "Environment",
        metadata: { name: NAME },
        spec,
      }),
    );
    await kube.apply(packageOf({}));
    await waitCondition(
      kube,
      { kind: "opackage", name: "home" },
      { type: "Ready", status: "True" },
      240_000,
    );
  } catch (cause: unknown) {
    // Later suites must not be placed in this Environment. The pods stay for their logs.
    await kube.run("delete", "environments.oaas.io", NAME, "--ignore-not-found", "--wait=false");
    throw cause;
  }
  const path = 'jsonpath={.spec.ports[?(@.name=="remote-api")].nodePort}';
  const port = await system.run("get", "service", "zenoh", "-o", path);
  return {
    url: `ws://${new URL(world.gateway.url).hostname}:${port.trim()}`,
    restartRouter: () => system.run("delete", "pods", "-l", "app.kubernetes.io/name=zenoh"),
    protect: () => kube.apply(packageOf({ allow: { call: "true" } })),
    dispose,
  };
}

async function renderRouter({ cluster }: World): Promise<string> {
  const programs = [await ensureBridge()];
  const image = await loadToolImage(cluster, { name: "zenoh", programs, entrypoint: programs });
  const release = await UnpackedRelease.make();
  try {
    const values = await release.writeValues({ zenoh: { enabled: true, remoteApi: true, image } });
    return await release.template(
      "-n",
      "oaas-system",
      "-f",
      values,
      "--show-only",
      "templates/zenoh.yaml",
    );
  } finally {
    await release.remove();
  }
}

function packageOf(settings: object): string {
  // The nodes have few disks of the default size.
  const classes = [
    { name: "Lamp", code: { source: LAMP }, storage: { size: "128Mi" }, ...settings },
  ];
  const options = [{ name: "zenoh_event_publish", value: "true" }];
  const deployments = [
    {
      name: "lamp",
      class: "Lamp",
      environments: [NAME],
      partitions: 2,
      options,
      deletionPolicy: "Delete",
    },
  ];
  const spec = { durableCalls: "Hold", classes, deployments };
  return JSON.stringify({
    apiVersion: API_VERSION,
    kind: "OPackage",
    metadata: { name: "home" },
    spec,
  });
}

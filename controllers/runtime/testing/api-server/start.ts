// A real kube-apiserver with etcd for the tests of an operator, like envtest of controller-runtime.
import type { CustomResourceDefinition } from "kubernetes-types/apiextensions/v1.js";

import { createMetrics } from "../../base/metrics.ts";
import { systemClock, systemRng, systemTimers } from "../../base/timers.ts";
import { Client } from "../../client/client.ts";
import type { InlineConfig } from "../../client/config.ts";
import { openCredentials } from "../../client/credentials.ts";
import { RestClient } from "../../client/rest-client.ts";
import { UndiciTransport } from "../../client/undici-transport.ts";
import { defineKind, keyOf, type KubeObject } from "../../kinds/kind.ts";
import { memoryLogger } from "../memory-logger.ts";
import { readCrds } from "./crd-files.ts";
import { Daemons } from "./daemons.ts";

/** The options of {@link startApiServer}. */
export interface ApiServerOptions {
  /** The CRDs to install: paths of files or folders, or objects. Other kinds in files are skipped. */
  readonly crds?: readonly (string | object)[];
}

/** A running API server. `await using` stops it at the end of the block. */
export interface TestApiServer extends AsyncDisposable {
  /** An administrator's access, for the option `cluster` of a Manager or of `startWebhooks`. */
  readonly cluster: InlineConfig;
  /** The path of a kubeconfig with the same access, for kubectl and other programs. */
  readonly kubeconfig: string;
  /** A client with the same access. */
  readonly client: Client;
  /** Ends both programs and removes their files. It may be called again. */
  readonly stop: () => Promise<void>;
}

const CRD = defineKind<CustomResourceDefinition>({
  group: "apiextensions.k8s.io",
  version: "v1",
  kind: "CustomResourceDefinition",
  plural: "customresourcedefinitions",
  namespaced: false,
});

/**
 * Starts kube-apiserver and etcd, and resolves once the CRDs are served. The server listens on a
 * free port of 127.0.0.1, needs no root, and ends with this process at the latest. It has no
 * controllers and no nodes, so pods do not run and deleting a parent leaves its children.
 *
 * The programs come from the folder `KUBEBUILDER_ASSETS` if that is set. Otherwise they come from
 * `~/.cache/oaas-operator` or `PATH`, or on Linux are downloaded once from their official releases.
 *
 * @example
 * ```ts
 * import { KINDS } from "oaas-operator/runtime";
 * import { startApiServer } from "oaas-operator/runtime/testing";
 *
 * await using server = await startApiServer({ crds: ["crds"] });
 * console.log(await server.client.list(KINDS.ConfigMap));
 * ```
 */
export async function startApiServer(options: ApiServerOptions = {}): Promise<TestApiServer> {
  const crds: object[] = [];
  for (const one of options.crds ?? [])
    crds.push(...(typeof one === "string" ? await readCrds(one) : [one]));
  // The certificate library is slow to load, and simulations do not need it.
  const { startControlPlane } = await import("./control-plane.ts");
  const daemons = new Daemons();
  let transport: UndiciTransport | undefined;
  const stop = async (): Promise<void> => {
    await daemons.stop();
    await transport?.close();
  };
  try {
    const { cluster, kubeconfig } = await startControlPlane(daemons);
    const credentials = openCredentials(cluster, () => performance.now());
    transport = new UndiciTransport({ credentials, userAgent: "test" });
    const world = { clock: systemClock, timers: systemTimers, rng: systemRng };
    const client = new Client(
      new RestClient({ transport, world, logger: memoryLogger(), metrics: createMetrics() }),
    );
    // /readyz succeeds shortly before the namespaces exist.
    for (const path of [
      "/readyz",
      "/api/v1/namespaces/default",
      "/api/v1/namespaces/kube-system",
    ]) {
      await whenServed(daemons, transport, path);
    }
    for (const crd of crds) await install(daemons, client, crd);
    return { cluster, kubeconfig, client, stop, [Symbol.asyncDispose]: stop };
  } catch (cause: unknown) {
    await stop();
    throw cause;
  }
}

/** Uses the transport, because the client's pauses between retries would delay the start. */
function whenServed(daemons: Daemons, transport: UndiciTransport, path: string): Promise<void> {
  return daemons.waitFor("kube-apiserver", async () => {
    const { status } = await transport.request({ method: "GET", path });
    if (status !== 200) throw new Error(`${path} answers ${status}`);
  });
}

/** Applies a CRD, and waits until discovery lists its kind, as kubectl needs it. */
async function install(daemons: Daemons, client: Client, crd: object): Promise<void> {
  // The API server validates the object.
  const applied = await client.apply(CRD, crd as KubeObject, { fieldManager: "test" });
  const { group, names, versions } = applied.spec;
  await daemons.waitFor(applied.metadata.name, async () => {
    const conditions = (await client.get(CRD, keyOf(applied)))?.status?.conditions ?? [];
    const failed = conditions.find(({ status }) => status === "False");
    if (failed?.type === "NamesAccepted") throw new Error(failed.message);
    for (const { name } of versions.filter(({ served }) => served)) {
      const listed = JSON.stringify(await client.getDocument(`/apis/${group}/${name}`));
      if (!listed.includes(`"name":"${names.plural}"`)) throw new Error(`${name} is not served`);
    }
  });
}

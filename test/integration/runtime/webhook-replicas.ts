// An installed operator without a kubelet. Replicas run in this process with only the derived
// rights, and a TCP proxy on loopback does the work of their Service.
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { connect, createServer, type AddressInfo, type Server } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";

import { parse } from "yaml";

import { openCredentials } from "#controllers/runtime/client/credentials.ts";
import { UndiciTransport } from "#controllers/runtime/client/undici-transport.ts";
import {
  KINDS,
  Manager,
  type Client,
  type KubeconfigFile,
  type KubeObject,
  type PermissionRule,
} from "#controllers/runtime/index.ts";
import {
  ALARM_CRD,
  ALARM_V1,
  alarmAdmission,
  alarmConversion,
} from "#controllers/runtime/testing/alarms.ts";
import { memoryLogger } from "#controllers/runtime/testing/index.ts";
import {
  renderWebhooks,
  serveWebhooks,
  type WebhookOptions,
} from "#controllers/runtime/webhooks/index.ts";
import { CONFIGURATIONS, CRD } from "#controllers/runtime/webhooks/registrations.ts";
import { waitUntil } from "#test/support/wait.ts";

/** An administrator's access to an API server. */
export interface Admin {
  readonly cluster: KubeconfigFile;
  readonly client: Client;
}

const host = "127.0.0.1";
const [name, namespace] = ["alarms", "default"];
const webhooks = [alarmAdmission, alarmConversion];

interface Replica {
  readonly manager: Manager;
  readonly port: number;
  stop(): Promise<void>;
}

/** The replicas of the operator "alarms" behind their Service. */
export class Replicas {
  /** The replicas that get new connections, in turn. */
  readonly ready: Replica[] = [];
  /** The CRD and the webhook configurations, as they were applied. */
  registrations: readonly KubeObject[] = [];
  readonly #started: Replica[] = [];
  #cluster: KubeconfigFile = { kind: "kubeconfig", path: "" };
  #turn = 0;
  readonly #proxy = createServer((socket) => {
    const replica = this.ready[this.#turn++ % this.ready.length];
    if (replica === undefined) socket.destroy();
    else pipeline(socket, connect(replica.port, host), socket, () => socket.destroy());
  });

  async install(server: Admin): Promise<void> {
    const port = await listen(this.#proxy);
    const rendered = renderWebhooks({
      name,
      namespace,
      webhooks,
      selector: { name },
      crds: [ALARM_CRD],
    });
    const text = JSON.stringify([...rendered.objects, ...rendered.crds]).replaceAll(
      '"port":443',
      `"port":${port}`,
    );
    const [service, ...registrations] = JSON.parse(text) as [KubeObject, ...KubeObject[]];
    this.registrations = registrations;
    const local = { ...service, spec: { type: "ExternalName", externalName: host } };
    const cache = {
      apiGroups: [ALARM_V1.group, KINDS.Lease.group],
      resources: [ALARM_V1.plural, KINDS.Lease.plural],
      verbs: ["list", "watch"],
    };
    const objects = [local, ...rbacOf([...rendered.permissions, cache]), ...registrations];
    for (const kind of [...Object.values(KINDS), ...Object.values(CONFIGURATIONS), CRD]) {
      for (const object of objects.filter((one) => one.kind === kind.kind)) {
        await server.client.apply<object>(kind, object, { fieldManager: "user" });
      }
    }
    this.#cluster = await accessOf(server);
  }

  /** Starts a replica whose cache needs the conversion. It gets connections once it is ready. */
  async start(options: Partial<WebhookOptions> = {}): Promise<Replica> {
    const spare = createServer();
    const port = await listen(spare);
    await once(spare.close(), "close");
    const cluster = this.#cluster;
    // The replicas may not write this Lease, so none of them ever leads.
    const leaderElection = { leaseName: name, leaseNamespace: namespace };
    const manager = new Manager({
      name,
      identity: String(port),
      cluster,
      leaderElection,
      logger: memoryLogger(),
      health: { host, port: 0 },
    });
    const view = manager.view([{ kind: ALARM_V1 }]);
    serveWebhooks(manager, {
      webhooks,
      namespace,
      listen: { host, port },
      drainMs: 1_000,
      ...options,
    });
    const end = new AbortController();
    const running = manager.run(end.signal);
    const stop = async (): Promise<void> => {
      end.abort();
      // A Service learns of a stop only after the pod does.
      await delay(200);
      if (this.ready.includes(replica)) this.ready.splice(this.ready.indexOf(replica), 1);
      await running;
    };
    const replica = { manager, port, stop };
    this.#started.push(replica);
    await waitUntil(
      async () => {
        const response = await fetch(`http://${host}:${manager.healthPort}/readyz`);
        const text = await response.text();
        if (!response.ok) throw new Error(text);
        return true;
      },
      { what: "readiness", deadlineMs: 20_000 },
    );
    this.ready.push(replica);
    await waitUntil(() => view.whenSynced().then(() => true), {
      what: "the cache",
      deadlineMs: 20_000,
    });
    return replica;
  }

  async stopAll(): Promise<void> {
    await Promise.all(this.#started.splice(0).map((one) => one.stop()));
  }

  async close(): Promise<void> {
    await this.stopAll();
    await once(this.#proxy.close(), "close");
  }
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, host), "listening");
  return (server.address() as AddressInfo).port;
}

function rbacOf(permissions: readonly PermissionRule[]): readonly KubeObject[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const subjects = [{ kind: "ServiceAccount", name, namespace }];
  const grants = permissions.flatMap(({ scope: _scope, namespaces, ...rule }, at) => {
    const kind = namespaces === undefined ? "ClusterRole" : "Role";
    const metadata = { name: `${name}-${at}`, namespace: namespaces?.[0] ?? "" };
    const head = { apiVersion: `${apiGroup}/v1`, metadata };
    return [
      { ...head, kind, rules: [rule] },
      {
        ...head,
        kind: `${kind}Binding`,
        subjects,
        roleRef: { apiGroup, kind, name: metadata.name },
      },
    ];
  });
  return [{ apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } }, ...grants];
}

/** The access of the operator's service account. */
async function accessOf(server: Admin): Promise<KubeconfigFile> {
  const credentials = openCredentials(server.cluster, () => performance.now());
  const transport = new UndiciTransport({ credentials, userAgent: name });
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`;
  const { body } = await transport.request({ method: "POST", path, body: { spec: {} } });
  await transport.close();
  const { token } = (body as { status: { token: string } }).status;
  const config = parse(await readFile(server.cluster.path, "utf8")) as {
    users: [{ user: object }];
  };
  config.users[0].user = { token };
  const file = `${server.cluster.path}.${name}`;
  await writeFile(file, JSON.stringify(config));
  return { kind: "kubeconfig", path: file };
}

// The files and command lines of a test API server. etcd listens on sockets in the private folder,
// so it needs no ports, and other users of the machine cannot reach it.
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { access, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";

import {
  createAuthority,
  defaultAuthorityPolicy,
  issueLeaf,
} from "../../certificates/authority.ts";
import type { InlineConfig } from "../../client/config.ts";
import type { Daemons } from "./daemons.ts";
import { findPrograms } from "./programs.ts";

const HOST = "127.0.0.1";
/** etcd requires the form HOST:PORT for the name of a socket file. */
const ETCD_SOCKET = "etcd:0";

const ETCD_ARGS = [
  "--data-dir=data",
  `--listen-client-urls=unix://${ETCD_SOCKET}`,
  `--advertise-client-urls=unix://${ETCD_SOCKET}`,
  "--listen-peer-urls=unix://peer:0",
  "--unsafe-no-fsync",
  "--log-level=error",
];

const API_SERVER_ARGS = [
  `--etcd-servers=unix://${ETCD_SOCKET}`,
  `--bind-address=${HOST}`,
  `--advertise-address=${HOST}`,
  "--endpoint-reconciler-type=none",
  "--service-cluster-ip-range=10.0.0.0/16",
  // A webhook behind a Service then fails at once, instead of dialling an address of that range.
  "--enable-aggregator-routing",
  "--tls-cert-file=tls.crt",
  "--tls-private-key-file=tls.key",
  "--token-auth-file=tokens.csv",
  "--authorization-mode=RBAC",
  "--service-account-key-file=accounts.key",
  "--service-account-signing-key-file=accounts.key",
  "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
  // No controller creates the default ServiceAccount, which pods would need.
  "--disable-admission-plugins=ServiceAccount",
  "--allow-privileged",
];

/** Starts etcd and the API server, which is not ready yet. Returns an administrator's access. */
export async function startControlPlane(
  daemons: Daemons,
): Promise<{ readonly cluster: InlineConfig; readonly kubeconfig: string }> {
  const programs = await findPrograms();
  const write = (name: string, text: string | Buffer): Promise<void> =>
    writeFile(join(daemons.folder, name), text, { mode: 0o600 });
  const authority = await createAuthority(defaultAuthorityPolicy, Date.now());
  const leaf = await issueLeaf(authority, { host: HOST }, defaultAuthorityPolicy, Date.now());
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const token = randomUUID();
  await write("tls.crt", leaf.certificatePem);
  await write("tls.key", leaf.privateKeyPem);
  await write("accounts.key", privateKey.export({ type: "sec1", format: "pem" }));
  await write("tokens.csv", `${token},admin,admin,system:masters\n`);
  daemons.start(programs.etcd, ETCD_ARGS);
  await daemons.waitFor("etcd", () => access(join(daemons.folder, ETCD_SOCKET)));
  const port = await freePort();
  const [server, ca] = [`https://${HOST}:${port}`, authority.certificatePem];
  await write("kubeconfig", renderKubeconfig(server, ca, token));
  daemons.start(programs.apiServer, [...API_SERVER_ARGS, `--secure-port=${port}`]);
  return {
    cluster: { kind: "inline", server, ca, token },
    kubeconfig: join(daemons.folder, "kubeconfig"),
  };
}

function renderKubeconfig(server: string, ca: string, token: string): string {
  const name = "test";
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name } }],
    clusters: [{ name, cluster: { server, "certificate-authority-data": btoa(ca) } }],
    users: [{ name, user: { token } }],
  });
}

/** kube-apiserver cannot choose a port itself. */
async function freePort(): Promise<number> {
  const server = createServer().listen(0, HOST);
  await once(server, "listening");
  const address = server.address();
  assert(typeof address === "object" && address !== null, "a listening server has no port");
  await once(server.close(), "close");
  return address.port;
}

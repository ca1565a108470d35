// nginx as a pod in front of the gateway, with the configuration of docs/guides/proxies.md.
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import type { Cluster } from "#hack/cluster/index.ts";
import { ensureDebianServer } from "#test/support/debian-programs.ts";

import { loadToolImage } from "../tool-image.ts";
import { INGRESS, openTeam, restrictedPod } from "./company.ts";
import { policy } from "./policy.ts";

const GUIDE = join(import.meta.dirname, "../../../../docs/guides/proxies.md");
const PORT = 8000;

/** The guide's block on a port without TLS, which needs no privilege and no certificate. */
async function configuration(): Promise<string> {
  const shown = /```nginx\n([^`]*)/.exec(await readFile(GUIDE, "utf8"))?.[1];
  assert(shown !== undefined, "the guide configures nginx");
  const block = shown.replace(/listen .*;/, `listen ${PORT};`).replaceAll(/ssl_certificate.*/g, "");
  const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path /tmp;`,
  );
  const main = "daemon off; master_process off; pid /tmp/nginx.pid; error_log stderr;";
  return `${main}\nevents {}\nhttp {\naccess_log off;\n${folders.join("\n")}\n${block}}\n`;
}

/** Starts nginx in its own namespace, and returns its URL. */
export async function startNginx(cluster: Cluster): Promise<string> {
  const { path } = await ensureDebianServer("nginx");
  const image = await loadToolImage(cluster, { name: "nginx", programs: [path] });
  const kube = await openTeam(cluster, INGRESS);
  const rules = { ingress: [{ ports: [{ port: PORT }] }], egress: [{}] };
  await kube.apply(policy("nginx", { app: "nginx" }, rules));
  await kube.run(
    "create",
    "configmap",
    "nginx",
    `--from-literal=nginx.conf=${await configuration()}`,
  );
  const container = {
    image,
    command: [path, "-e", "stderr", "-c", "/config/nginx.conf"],
    volumeMounts: [{ name: "config", mountPath: "/config" }],
    readinessProbe: { httpGet: { path: "/readyz", port: PORT }, periodSeconds: 1 },
  };
  await kube.apply(
    restrictedPod("nginx", container, [{ name: "config", configMap: { name: "nginx" } }]),
  );
  await kube.run("wait", "pod/nginx", "--for=condition=Ready", "--timeout=240s");
  return `http://${await kube.run("get", "pod/nginx", "-o", "jsonpath={.status.podIP}")}:${PORT}`;
}

// Real proxies on loopback, with the configurations of docs/guides/proxies.md. Only addresses and
// the paths of certificates are replaced.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { assert } from "#api/base/index.ts";
import { startDaemon } from "#test/support/daemon.ts";
import { ensureDebianServer } from "#test/support/debian-programs.ts";
import { freePort } from "#test/support/free-ports.ts";

import type { ServerCertificate } from "./server-certificate.ts";

const GUIDE = join(import.meta.dirname, "../../../../docs/guides/proxies.md");

/** The names of the programs, and of their code blocks in the guide. */
export const PROXIES = ["nginx", "haproxy"] as const;

/** A proxy that serves TLS. */
export interface Proxy {
  readonly port: number;
  readonly stop: () => Promise<void>;
}

/** Returns the configuration of a single nginx process that keeps its files in `folder`. */
function nginxFile(block: string, folder: string): string {
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${folder};`,
  );
  const main = `daemon off; master_process off; pid ${folder}/nginx.pid; error_log stderr;`;
  return `${main}\nevents {}\nhttp {\naccess_log off;\n${paths.join("\n")}\n${block}}\n`;
}

/** Starts a proxy in front of the gateway's public port, which is on loopback by default. */
export async function startProxy(
  name: (typeof PROXIES)[number],
  given: {
    readonly folder: string;
    readonly gatewayHost?: string;
    readonly publicPort: number;
    readonly tls: ServerCertificate;
  },
): Promise<Proxy> {
  const { folder, publicPort, tls } = given;
  const shown = new RegExp(`\`\`\`${name}\n([^\`]*)`).exec(await readFile(GUIDE, "utf8"))?.[1];
  assert(shown !== undefined, `the guide configures ${name}`);
  const [host, port] = ["127.0.0.1", await freePort()];
  const block = shown
    .replaceAll("gateway.oaas-system.svc:8081", `${given.gatewayHost ?? host}:${publicPort}`)
    .replace(/ :?443 /, ` ${host}:${port} `)
    .replaceAll("/etc/oaas", folder);
  assert(!/\.svc|[ :]443 /.test(block), "every address of the guide is replaced");
  const file = join(folder, `${name}.conf`);
  await writeFile(file, name === "nginx" ? nginxFile(block, folder) : block);
  await writeFile(join(folder, "tls.crt"), tls.cert);
  await writeFile(join(folder, "tls.key"), tls.key);
  await writeFile(join(folder, "tls.pem"), `${tls.cert}\n${tls.key}`);
  const { path, env } = await ensureDebianServer(name);
  const args = name === "nginx" ? ["-e", "stderr", "-c", file] : ["-db", "-f", file];
  const logPath = join(folder, `${name}.log`);
  return { port, stop: await startDaemon({ argv: [path, ...args], env, logPath, host, port }) };
}

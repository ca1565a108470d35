// Reads a kubeconfig that someone else wrote, such as one in a Secret. A plugin would run a program
// in the operator's pod, and a file path would send the operator's own token to any server, so only
// the listed fields are accepted. Messages never quote a credential.

import { createSecureContext } from "node:tls";

import { parseDocument } from "yaml";

import type { InlineConfig } from "./config.ts";
import { contextOf, KubeconfigError, text, type Fields } from "./kubeconfig.ts";

const ACCEPTED = {
  cluster: ["server", "certificate-authority-data", "tls-server-name"],
  user: ["token", "client-certificate-data", "client-key-data"],
} as const;

/** Fields that tools add and that change nothing here. */
const IGNORED: readonly string[] = ["extensions", "disable-compression"];

/** The current context of a kubeconfig. Throws KubeconfigError, which names field and fix. */
export function parseInlineKubeconfig(source: string): InlineConfig {
  const { cluster, user } = contextOf(parseYaml(source), undefined);
  refuseOthers("cluster", cluster);
  refuseOthers("user", user);
  const server = text(cluster, "server") ?? "";
  if (!/^https:\/\/[^\s?#@]+$/.test(server) || !URL.canParse(server)) {
    throw new KubeconfigError("cluster.server must be a URL such as https://HOST:6443");
  }
  const token = text(user, "token")?.trim();
  if (token !== undefined && !/^[!-~]+$/.test(token)) {
    throw new KubeconfigError("user.token has spaces or characters that are not ASCII");
  }
  const ca = pem(cluster, "certificate-authority-data");
  const tlsServerName = text(cluster, "tls-server-name");
  const pair = clientPair(user);
  if (token === undefined && pair === undefined) {
    throw new KubeconfigError("user needs token, or client-certificate-data and client-key-data");
  }
  return {
    kind: "inline",
    server,
    ...(ca === undefined ? {} : { ca }),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    ...(token === undefined ? {} : { token }),
    ...pair,
  };
}

/** The parser's own messages quote the faulty line, which may hold a credential. */
function parseYaml(source: string): unknown {
  const document = parseDocument(source);
  const [error] = document.errors;
  if (error !== undefined) {
    throw new KubeconfigError(`line ${error.linePos?.[0].line ?? 1} is not valid YAML`);
  }
  try {
    return document.toJS({ maxAliasCount: 0 });
  } catch (cause) {
    throw new KubeconfigError("YAML aliases are not accepted", { cause });
  }
}

function refuseOthers(what: keyof typeof ACCEPTED, fields: Fields): void {
  const accepted: readonly string[] = ACCEPTED[what];
  for (const [name, value] of Object.entries(fields)) {
    const isUnset = value === null || value === "" || value === false;
    if (isUnset || accepted.includes(name) || IGNORED.includes(name)) continue;
    const shown = /^[\w-]{1,32}$/.test(name) ? `${what}.${name}` : `a field of ${what}`;
    throw new KubeconfigError(`${shown} is not accepted; use only ${accepted.join(", ")}`);
  }
}

function clientPair(user: Fields): { clientCertificate: string; clientKey: string } | undefined {
  const cert = pem(user, "client-certificate-data");
  const key = pem(user, "client-key-data");
  if (cert === undefined && key === undefined) return undefined;
  const problem = "client-certificate-data and client-key-data must be a certificate and its key";
  if (cert === undefined || key === undefined) throw new KubeconfigError(problem);
  try {
    createSecureContext({ cert, key });
  } catch (cause) {
    throw new KubeconfigError(problem, { cause });
  }
  return { clientCertificate: cert, clientKey: key };
}

function pem(fields: Fields, name: string): string | undefined {
  const encoded = text(fields, name);
  if (encoded === undefined) return undefined;
  const decoded = Buffer.from(encoded, "base64").toString();
  if (!decoded.includes("-----BEGIN ")) throw new KubeconfigError(`${name} must be PEM in base64`);
  return decoded;
}

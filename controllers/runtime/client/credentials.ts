// Turns a ClusterConfig into connection credentials and keeps them fresh, because tokens and CAs
// are rotated while the process runs. Files are read at most once per `REFRESH_MS`, and at once
// after a 401 or a failed connection, which a replaced CA can cause.

import { readFile } from "node:fs/promises";

import type { KubeConfig } from "@kubernetes/client-node";

import { assertNever } from "#api/base/index.ts";

import type { ClusterConfig, InClusterConfig, KubeconfigFile } from "./config.ts";
import { ExecPlugin, type ExecCredential } from "./exec-plugin.ts";
import { readKubeconfigFile, type KubeconfigAccess } from "./kubeconfig.ts";

/** The current address and credentials of an API server. */
export interface Access {
  /** `https://host:port` without a trailing slash, optionally with a path prefix. */
  readonly server: string;
  readonly tls: TlsMaterial;
  /** Value of the Authorization header. */
  readonly authorization?: string;
}

/** The TLS settings of a connection, in PEM. Absent fields use the system's defaults. */
export interface TlsMaterial {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
  readonly rejectUnauthorized?: boolean;
}

/** Current credentials of one cluster. Safe for concurrent use; reads are shared. */
export interface Credentials {
  /** Rejects with the file system's or the plugin's error. */
  current(): Promise<Access>;
  /**
   * Makes the next `current` read the credentials again. `Refused`: the server answered 401, so
   * plugins are run again too. `Unreachable`: no connection could be made.
   */
  invalidate(why: "Refused" | "Unreachable"): void;
}

/**
 * Interval for rereading the token, as in client-go. A pod's token lasts an hour, and is replaced
 * after 80 % of that.
 */
const REFRESH_MS = 60_000;

/** Called after every read of files or of a plugin, with `error` if the read failed. */
export type ReadListener = (error: unknown) => void;

/** Credentials for any {@link ClusterConfig}. `monotonicMs` is the clock for refreshing. */
export function openCredentials(
  config: ClusterConfig,
  monotonicMs: () => number,
  onRead: ReadListener = () => undefined,
): Credentials {
  switch (config.kind) {
    case "inline": {
      const access: Access = {
        server: config.server.replace(/\/+$/, ""),
        tls: {
          ...(config.ca === undefined ? {} : { ca: config.ca }),
          ...(config.clientCertificate === undefined ? {} : { cert: config.clientCertificate }),
          ...(config.clientKey === undefined ? {} : { key: config.clientKey }),
          ...(config.tlsServerName === undefined ? {} : { servername: config.tlsServerName }),
        },
        ...(config.token === undefined ? {} : { authorization: `Bearer ${config.token}` }),
      };
      return { current: () => Promise.resolve(access), invalidate: () => undefined };
    }
    case "in-cluster":
      return refreshing(() => readInCluster(config), monotonicMs, onRead);
    case "kubeconfig":
      return kubeconfigCredentials(config, monotonicMs, onRead);
    default:
      return assertNever(config);
  }
}

/**
 * Credentials from a kubeconfig that the caller holds and may still change. It is read again as
 * often as credential files are.
 */
export function heldCredentials(
  kubeConfig: () => KubeConfig,
  monotonicMs: () => number,
): Credentials {
  // The function is async so that a synchronous throw also counts as a failed read.
  return refreshing(async () => accessOf(kubeConfig()), monotonicMs);
}

/** Shares one read between callers and keeps the last good one if a refresh fails. */
function refreshing(
  read: () => Promise<Access>,
  monotonicMs: () => number,
  onRead: ReadListener = () => undefined,
): Credentials {
  let known: Access | undefined;
  let readAtMs = 0;
  let running: Promise<Access> | undefined;
  const refresh = async (): Promise<Access> => {
    // Yield first, so that `running` is set before the `finally` block clears it.
    await Promise.resolve();
    const startedAtMs = monotonicMs();
    try {
      known = await read();
      onRead(undefined);
    } catch (cause) {
      onRead(cause);
      // Keep the last good credentials while a file is being replaced. Fail only if there are none.
      if (known === undefined) throw cause;
    } finally {
      running = undefined;
    }
    readAtMs = startedAtMs;
    return known;
  };
  return {
    current(): Promise<Access> {
      if (known !== undefined && monotonicMs() - readAtMs < REFRESH_MS) {
        return Promise.resolve(known);
      }
      running ??= refresh();
      return running;
    },
    invalidate(): void {
      readAtMs = Number.NEGATIVE_INFINITY;
    },
  };
}

/**
 * Credentials from a kubeconfig file. Its exec plugin, if any, is kept across rereads of the file.
 */
function kubeconfigCredentials(
  config: KubeconfigFile,
  monotonicMs: () => number,
  onRead: ReadListener,
): Credentials {
  let plugin: { readonly text: string; readonly run: ExecPlugin } | undefined;
  const read = async (): Promise<Access> => {
    const found = await readKubeconfigFile(config.path, config.context);
    if (found.authProvider) return readByClientNode(config);
    if (found.exec === undefined) return accessFrom(found, {});
    const text = JSON.stringify(found.exec);
    if (plugin?.text !== text) {
      plugin = { text, run: new ExecPlugin(found.exec, { nowMs: () => Date.now(), monotonicMs }) };
    }
    return accessFrom(found, await plugin.run.current());
  };
  const { current, invalidate } = refreshing(read, monotonicMs, onRead);
  return {
    current,
    invalidate(why) {
      if (why === "Refused") plugin?.run.invalidate();
      invalidate(why);
    },
  };
}

function accessFrom(found: KubeconfigAccess, given: ExecCredential): Access {
  const cert = given.certificate ?? found.certificate;
  const key = given.key ?? found.key;
  const authorization = given.token === undefined ? found.authorization : `Bearer ${given.token}`;
  return {
    server: found.server.replace(/\/+$/, ""),
    tls: {
      ...(found.ca === undefined ? {} : { ca: found.ca }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(found.tlsServerName === undefined ? {} : { servername: found.tlsServerName }),
      ...(found.insecure ? { rejectUnauthorized: false } : {}),
    },
    ...(authorization === undefined ? {} : { authorization }),
  };
}

async function readInCluster(config: InClusterConfig): Promise<Access> {
  const [token, ca] = await Promise.all([
    readFile(config.tokenFile, "utf8"),
    readFile(config.caFile, "utf8"),
  ]);
  const host = config.host.includes(":") ? `[${config.host}]` : config.host;
  return {
    server: `https://${host}:${config.port}`,
    tls: { ca },
    authorization: `Bearer ${token.trim()}`,
  };
}

/** Reads a kubeconfig with client-node, which supports the retired auth providers. */
async function readByClientNode(config: KubeconfigFile): Promise<Access> {
  const { KubeConfig } = await import("@kubernetes/client-node").catch((cause: unknown) => {
    const remedy = "use an exec plugin, or run: npm install @kubernetes/client-node";
    throw new Error(`${config.path}: auth-provider needs client-node; ${remedy}`, { cause });
  });
  const kubeconfig = new KubeConfig();
  kubeconfig.loadFromFile(config.path);
  if (config.context !== undefined) kubeconfig.setCurrentContext(config.context);
  return accessOf(kubeconfig);
}

/** Resolves the kubeconfig's current context to credentials, running plugins and reading files. */
async function accessOf(kubeconfig: KubeConfig): Promise<Access> {
  const cluster = kubeconfig.getCurrentCluster();
  if (cluster === null) {
    throw new Error(`no cluster for context "${kubeconfig.getCurrentContext()}" in the kubeconfig`);
  }
  const https: Record<string, unknown> = {};
  await kubeconfig.applyToHTTPSOptions(https);
  const authorization = (https["headers"] as Record<string, string> | undefined)?.["Authorization"];
  const pem = (name: string): string | undefined => {
    const value = https[name];
    if (typeof value === "string") return value;
    return value instanceof Uint8Array ? Buffer.from(value).toString("utf8") : undefined;
  };
  const [ca, cert, key] = [pem("ca"), pem("cert"), pem("key")];
  return {
    server: cluster.server.replace(/\/+$/, ""),
    tls: {
      ...(ca === undefined ? {} : { ca }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(cluster.tlsServerName === undefined ? {} : { servername: cluster.tlsServerName }),
      ...(cluster.skipTLSVerify ? { rejectUnauthorized: false } : {}),
    },
    ...(authorization !== undefined
      ? { authorization }
      : typeof https["auth"] === "string"
        ? { authorization: `Basic ${Buffer.from(https["auth"]).toString("base64")}` }
        : {}),
  };
}

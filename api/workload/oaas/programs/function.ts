// The contract with a function container: its port, and how it reaches the objects of its class.
// The contract is upstream's (gRPC `oprc.OprcFunction` on HTTP_PORT, ODGM_SERVICE, ODGM_ENABLED).
// Unlike upstream's, the address in ODGM_SERVICE names a port that is really open.

/** The default port of a function's container, and the port of its Service. */
export const FUNCTION_PORTS = { container: 8080, service: 80 } as const;

/** Environment names that every function container gets. */
export const FUNCTION_ENV = {
  port: "HTTP_PORT",
  host: "HTTP_HOST",
  odgmService: "ODGM_SERVICE",
  odgmEnabled: "ODGM_ENABLED",
  class: "OAAS_CLASS",
  callTimeoutMs: "OAAS_CALL_TIMEOUT_MS",
  /** The version of the pod, for {@link REVISION_HEADER}. Set only for the code of a class. */
  revision: "OAAS_REVISION",
  // The next three are set only for classes with rules.
  namespace: "OAAS_NAMESPACE",
  callerCaFile: "OAAS_CALLER_CA_FILE",
  callerSigners: "OAAS_CALLER_SIGNERS",
} as const;

/**
 * The response header in which a function names its pod's `pod-template-hash`. Callers connect to a
 * Service, so nothing else tells them which version has run a call.
 */
export const REVISION_HEADER = "oaas-revision";

/**
 * The response header in which a runner names its process with a random text. By it, a caller sees
 * which of its connections lead to the same pod.
 */
export const PROCESS_HEADER = "oaas-process";

/**
 * The response header in which a runner says how many calls a caller may send beyond those that it
 * has read. Further calls should wait at the caller, where they can be ordered and withdrawn.
 */
export const WINDOW_HEADER = "oaas-window";

/**
 * The header by which a gateway tells a data pod which anonymous calls come from one client, so
 * that clients take turns at a full window. Functions do not get it.
 */
export const CLIENT_HEADER = "oaas-client";

/** Reads a revision. Returns the empty text, which means unknown, if it is absent or malformed. */
export function parseRevision(text = ""): string {
  return /^[\w.-]{1,63}$/.test(text) ? text : "";
}

/**
 * Duration of the preStop hook. A terminating pod keeps serving for this long, until new calls no
 * longer reach it.
 */
export const FUNCTION_PRE_STOP_SECONDS = 3;
/** Time for a function to shut down after it has answered its last call. */
const ENDING_SECONDS = 7;
/**
 * How long a connection to an HTTP function takes new calls. Many servers go on answering open
 * connections after SIGTERM, so callers leave them early enough for the last call to end.
 */
export const HTTP_CONNECTION_SECONDS = ENDING_SECONDS - 2;

/** The termination grace period of a pod whose calls may take `timeoutMs`. */
export function functionGraceSeconds(timeoutMs: number): number {
  return FUNCTION_PRE_STOP_SECONDS + Math.ceil(timeoutMs / 1000) + ENDING_SECONDS;
}

/** The settings that a function container reads from its environment. */
export interface FunctionConfig {
  /** The TCP port to listen on. */
  readonly port: number;
  /** The address to listen on; all addresses if absent, as in a pod. */
  readonly host?: string;
  /** host:port of the data service of the class (gRPC, plaintext inside of the cluster). */
  readonly odgmService?: string;
  /** Wire id "package.Class" of the class that the function was deployed for. */
  readonly class?: string;
  /** The timeout of a call in milliseconds. After SIGTERM, running calls get as long to finish. */
  readonly callTimeoutMs?: number;
  /** Present if the class has rules: the function must then verify the credential of each call. */
  readonly trust?: CallerTrust;
}

/** Which credentials (`x-oprc-caller`) a function of a protected class accepts. */
export interface CallerTrust {
  /** Namespace of the class. */
  readonly namespace: string;
  /** File with the PEM of the operator's authorities. It changes when they are renewed. */
  readonly caFile: string;
  /** URI names of the certificates that may sign: the gateway's and that of the class's members. */
  readonly signers: readonly string[];
}

/** Result of {@link parseFunctionEnv}. */
export type FunctionEnvResult =
  | { readonly kind: "ok"; readonly config: FunctionConfig }
  | { readonly kind: "invalid"; readonly problems: readonly string[] };

/** The environment for a function container, sorted by name. */
export function renderFunctionEnv(config: FunctionConfig): Readonly<Record<string, string>> {
  return {
    [FUNCTION_ENV.port]: String(config.port),
    ...(config.host === undefined ? {} : { [FUNCTION_ENV.host]: config.host }),
    ...(config.callTimeoutMs === undefined
      ? {}
      : { [FUNCTION_ENV.callTimeoutMs]: String(config.callTimeoutMs) }),
    ...(config.class === undefined ? {} : { [FUNCTION_ENV.class]: config.class }),
    [FUNCTION_ENV.odgmEnabled]: config.odgmService === undefined ? "false" : "true",
    ...(config.odgmService === undefined ? {} : { [FUNCTION_ENV.odgmService]: config.odgmService }),
    ...(config.trust === undefined
      ? {}
      : {
          [FUNCTION_ENV.namespace]: config.trust.namespace,
          [FUNCTION_ENV.callerCaFile]: config.trust.caFile,
          [FUNCTION_ENV.callerSigners]: config.trust.signers.join(","),
        }),
  };
}

/**
 * Makes upstream's Python SDK a client of these routers (host:port). By default it is a peer, which
 * listens, and joins any network that it finds by multicast.
 */
export function renderZenohEnv(routers: readonly string[]): Readonly<Record<string, string>> {
  return {
    OPRC_ZENOH_MODE: "client",
    OPRC_ZENOH_PEERS: routers.map((router) => `tcp/${router}`).join(","),
    OPRC_ZENOH_SCOUTING_MULTICAST_ENABLED: "false",
  };
}

/** Reads what {@link renderFunctionEnv} wrote; a missing port is the default. */
export function parseFunctionEnv(
  env: Readonly<Record<string, string | undefined>>,
): FunctionEnvResult {
  const problems: string[] = [];
  const portText = env[FUNCTION_ENV.port] ?? String(FUNCTION_PORTS.container);
  const port = /^\d{1,5}$/.test(portText) ? Number(portText) : Number.NaN;
  if (!(port >= 0 && port <= 65535)) {
    problems.push(`${FUNCTION_ENV.port}: "${portText}" is not a port`);
  }
  const enabled = env[FUNCTION_ENV.odgmEnabled] !== "false";
  const service = env[FUNCTION_ENV.odgmService];
  if (enabled && service !== undefined && !/^\S+:\d{1,5}$/.test(service)) {
    problems.push(`${FUNCTION_ENV.odgmService}: "${service}" is not HOST:PORT`);
  }
  const timeout = env[FUNCTION_ENV.callTimeoutMs];
  if (timeout !== undefined && !/^[1-9]\d{0,6}$/.test(timeout)) {
    problems.push(`${FUNCTION_ENV.callTimeoutMs}: "${timeout}" is not 1 to 9999999 milliseconds`);
  }
  const trust = readTrust(env, problems);
  if (problems.length > 0) return { kind: "invalid", problems };
  const cls = env[FUNCTION_ENV.class];
  const host = env[FUNCTION_ENV.host];
  return {
    kind: "ok",
    config: {
      port,
      ...(host === undefined || host === "" ? {} : { host }),
      ...(enabled && service !== undefined && service !== "" ? { odgmService: service } : {}),
      ...(cls === undefined || cls === "" ? {} : { class: cls }),
      ...(timeout === undefined ? {} : { callTimeoutMs: Number(timeout) }),
      ...(trust === undefined ? {} : { trust }),
    },
  };
}

/** An incomplete set of variables is a problem, because the function would run unprotected. */
function readTrust(
  env: Readonly<Record<string, string | undefined>>,
  problems: string[],
): CallerTrust | undefined {
  const { namespace, callerCaFile, callerSigners } = FUNCTION_ENV;
  if (!env[callerCaFile] && !env[callerSigners]) return undefined;
  for (const name of [namespace, callerCaFile, callerSigners, FUNCTION_ENV.class]) {
    if (!env[name]) problems.push(`${name}: must be set, because the class has rules`);
  }
  const signers = (env[callerSigners] ?? "").split(",");
  return { namespace: env[namespace] ?? "", caFile: env[callerCaFile] ?? "", signers };
}

/** The log message that signals that the functions can be called. Its line includes the port. */
export const SERVED_MESSAGE = "functions are served";

/**
 * Prefix of the FUNCTION_UNAVAILABLE message with which a class refuses a call that needs another
 * version of its code or data pods. The method has not run.
 */
export const OTHER_VERSION_MESSAGE = "the call must wait for a rollout";

/**
 * Prefix of the error message of a method that has failed because its data pods cannot be reached.
 */
export const STATE_AWAY_MESSAGE = "the state of its object cannot be reached";

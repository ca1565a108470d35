// The Kubernetes client library opens a new TLS connection for every request. While many volumes
// heal, those handshakes would take most of the CPU time of mds, so requests share connections.
import type { Configuration, KubeConfig, RequestContext } from "@kubernetes/client-node";
import { createConfiguration, ServerConfiguration } from "@kubernetes/client-node";

/** A pool is replaced after this time, so that renewed certificates are used. */
const POOL_MS = 60_000;

/**
 * A client whose requests share one pool, and end after `timeoutMs` if that is given. Idle
 * connections close themselves.
 */
export function sharedApiOf<T extends object>(
  config: KubeConfig,
  Api: new (configuration: Configuration) => T,
  timeoutMs?: number,
): T {
  const server = config.getCurrentCluster()?.server;
  // If no cluster is configured, the library throws its own error.
  if (server === undefined) return config.makeApiClient(Api);
  let pool: ReturnType<RequestContext["getDispatcher"]>;
  let poolUntilMs = 0;
  const applySecurityAuthentication = async (request: RequestContext): Promise<void> => {
    await config.applySecurityAuthentication(request);
    if (performance.now() >= poolUntilMs) {
      pool = request.getDispatcher();
      poolUntilMs = performance.now() + POOL_MS;
    }
    if (pool !== undefined) request.setDispatcher(pool);
    if (timeoutMs !== undefined) request.setSignal(AbortSignal.timeout(timeoutMs));
  };
  const authMethods = { default: { getName: () => config.getName(), applySecurityAuthentication } };
  const baseServer = new ServerConfiguration(server, {});
  return new Api(createConfiguration({ baseServer, authMethods }));
}

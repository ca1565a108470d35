// The Kubernetes client library opens a new TLS connection for every request. While many volumes
// heal, those handshakes would take most of the CPU time of mds, so requests share connections.
import type { KubeConfig, RequestContext } from "@kubernetes/client-node";
import {
  createConfiguration,
  CustomObjectsApi,
  ServerConfiguration,
} from "@kubernetes/client-node";

/** A pool is replaced after this time, so that renewed certificates are used. */
const POOL_MS = 60_000;

/** A client for custom objects whose requests share one pool. Idle connections close themselves. */
export function customObjectsApiOf(config: KubeConfig): CustomObjectsApi {
  const server = config.getCurrentCluster()?.server;
  // Without a cluster, the library throws its own error.
  if (server === undefined) return config.makeApiClient(CustomObjectsApi);
  let pool: ReturnType<RequestContext["getDispatcher"]>;
  let poolUntilMs = 0;
  const applySecurityAuthentication = async (request: RequestContext): Promise<void> => {
    await config.applySecurityAuthentication(request);
    if (performance.now() >= poolUntilMs) {
      pool = request.getDispatcher();
      poolUntilMs = performance.now() + POOL_MS;
    }
    if (pool !== undefined) request.setDispatcher(pool);
  };
  const authMethods = { default: { getName: () => config.getName(), applySecurityAuthentication } };
  const baseServer = new ServerConfiguration(server, {});
  return new CustomObjectsApi(createConfiguration({ baseServer, authMethods }));
}

// Gives the operator framework's transport the login, proxy and impersonation of a user's
// kubeconfig, so that the framework's reflectors can watch the user's cluster.
import { HttpMethod, RequestContext } from "@kubernetes/client-node";

import { errorMessage } from "#api/base/index.ts";
import type { Credentials } from "#controllers/runtime/client/credentials.ts";
import { TransportError } from "#controllers/runtime/client/errors.ts";
import type { ApiRequest, Transport } from "#controllers/runtime/client/transport.ts";
import { UndiciTransport } from "#controllers/runtime/client/undici-transport.ts";

import type { ClusterSession } from "./session.ts";

/** A login plugin that has failed is not run again for this long, however many watches retry. */
const LOGIN_PAUSE_MS = 30_000;

/** Logs in before each request, outside of its time limit. A failed login is thrown as Problem. */
export function sessionTransport(session: ClusterSession): Transport {
  const closed = new AbortController();
  let failedLogin: { readonly cause: unknown; readonly untilMs: number } | undefined;
  const logIn = async (): Promise<Transport> => {
    if (failedLogin !== undefined && performance.now() < failedLogin.untilMs)
      throw failedLogin.cause;
    return await transportOf(session).catch((cause: unknown) => {
      failedLogin = { cause, untilMs: performance.now() + LOGIN_PAUSE_MS };
      throw cause;
    });
  };
  const untilClosed = (request: ApiRequest): ApiRequest => ({
    ...request,
    signal: AbortSignal.any([closed.signal, request.signal ?? []].flat()),
  });
  return {
    host: new URL(serverOf(session)).host,
    request: async (request) => (await logIn()).request(untilClosed(request)).catch(lost),
    watch: async (request) => (await logIn()).watch(untilClosed(request)).catch(lost),
    close: () => Promise.resolve(closed.abort()),
  };
}

async function transportOf(session: ClusterSession): Promise<Transport> {
  const { config } = session;
  const server = serverOf(session);
  const login = new RequestContext(server, HttpMethod.GET);
  await config.applySecurityAuthentication(login);
  const credentials: Credentials = {
    current: () => Promise.resolve({ server, tls: {} }),
    invalidate: (why) => (why === "Refused" ? session.reload(config) : undefined),
  };
  const [headers, dispatcher] = [login.getHeaders(), login.getDispatcher()];
  return new UndiciTransport({ credentials, userAgent: "oaas", headers, dispatcher });
}

function serverOf({ config }: ClusterSession): string {
  return (config.getCurrentCluster()?.server ?? "").replace(/\/+$/, "");
}

/** Leaves out the request's path, which tells a user nothing. */
function lost({ cause }: TransportError): never {
  throw new TransportError(`the API server cannot be read: ${errorMessage(cause)}`, { cause });
}

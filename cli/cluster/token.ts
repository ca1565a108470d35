// Short-lived tokens of service accounts, which identify the user of a command to the gateway.
import { ApiException, CoreV1Api, type KubeConfig } from "@kubernetes/client-node";

import { SERVICE_ACCOUNT_AUDIENCE } from "#api/workload/oaas/access/principal.ts";

import { Problem } from "../problem.ts";
import { clusterProblem } from "./connection.ts";

/** The shortest lifetime that the API server grants. */
const TOKEN_SECONDS = 600;

/** Requests a token that only gateways accept. Throws Problem. */
export async function requestToken(
  config: KubeConfig,
  account: { readonly namespace: string; readonly name: string },
): Promise<string> {
  const { namespace, name } = account;
  const spec = { audiences: [SERVICE_ACCOUNT_AUDIENCE], expirationSeconds: TOKEN_SECONDS };
  const { status } = await config
    .makeApiClient(CoreV1Api)
    .createNamespacedServiceAccountToken({ namespace, name, body: { spec } })
    .catch((cause: unknown) => {
      const code = cause instanceof ApiException ? cause.code : undefined;
      if (code === 404) {
        const advice = "create it, or name another one with --service-account";
        throw new Problem(`namespace ${namespace} has no service account ${name}`, advice);
      }
      if (code !== 403) throw clusterProblem(config, cause);
      throw new Problem(
        `context "${config.getCurrentContext()}" may not call as service account ${name}: it ` +
          `needs create on serviceaccounts/token in namespace ${namespace}`,
        `ask an administrator to bind this Role to you: kubectl -n ${namespace} create role ` +
          `oaas-token --verb create --resource serviceaccounts/token --resource-name ${name}\n` +
          "  or send a token or API key with --token-file",
      );
    });
  if (status?.token) return status.token;
  throw new Problem("the API server answered without a token", "send one with --token-file");
}

// Which gateway a command speaks to: the one that is named, that of `oaas dev` if it serves this
// folder, else that of the cluster of the kubeconfig.
import { runningDev } from "../dev/state.ts";
import { GatewayClient } from "./gateway.ts";

/** Options of all commands that call the gateway. */
export interface TargetOptions {
  readonly gateway?: string;
  readonly cluster?: boolean;
  readonly context?: string;
  readonly namespace?: string;
}

/** Runs `use` with a gateway and lets it go afterwards. */
export async function withGateway<T>(
  folder: string,
  options: TargetOptions,
  use: (gateway: GatewayClient) => Promise<T>,
): Promise<T> {
  const { gateway: named, cluster = false, context, namespace } = options;
  const isElsewhere = cluster || context !== undefined || namespace !== undefined;
  const url = named ?? (isElsewhere ? undefined : await runningDev(folder));
  if (url !== undefined) return await use(new GatewayClient(url, namespace));
  const { openKubeConfig, openTunnel } = await import("../cluster/connection.ts");
  const tunnel = await openTunnel(openKubeConfig(context === undefined ? {} : { context }));
  try {
    return await use(new GatewayClient(tunnel.url, namespace));
  } finally {
    tunnel.close();
  }
}

// Which gateway a command speaks to: the one that is named, that of `oaas dev` if it serves this
// folder, else that of the cluster of the kubeconfig.
import { runningDev } from "../dev/state.ts";
import { GatewayClient, NoClass } from "./gateway.ts";

/** Options of all commands that call the gateway. */
export interface TargetOptions {
  readonly gateway?: string;
  readonly cluster?: boolean;
  readonly context?: string;
  readonly namespace?: string;
}

/** What a command does with a gateway. */
export interface GatewayUse {
  /** It may change objects, so it prints where they are. */
  readonly isWrite: boolean;
  readonly run: (gateway: GatewayClient) => Promise<void>;
}

/** Runs `use` with a gateway and disconnects afterwards. */
export async function withGateway(
  folder: string,
  options: TargetOptions,
  use: GatewayUse,
): Promise<void> {
  const { gateway: named, cluster = false, context, namespace } = options;
  const isElsewhere = cluster || context !== undefined || namespace !== undefined;
  const url = named ?? (isElsewhere ? undefined : await runningDev(folder));
  if (url !== undefined) await use.run(new GatewayClient(url, namespace));
  else await inCluster(options, use);
}

async function inCluster(options: TargetOptions, { isWrite, run }: GatewayUse): Promise<void> {
  const [{ openCluster }, { openTunnel }] = await Promise.all([
    import("../cluster/kubeconfig.ts"),
    import("../cluster/connection.ts"),
  ]);
  const cluster = openCluster(options.context);
  const named = options.namespace ?? cluster.namespace;
  const tell = (where: string): void => {
    if (isWrite) process.stderr.write(`context "${cluster.context}", ${where}\n`);
  };
  const tunnel = await openTunnel(cluster.config);
  try {
    tell(`namespace ${named ?? "default"}`);
    await run(new GatewayClient(tunnel.url, named ?? "default")).catch(async (cause: unknown) => {
      const owners = cause instanceof NoClass ? cause.namespaces : [];
      if (named !== undefined || owners.length === 0) throw cause;
      // No namespace was chosen and `default` lacks the class: the short address is meant.
      const owner = owners.length === 1 ? `namespace ${owners.join()}` : "its short address";
      tell(`the class is not in namespace default; using ${owner}`);
      await run(new GatewayClient(tunnel.url, undefined));
    });
  } catch (cause: unknown) {
    throw tunnel.problem() ?? cause;
  } finally {
    tunnel.close();
  }
}

// Chooses the gateway of a command: the one named by an option, else that of `oaas dev` if it
// serves this folder, else that of the kubeconfig's cluster.
import { command } from "../command.ts";
import { runningDev } from "../dev/state.ts";
import { Problem } from "../problem.ts";
import { chosenToken, type CredentialOptions } from "./credential.ts";
import { GatewayClient, NoClass, Refused, Unreachable } from "./gateway.ts";

const REMOTE_PLAINTEXT = /^http:\/\/(?!(localhost|127(\.\d+){3}|\[::1\])([:/]|$))/i;

/** Options of all commands that call the gateway. */
export interface TargetOptions extends CredentialOptions {
  readonly gateway?: string;
  readonly cluster?: boolean;
  readonly context?: string;
  readonly namespace?: string;
}

/** A command's use of a gateway. */
export interface GatewayUse {
  /** True if the command may change objects, in which case their cluster is printed. */
  readonly isWrite: boolean;
  readonly run: (gateway: GatewayClient) => Promise<void>;
}

/** Runs `use` with a gateway and disconnects afterwards. */
export async function withGateway(
  folder: string,
  options: TargetOptions,
  use: GatewayUse,
): Promise<void> {
  const token = await chosenToken(options);
  const url = options.gateway ?? (await chosenDev(folder, options));
  if (url === undefined) {
    await inCluster(options, token, use);
    return;
  }
  warnOfPlaintext(url, token);
  await use.run(new GatewayClient(url, options.namespace, { token })).catch((cause: unknown) => {
    throw options.gateway === undefined && cause instanceof Refused ? cause.underDev() : cause;
  });
}

/** The address of the folder's `oaas dev`, if it runs and no option chooses a cluster. */
export async function chosenDev(
  folder: string,
  options: TargetOptions,
): Promise<string | undefined> {
  const { cluster = false, context, namespace, serviceAccount } = options;
  const isElsewhere = cluster || (context ?? namespace ?? serviceAccount) !== undefined;
  return isElsewhere ? undefined : await runningDev(folder);
}

/** Warns if the token would leave this machine unencrypted. */
export function warnOfPlaintext(url: string, token: string | undefined): void {
  if (token === undefined || !REMOTE_PLAINTEXT.test(url)) return;
  process.stderr.write(`warning: the token is sent to ${url} without TLS\n`);
}

/** Throws Problem for `--as`, which no cluster accepts. */
export function refuseDevCaller(options: TargetOptions): void {
  if (options.as === undefined) return;
  throw new Problem(
    `--as works only with a running "${command("dev")}"`,
    "in a cluster, use --service-account or --token-file",
  );
}

async function inCluster(
  options: TargetOptions,
  token: string | undefined,
  { isWrite, run }: GatewayUse,
): Promise<void> {
  refuseDevCaller(options);
  const [{ openCluster }, { openTunnel }, { requestToken }] = await Promise.all([
    import("../cluster/kubeconfig.ts"),
    import("../cluster/connection.ts"),
    import("../cluster/token.ts"),
  ]);
  const cluster = openCluster(options.context);
  const named = options.namespace ?? cluster.namespace;
  const tell = (where: string): void => {
    if (isWrite) process.stderr.write(`context "${cluster.context}", ${where}\n`);
  };
  const tunnel = await openTunnel(cluster.config);
  // The default account is used only after a 401, so that open classes need no permission for it.
  const runIn = async (namespace: string | undefined, owner = namespace): Promise<void> => {
    const name = options.serviceAccount ?? "default";
    const accountToken = async (): Promise<string> => {
      if (owner !== undefined)
        return await requestToken(cluster.config, { namespace: owner, name });
      throw new Problem("the class has rules and its namespace is not known", "name it with -n");
    };
    const isRequested = options.serviceAccount !== undefined;
    const first = isRequested ? await accountToken() : token;
    const credential = { token: first, requestToken: accountToken, isRequested };
    await run(new GatewayClient(tunnel.url, namespace, credential));
  };
  try {
    tell(`namespace ${named ?? "default"}`);
    await runIn(named ?? "default").catch(async (cause: unknown) => {
      const owners = cause instanceof NoClass ? cause.namespaces : [];
      if (named !== undefined || owners.length === 0) throw cause;
      // No namespace was chosen and `default` lacks the class, so use the short address.
      const owner = owners.length === 1 ? owners[0] : undefined;
      const where = owner === undefined ? "its short address" : `namespace ${owner}`;
      tell(`the class is not in namespace default; using ${where}`);
      await runIn(undefined, owner);
    });
  } catch (cause: unknown) {
    const problem = tunnel.problem();
    if (problem === undefined) throw cause;
    const key = cause instanceof Unreachable ? cause.key : undefined;
    throw key === undefined ? problem : new Unreachable(problem.message, problem.advice, { key });
  } finally {
    tunnel.close();
  }
}

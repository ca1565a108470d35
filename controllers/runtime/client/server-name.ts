import { isIP } from "node:net";
import { checkServerIdentity, type ConnectionOptions } from "node:tls";

type Identity = Pick<ConnectionOptions, "servername" | "checkServerIdentity">;

/**
 * A kubeconfig's `tls-server-name` may be an IP address, which Node refuses to send. Returns
 * options that only check the certificate against such a name. Others stay as they are.
 */
export function withCheckedServerName<T extends Identity>(options: T): T {
  const { servername = "" } = options;
  if (isIP(servername) === 0) return options;
  const identity: Identity = {
    servername: "",
    checkServerIdentity: (_host, certificate) => checkServerIdentity(servername, certificate),
  };
  return { ...options, ...identity };
}

// grpc-js sends its target's host as the TLS server name even if that is an IP address, which
// Node refuses. The libraries that use it, etcd3 and the OTLP exporter, have no option to avoid it.
import { isIP } from "node:net";
import tls, { type ConnectionOptions, type TLSSocket } from "node:tls";

type Connect = (options: ConnectionOptions, ...rest: readonly unknown[]) => TLSSocket;

let isAllowed = false;

/**
 * Makes `tls.connect` leave out a server name that only repeats the IP address in `host`. The
 * certificate is still checked against that address. Other calls stay as they are.
 */
export function allowAddressesAsServerNames(): void {
  if (isAllowed) return;
  isAllowed = true;
  const connect = tls.connect as Connect;
  const corrected: Connect = (options, ...rest) => {
    const { host = "", servername } = options;
    const isAddress = servername === host && isIP(host) !== 0;
    return connect(isAddress ? { ...options, servername: "" } : options, ...rest);
  };
  Object.assign(tls, { connect: corrected });
}

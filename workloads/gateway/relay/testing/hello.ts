// A real ClientHello, made without a socket.
import { Duplex } from "node:stream";
import { connect } from "node:tls";

/** What Node's TLS client sends first. */
export function helloOf(servername: string): Promise<Buffer> {
  return new Promise((resolve) => {
    const write = (bytes: Buffer): void => {
      resolve(Buffer.from(bytes));
      setImmediate(() => client.destroy());
    };
    const client = connect({ socket: new Duplex({ read: () => undefined, write }), servername });
  });
}

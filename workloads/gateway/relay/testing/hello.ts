// A real ClientHello, made without a socket.
import { Duplex } from "node:stream";
import { connect } from "node:tls";

/** Captures the ClientHello that Node's TLS client sends. */
export function helloOf(servername: string): Promise<Buffer> {
  return new Promise((resolve) => {
    const write = (bytes: Buffer): void => {
      resolve(Buffer.from(bytes));
      setImmediate(() => client.destroy());
    };
    const client = connect({ socket: new Duplex({ read: () => undefined, write }), servername });
  });
}

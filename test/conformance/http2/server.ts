import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";

import { Http2Connections, type OnStream } from "#workloads/platform/http2/index.ts";

/** A small server on our HTTP/2 implementation, for tests with third-party clients. */
export interface SmallServer {
  readonly port: number;
  /** Closes each connection gracefully, after its last stream has ended. */
  leave(): void;
  /** Closes the server and all open connections. */
  close(): Promise<void>;
}

/** Starts the server on a loopback port. */
export async function startServer(onStream: OnStream): Promise<SmallServer> {
  const connections = new Http2Connections(250);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    connections.serve(socket, onStream);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    leave: () => connections.close(),
    close: async () => {
      server.close();
      for (const socket of sockets) socket.destroy();
      await once(server, "close");
    },
  };
}

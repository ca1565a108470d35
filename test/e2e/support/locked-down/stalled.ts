// Anonymous clients that begin large requests and never finish them.
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";

const MESSAGE_BYTES = 4 * 1024 * 1024 - 1024;
const MOST_OF_IT = Buffer.alloc(MESSAGE_BYTES - 1024);
const PATH = "/oprc.OprcFunction/InvokeFn";

/** Stalled requests, which stay open until `close` or until the server ends them. */
export interface Stalled {
  /** Resolves once every request has been sent as far as intended, or was ended by the server. */
  readonly sent: Promise<unknown>;
  close(): void;
}

/**
 * 200 gRPC messages on four connections and 60 REST bodies: together twice the gateway's memory.
 */
export function stallRequests(host: string, port: number): Stalled {
  const writes: Promise<unknown>[] = [];
  const write = (stream: NodeJS.WritableStream, head: Buffer | string): void => {
    stream.write(head);
    // The server is expected to reset these requests.
    const ended = new Promise((resolve) => {
      stream.on("error", resolve).once("close", resolve).write(MOST_OF_IT, resolve);
    });
    writes.push(ended);
  };
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(MESSAGE_BYTES, 1);
  const sessions = Array.from({ length: 4 }, () => {
    const session = connectHttp2(`http://${host}:${port}`, { maxSessionMemory: 1024 });
    session.on("error", () => session.destroy());
    const headers = { ":method": "POST", ":path": PATH, "content-type": "application/grpc" };
    for (let count = 0; count < 50; count++) write(session.request(headers).resume(), prefix);
    return session;
  });
  const sockets = Array.from({ length: 60 }, () => {
    const socket = connect(port, host).resume();
    const line = "POST /api/namespaces/red/class/emoji.Thing/objects/a/invokes/record HTTP/1.1";
    write(socket, `${line}\r\nhost: gateway\r\ncontent-length: ${MESSAGE_BYTES}\r\n\r\n`);
    return socket;
  });
  return {
    sent: Promise.all(writes),
    close: () => [...sessions, ...sockets].forEach((one) => one.destroy()),
  };
}

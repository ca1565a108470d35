// An HTTP proxy on loopback that opens CONNECT tunnels, and only to 127.0.0.1.
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { connect, type AddressInfo } from "node:net";
import type { Duplex } from "node:stream";

/** How the proxy behaves. */
export interface ProxyOptions {
  /** "USER:PASSWORD" that clients must send. */
  readonly login?: string;
  /** `silent` never answers CONNECT. `silent-tunnel` answers it, and then forwards nothing. */
  readonly mode?: "silent" | "silent-tunnel";
}

/** A running proxy. */
export class ConnectProxy {
  /** "HOST:PORT" of each CONNECT request. */
  readonly targets: string[] = [];
  /** Set once a client of a silent mode waits for the answer that never comes. */
  isStalling = false;
  readonly #server = createServer();
  readonly #clients = new Set<Duplex>();

  static async start(options: ProxyOptions = {}): Promise<ConnectProxy> {
    const proxy = new ConnectProxy();
    proxy.#server.on("connect", (request, client) => proxy.#serve(request, client, options));
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get url(): string {
    return `http://${this.address}`;
  }

  /** Number of clients that are still connected. */
  get openCount(): number {
    return this.#clients.size;
  }

  close(): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }

  #serve({ url = "", headers }: IncomingMessage, client: Duplex, options: ProxyOptions): void {
    const { login, mode } = options;
    this.targets.push(url);
    this.#clients.add(client);
    client.on("close", () => this.#clients.delete(client));
    client.on("error", () => client.destroy());
    client.on("end", () => client.destroy());
    const port = /^(?:127\.0\.0\.1|localhost):(\d+)$/.exec(url)?.[1];
    if (login !== undefined && headers["proxy-authorization"] !== `Basic ${btoa(login)}`) {
      // The connection stays open for a second attempt, as with real proxies.
      client.resume().write("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
    } else if (port === undefined) {
      client.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    } else if (mode === undefined) {
      const target = connect(Number(port), "127.0.0.1");
      target.on("error", () => client.destroy());
      client.on("close", () => target.destroy());
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(target).pipe(client);
    } else {
      if (mode === "silent") this.isStalling = true;
      else client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.on("data", () => (this.isStalling = true));
    }
  }
}

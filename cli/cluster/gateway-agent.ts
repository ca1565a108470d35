// HTTP connections to a cluster's gateway by port forwarding. Unlike a tunnel, they open no local
// port, through which other users and web pages could reach the gateway.
import { Agent, type ClientRequest, type ClientRequestArgs } from "node:http";
import { duplexPair, type Duplex } from "node:stream";

import type { KubeConfig } from "@kubernetes/client-node";

import { forwardToPod, gatewayPod } from "./connection.ts";
import type { ClusterSession } from "./session.ts";

const IDLE_MS = 15_000;
const CONNECT_MS = 30_000;

/** Returns an agent that reuses connections, or one that does not. Both follow a replaced pod. */
export function gatewayAgents(session: ClusterSession): (mayReuse: boolean) => Agent {
  let pod: string | undefined;
  const connectAnew = (): Promise<Duplex> =>
    session.use(async (config) => {
      pod = undefined;
      pod = await gatewayPod(config);
      return await connectTo(config, pod, () => (pod = undefined));
    });
  const connect = (): Promise<Duplex> =>
    pod === undefined
      ? connectAnew()
      : connectTo(session.config, pod, () => (pod = undefined)).catch(connectAnew);
  const [reusing, fresh] = [new StreamAgent(connect, true), new StreamAgent(connect, false)];
  return (mayReuse) => (mayReuse ? reusing : fresh);
}

/** Calls `onSilent` if the pod never answers: forwarding succeeds even if its process is gone. */
async function connectTo(config: KubeConfig, pod: string, onSilent: () => void): Promise<Duplex> {
  const [near, far] = duplexPair();
  await forwardToPod(config, pod, far);
  near.allowHalfOpen = false;
  near.on("close", () => {
    if (!near.readableDidRead) onSilent();
    far.destroy();
  });
  // An agent calls `ref` on a connection that it reuses.
  return Object.assign(near, { ref: () => near });
}

/** An agent for streams that lack the methods of a TCP socket. */
class StreamAgent extends Agent {
  readonly #connect: () => Promise<Duplex>;
  readonly #idle = new WeakMap<Duplex, NodeJS.Timeout>();

  constructor(connect: () => Promise<Duplex>, keepAlive: boolean) {
    super({ keepAlive });
    this.#connect = connect;
  }

  override createConnection(
    _options: ClientRequestArgs,
    done: (error: Error | null, stream?: Duplex) => void,
  ): undefined {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      done(new Error("port forwarding has timed out"));
    }, CONNECT_MS);
    this.#connect()
      .finally(() => clearTimeout(timer))
      .then((stream) => (isLate ? stream.destroy() : done(null, stream)), done);
  }

  override keepSocketAlive(stream: Duplex): boolean {
    this.#idle.set(
      stream,
      setTimeout(() => stream.destroy(), IDLE_MS),
    );
    return true;
  }

  override reuseSocket(stream: Duplex, request: ClientRequest): void {
    clearTimeout(this.#idle.get(stream));
    super.reuseSocket(stream, request);
  }
}

// oprc.RoutingService for the gateways: every replica of the operator serves it, leader or not, so
// that a gateway which starts while there is no leader still learns where everything is.
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

import { create } from "@bufbuild/protobuf";
import type {
  handleServerStreamingCall,
  handleUnaryCall,
  ServerWritableStream,
} from "@grpc/grpc-js";
import { Server, status as grpcStatus } from "@grpc/grpc-js";

import { assert, errorReasons, hostToBind, type Logger } from "#api/base/index.ts";
import type {
  ClsRouting,
  ClsRoutingRequest,
  ClsRoutingTable,
  IssuerRoute,
} from "#api/gen/oprc-route_pb.ts";
import { ClsRoutingSchema, RoutingService } from "#api/gen/oprc-route_pb.ts";
import { parseHostPort } from "#api/workload/host-port.ts";
import { AnonymousConnections } from "#controllers/runtime/index.ts";

import { sameIssuers } from "../issuers/routes.ts";
import { serviceDefinition } from "./definition.ts";
import { peerIdentity, serverCredentials, type OwnCertificate } from "./identity.ts";

/** Provides the newest routing table, and notifies of changes. */
export interface RouteSource {
  /** The table as of now; the same object until it changes. Undefined before caches synced. */
  current(): ClsRoutingTable | undefined;
  /** Calls `listener` after every change. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void;
}

type WatchCall = ServerWritableStream<ClsRoutingRequest, ClsRouting>;

/** The difference between two tables: changed and new classes first, then the removed ones. */
export function routingChanges(
  before: ReadonlyMap<string, ClsRouting>,
  after: ReadonlyMap<string, ClsRouting>,
): readonly ClsRouting[] {
  const changes: ClsRouting[] = [];
  for (const [name, route] of after) if (before.get(name) !== route) changes.push(route);
  for (const [name, route] of before) {
    if (after.has(name)) continue;
    changes.push(create(ClsRoutingSchema, { name, generation: route.generation, removed: true }));
  }
  return changes;
}

function byName(table: ClsRoutingTable): ReadonlyMap<string, ClsRouting> {
  return new Map(table.clss.map((route) => [route.name, route]));
}

/** Time for the handshake and the first admitted call. A gateway calls as soon as it connects. */
const FIRST_CALL_MS = 10_000;
/** Requests are nearly empty, and a gateway has one at a time. */
const REQUEST_LIMITS = {
  "grpc.max_receive_message_length": 16 * 1024,
  "grpc.max_concurrent_streams": 16,
};

/** Serves routes on 8083. Only peers whose URI SAN is in `admitted` may call. */
export class RoutingServer {
  readonly #server: Server;
  readonly #listener = createServer({ noDelay: true });
  readonly #anonymous = new AnonymousConnections(FIRST_CALL_MS);
  readonly #source: RouteSource;
  readonly #admitted: () => ReadonlySet<string>;
  readonly #log: Logger;

  constructor(source: RouteSource, admitted: () => ReadonlySet<string>, log: Logger) {
    this.#source = source;
    this.#admitted = admitted;
    this.#log = log;
    this.#server = new Server({ "grpc.keepalive_time_ms": 20_000, ...REQUEST_LIMITS });
    const get: handleUnaryCall<ClsRoutingRequest, ClsRoutingTable> = (call, reply) => {
      const refusal = this.#refusal(call);
      const table = this.#source.current();
      if (refusal !== undefined) reply({ code: grpcStatus.PERMISSION_DENIED, details: refusal });
      else if (table === undefined) reply({ code: grpcStatus.UNAVAILABLE, details: NOT_SYNCED });
      else reply(null, table);
    };
    const watch: handleServerStreamingCall<ClsRoutingRequest, ClsRouting> = (call) =>
      this.#watch(call);
    this.#server.addService(serviceDefinition(RoutingService), {
      getClsRouting: get,
      watchClsRouting: watch,
    });
  }

  /** Listens on HOST:PORT and returns the port. Throws the system's error. */
  async listen(address: string, own: OwnCertificate): Promise<number> {
    const at = parseHostPort(address);
    assert(at !== undefined, `${address} is HOST:PORT`);
    // The listener of grpc-js has no limit on connections, and two minutes for a handshake.
    const injector = this.#server.createConnectionInjector(serverCredentials(own));
    this.#listener.on("connection", (socket) => {
      this.#anonymous.add(socket);
      injector.injectConnection(socket);
    });
    await once(this.#listener.listen(at.port, hostToBind(at.host)), "listening");
    this.#listener.on("error", (cause) =>
      this.#log.warn("accept failed", { error: errorReasons(cause) }),
    );
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Ends all streams. Gateways keep their routing table and connect to another replica. */
  close(): void {
    this.#listener.close();
    this.#server.forceShutdown();
    this.#anonymous.closeAll();
  }

  #refusal(call: Pick<WatchCall, "getAuthContext" | "getPeer">): string | undefined {
    const name = peerIdentity(call.getAuthContext().sslPeerCertificate);
    if (name !== undefined && this.#admitted().has(name)) {
      this.#anonymous.trust(call.getPeer());
      return undefined;
    }
    this.#log.warn("routing call refused", { peer: name ?? "" });
    return `${name ?? "a peer without identity"} is not admitted to routes`;
  }

  #watch(call: WatchCall): void {
    const refusal = this.#refusal(call);
    if (refusal !== undefined) {
      call.emit("error", { code: grpcStatus.PERMISSION_DENIED, details: refusal });
      return;
    }
    let known: ReadonlyMap<string, ClsRouting> = new Map();
    // The issuers of the last `snapshot_end` entry; undefined before the first one.
    let sent: readonly IssuerRoute[] | undefined;
    const push = (): void => {
      const table = this.#source.current();
      if (table === undefined) return;
      const now = byName(table);
      for (const change of routingChanges(known, now)) call.write(change);
      const { issuers } = table;
      if (sent === undefined || !sameIssuers(sent, issuers)) {
        call.write(create(ClsRoutingSchema, { snapshotEnd: true, issuers }));
      }
      known = now;
      sent = issuers;
    };
    const stop = this.#source.subscribe(push);
    call.on("cancelled", stop);
    call.on("close", stop);
    call.on("error", (error) => {
      stop();
      this.#log.debug("routing watch ended", { error: errorReasons(error) });
    });
    push();
  }
}

const NOT_SYNCED = "the operator has not read the cluster yet";

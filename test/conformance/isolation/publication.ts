// Carries routes from the operator's table to two gateways: one follows the encoded stream, and the
// other reads the file of the ConfigMap.
import { writeFile } from "node:fs/promises";

import { create, fromBinary, toBinary } from "@bufbuild/protobuf";

import { errorMessage } from "#api/base/index.ts";
import { ClsRoutingSchema, type ClsRouting } from "#api/gen/oprc-route_pb.ts";
import { wantedAddresses } from "#operators/oaas/address-records.ts";
import { routingChanges } from "#operators/oaas/grpc/routing-server.ts";
import { routedClasses, type OnRouteFailure } from "#operators/oaas/routed.ts";
import { routesFile, RouteTable as OperatorTable } from "#operators/oaas/routes.ts";
import { FileSource } from "#workloads/gateway/routing/file-source.ts";
import { RouteTable } from "#workloads/gateway/routing/table.ts";
import { silentLogger } from "#workloads/platform/log/index.ts";

import type { RoutingInput } from "../mutation/world.ts";

/** The routing table of one operator, and its gateways. */
export class Publication {
  readonly streamed = new RouteTable(silentLogger);
  readonly filed = new RouteTable(silentLogger);
  /** The text of the last file. */
  text = "";
  /** "NAMESPACE/CLASS: ERROR" of each class that the last update could not route. */
  failures: string[] = [];
  readonly #table = new OperatorTable();
  readonly #path: string;
  readonly #file: FileSource;
  #sent: ReadonlyMap<string, ClsRouting> = new Map();

  constructor(path: string) {
    this.#path = path;
    this.#file = new FileSource(path, this.filed, silentLogger);
    this.streamed.watchStarted();
  }

  async update({ runtimes, collections, committedOf }: RoutingInput): Promise<void> {
    this.failures = [];
    const onFailure: OnRouteFailure = ({ namespace, cls }, cause) => {
      this.failures.push(`${namespace}/${cls}: ${errorMessage(cause)}`);
    };
    const addresses = wantedAddresses(new Map(), { runtimes, collections });
    const classes = routedClasses(runtimes, collections, committedOf, { onFailure });
    this.#table.update(classes, { clusterUid: "cluster", addresses, onFailure });
    const table = this.#table.current();
    if (table === undefined) throw new Error("the update has left no table");
    const now = new Map(table.clss.map((route) => [route.name, route]));
    const end = create(ClsRoutingSchema, { snapshotEnd: true });
    for (const change of [...routingChanges(this.#sent, now), end]) {
      this.streamed.watchEvent(fromBinary(ClsRoutingSchema, toBinary(ClsRoutingSchema, change)));
    }
    this.#sent = now;
    this.text = routesFile(table).text;
    await writeFile(this.#path, this.text);
    await this.#file.read();
  }
}

import { Invocations } from "#api/gen/oaas-invocation_pb.ts";
import { OprcFunction } from "#api/gen/oprc-invoke_pb.ts";
import { createGrpcClient, type GrpcClient } from "#workloads/platform/index.ts";

import { DataClient } from "./data-client.ts";
import { HeldFunction } from "./held-function.ts";
import { COLLECTION, Grid } from "./members.ts";
import { clearAll } from "./odgm-process.ts";

interface Clients {
  readonly data: DataClient;
  readonly invoker: GrpcClient<typeof OprcFunction>;
  readonly results: GrpcClient<typeof Invocations>;
}

/** The spec of a collection with this many partitions. */
type SpecFields = Parameters<Grid["spec"]>[1];

/**
 * One member whose functions the test answers, and its clients, which are new after each restart.
 */
export class OneMember {
  readonly grid: Grid;
  readonly held: HeldFunction;
  #clients: Clients;

  private constructor(grid: Grid, held: HeldFunction) {
    this.grid = grid;
    this.held = held;
    this.#clients = clientsOf(grid);
  }

  /** Serves a collection; `fieldsOf` gets the address of the held function. */
  static async start(
    partitions: number,
    fieldsOf: (url: string) => SpecFields,
  ): Promise<OneMember> {
    const held = await HeldFunction.start();
    const grid = await Grid.make();
    await grid.start(0);
    await grid.format();
    await grid.rollOut(0n, grid.spec(partitions, fieldsOf(held.url)));
    return new OneMember(grid, held);
  }

  /** Reads and writes objects. */
  get client(): DataClient {
    return this.#clients.data;
  }

  /** Calls functions. */
  get invoker(): Clients["invoker"] {
    return this.#clients.invoker;
  }

  /** Asks for the results of invocations. */
  get results(): Clients["results"] {
    return this.#clients.results;
  }

  /** Kills the member and restarts it on the same folder. `prepare` runs before clients connect. */
  async restart(prepare?: () => Promise<unknown>): Promise<void> {
    this.#disconnect();
    await this.grid.kill(0);
    await this.grid.start(0);
    await prepare?.();
    this.#clients = clientsOf(this.grid);
  }

  /** Ends everything. */
  async close(): Promise<void> {
    this.#disconnect();
    this.grid.close();
    this.held.close();
    await clearAll();
  }

  #disconnect(): void {
    for (const client of Object.values(this.#clients)) client.close();
  }
}

function clientsOf(grid: Grid): Clients {
  const address = grid.pod(0).odgm.at("grpc");
  return {
    data: new DataClient(address, COLLECTION),
    invoker: createGrpcClient(OprcFunction, { address }),
    results: createGrpcClient(Invocations, { address }),
  };
}

import { join } from "node:path";

import { Partitioning } from "#api/gen/oprc-route_pb.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { ensureHostPrograms, type HostProgram } from "#hack/cluster/host-packages.ts";
import { check } from "#hack/cluster/run.ts";
import { cpuSeconds } from "#test/bench/operator/proc.ts";
import type { GatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { makeFolder, startGatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { writeRoutes, type ClassInit } from "#test/conformance/gateway/support/routes.ts";
import { COLLECTION, MEMBER } from "#test/conformance/odgm/support/members.ts";
import { buildGoProgram } from "#test/support/go-program.ts";

import { GridSubject, nodeArgs } from "./subject.ts";

/** The load generator for REST. */
export const WRK: HostProgram = { program: "wrk", package: "wrk", purpose: "makes REST requests" };
/** Connections of a gRPC client; a REST client has one for each call in flight. */
const GRPC_CONNECTIONS = 8;

/** Describes the calls to make. For gRPC, these are the flags of go/unary. */
export interface Flags {
  readonly protocol?: "grpc" | "rest";
  readonly operation: "set" | "get" | "invoke";
  readonly class?: string;
  readonly function?: string;
  readonly keys: number;
  /** Bytes of a value. */
  readonly size: number;
  /** Calls in flight. */
  readonly concurrency?: number;
  readonly seconds?: number;
  /** gRPC only: sends calls at this fixed rate instead of in a closed loop. */
  readonly rate?: number;
  /** gRPC only: calls every key once, however long that takes. */
  readonly all?: boolean;
}

/** The result of one run of the load tool. */
export interface Run {
  readonly operations: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** A run that also reports the calls per CPU second of odgm and the gateway. */
export interface CountedRun extends Run {
  readonly perCpuSecond: number;
}

/** The output of one run of the load tool. */
interface Told {
  readonly operations: number;
  readonly seconds: number;
  readonly failed: number;
  readonly firstError?: string;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Runs the load tool against `address` (host:port). Throws if a call failed. */
export async function runTool(tool: string, address: string, flags: Flags): Promise<Run> {
  const argv =
    flags.protocol === "rest" ? restArgv(address, flags) : grpcArgv(tool, address, flags);
  const { stdout } = await check(hostRunner, argv);
  // The last line is JSON from our own program or script, so the cast is safe.
  const told = JSON.parse(stdout.trimEnd().split("\n").at(-1) ?? "") as Told;
  if (told.failed > 0) {
    throw new Error(`${told.failed} calls failed${told.firstError ? `: ${told.firstError}` : ""}`);
  }
  const { operations, seconds, p50Ms, p99Ms } = told;
  return { operations, perSecond: operations / seconds, p50Ms, p99Ms };
}

function grpcArgv(tool: string, address: string, { protocol: _, ...flags }: Flags): string[] {
  const all = { address, class: COLLECTION, connections: GRPC_CONNECTIONS, ...flags };
  return [tool, ...Object.entries(all).map(([name, is]) => `--${name}=${is}`)];
}

/** Builds the wrk command line, with one thread. wrk accepts only whole seconds. */
function restArgv(address: string, flags: Flags): string[] {
  const { operation, class: cls = COLLECTION, keys, size, concurrency = 1, seconds = 1 } = flags;
  const script = join(import.meta.dirname, "records.lua");
  const load = ["-t1", `-c${concurrency}`, `-d${Math.ceil(seconds)}s`, "-s", script];
  const records = [operation, address, cls, String(keys), String(size)];
  return ["wrk", ...load, `http://${address}`, "--", ...records];
}

/** Provides the load tools. The one for gRPC is compiled on first use. */
export async function buildTool(say: (line: string) => void): Promise<string> {
  await ensureHostPrograms(hostRunner, say, [WRK]);
  const module = join(import.meta.dirname, "go");
  return buildGoProgram({ name: "bench-unary", module, main: "./unary" }, say);
}

/**
 * The public API under test: a Basic shard behind a gateway, each in its own process. Also runs the
 * native load tools against them, or against other servers with the same API: go/unary for gRPC,
 * and wrk for REST, which leaves more CPU to the servers than a Go client.
 */
export class Surface {
  readonly #grid: GridSubject;
  readonly #gateway: GatewayProgram;
  readonly #folder: { remove(): Promise<void> };
  /** Addresses of odgm's own port, and of the gateway's for gRPC and REST. */
  readonly at: { readonly odgm: string; readonly gateway: string };

  private constructor(
    grid: GridSubject,
    gateway: GatewayProgram,
    about: { readonly odgm: string; readonly folder: { remove(): Promise<void> } },
  ) {
    this.#grid = grid;
    this.#gateway = gateway;
    this.#folder = about.folder;
    this.at = { odgm: about.odgm, gateway: gateway.address };
  }

  /**
   * Starts an empty shard and a gateway. `functions` are the functions of its class. `isPlain`
   * turns off the mutual TLS that the two use on a cluster.
   */
  static async start(
    programs: { readonly odgm: string; readonly gateway: string },
    {
      functions = [],
      isPlain = false,
    }: {
      readonly functions?: Exclude<ClassInit, { $typeName: string }>["functions"];
      readonly isPlain?: boolean;
    } = {},
  ): Promise<Surface> {
    const folder = await makeFolder();
    const grid = await GridSubject.start(programs.odgm, "Basic", 1, isPlain);
    const { links, args: access } = grid.gatewayAccess;
    const [linkAddress = ""] = links;
    const routes = join(folder.path, "routes.json");
    await writeRoutes(routes, [
      {
        name: COLLECTION,
        partitions: 1,
        generation: 1n,
        partitioning: Partitioning.HASHED,
        slots: [{ first: 0, last: 4095, partition: 0 }],
        routing: [{ data: { linkAddress } }],
        linkAddress,
        linkIdentity: MEMBER,
        functions,
      },
    ]);
    const args = [...access, "--routes", routes];
    const env = { NODE_OPTIONS: nodeArgs("gateway").join(" ") };
    const gateway = await startGatewayProgram(args, env, programs.gateway);
    const [odgm = ""] = await grid.addresses();
    return new Surface(grid, gateway, { odgm, folder });
  }

  /** Runs the load tool against odgm or the gateway. See {@link runTool}. */
  async call(tool: string, at: "odgm" | "gateway", flags: Flags): Promise<CountedRun> {
    const cpu = (): number => this.#grid.cpuSeconds() + cpuSeconds(this.#gateway.pid);
    const before = cpu();
    const run = await runTool(tool, this.at[at], flags);
    return { ...run, perCpuSecond: run.operations / (cpu() - before) };
  }

  async end(): Promise<void> {
    await this.#gateway.stop();
    await this.#grid.end();
    await this.#folder.remove();
  }
}

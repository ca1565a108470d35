// The subject of the benchmark: one gateway and one member, bundled and connected by mutual TLS as
// in a cluster, and a real OIDC provider. The gateway has an open and a protected route to the
// member, whose rules are switched between runs. So both sides of a pair use the same processes.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { create, toJsonString } from "@bufbuild/protobuf";

import { ShardState } from "#api/gen/oaas-admin_pb.ts";
import { ClsRoutingTableSchema } from "#api/gen/oprc-route_pb.ts";
import { bundle, nodeArgs } from "#test/bench/odgm/subject.ts";
import { cpuSeconds } from "#test/bench/operator/proc.ts";
import type { GatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { startGatewayProgram } from "#test/conformance/gateway/support/process.ts";
import { hashedClass } from "#test/conformance/gateway/support/routes.ts";
import {
  COLLECTION,
  GATEWAY,
  Grid,
  MEMBER,
  options,
} from "#test/conformance/odgm/support/members.ts";
import { scratch } from "#test/conformance/odgm/support/odgm-process.ts";
import type { OidcProvider } from "#test/support/oidc-provider.ts";
import { waitUntil } from "#test/support/wait.ts";

/** The two sides of a pair. */
export type Side = "open" | "protected";

/** A signed-in user. Each has one object. */
export interface User {
  readonly name: string;
  readonly token: string;
}

/** The audience that the gateway accepts. */
export const AUDIENCE = "shop";
const NAMESPACES: Readonly<Record<Side, string>> = { open: "open", protected: "shop" };
const RULE = "caller.id == object.id";
const ALLOW = { call: RULE, read: RULE, write: RULE };

/** The path of a user's object. */
export function pathOf(side: Side, { name }: User): string {
  return `/api/namespaces/${NAMESPACES[side]}/class/${COLLECTION}/objects/login:${name}`;
}

/** Signs in the given number of users, whose names start with `prefix`. */
export async function signIn(
  provider: OidcProvider,
  prefix: string,
  count: number,
): Promise<readonly User[]> {
  const users: User[] = [];
  for (let at = 0; at < count; at += 1) {
    const name = `${prefix}-${at}`;
    const claims = { email: `${name}@shop.example`, groups: ["customers"] };
    users.push({ name, token: await provider.tokenFor(name, { ttlSeconds: 3600, claims }) });
  }
  return users;
}

/** The running gateway and member. */
export class Bed {
  readonly gateway: GatewayProgram;
  readonly #grid: Grid;
  #generation = 0n;

  private constructor(grid: Grid, gateway: GatewayProgram) {
    this.#grid = grid;
    this.gateway = gateway;
  }

  /** The member serves nothing until {@link Bed.switchTo}. */
  static async start(issuerUrl: string): Promise<Bed> {
    const grid = await Grid.make({ main: await bundle("odgm"), nodeArgs: nodeArgs("odgm") });
    const link = (await grid.start(0)).odgm.at("link");
    await grid.format();
    const routeOf = (side: Side): ReturnType<typeof hashedClass> =>
      hashedClass(`${NAMESPACES[side]}/${COLLECTION}`, [link, link], {
        namespace: NAMESPACES[side],
        linkIdentity: MEMBER,
        functions: [{ name: "view" }],
        ...(side === "protected" ? { protection: ALLOW } : {}),
      });
    const table = create(ClsRoutingTableSchema, {
      clss: [routeOf("open"), routeOf("protected")],
      issuers: [{ name: "login", url: issuerUrl, audiences: [AUDIENCE], namespaces: ["*"] }],
    });
    const routes = join(scratch(), "routes.json");
    await writeFile(routes, toJsonString(ClsRoutingTableSchema, table));
    const args = ["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routes];
    const env = { NODE_OPTIONS: nodeArgs("gateway").join(" ") };
    return new Bed(grid, await startGatewayProgram(args, env, await bundle("gateway")));
  }

  /** Turns the member's access rules on or off. */
  async switchTo(side: Side): Promise<void> {
    const spec = this.#grid.spec(2, {
      functions: [{ name: "view", builtin: "Get" }],
      resolvedClassJson: JSON.stringify(side === "protected" ? { allow: ALLOW } : {}),
    });
    this.#generation = await this.#grid.rollOut(this.#generation, spec);
    const isReady = async (): Promise<boolean> => {
      const { shards } = await this.#grid.pod(0).admin.getStatus({}, options);
      return shards.length > 0 && shards.every(({ state }) => state === ShardState.READY);
    };
    await waitUntil(isReady, { what: "the member to serve", deadlineMs: 60_000, intervalMs: 20 });
  }

  /** CPU time of the gateway and the member so far. */
  cpuSeconds(): number {
    return cpuSeconds(this.gateway.pid) + cpuSeconds(this.#grid.pod(0).odgm.child.pid ?? 0);
  }

  async end(): Promise<void> {
    await this.gateway.stop();
    this.#grid.close();
  }
}

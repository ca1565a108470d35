// The counter class on one Raft partition: a gateway, three members and a runner, each a process.
import { join } from "node:path";

import { stop } from "esbuild";

import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { collectionOf } from "#cli/dev/collection.ts";
import { bundle, nodeArgs } from "#test/bench/odgm/subject.ts";
import type { ClassInit, Issuers } from "#test/conformance/gateway/support/routes.ts";
import { hashedClass, writeRoutes } from "#test/conformance/gateway/support/routes.ts";
import { BackupBed } from "#test/conformance/odgm/support/backup-bed.ts";
import { COLLECTION, GATEWAY, MEMBER, type Grid } from "#test/conformance/odgm/support/members.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { pathInRelease } from "#test/support/moved-files.ts";
import type { OidcProvider } from "#test/support/oidc-provider.ts";
import { PROGRAM_ENV } from "#test/support/program-env.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { Server } from "./server.ts";
import {
  OUR_COUNTER_WITH_ORDER,
  OUR_COUNTER_WITH_ROWS,
  type Ours,
  type Start,
} from "./subjects.ts";

const SHAPE = { shardType: "Raft", members: 3, replicas: 3, partitions: 1 } as const;
/** The first member leads the partition. */
const MEMBERS = ["leader", "follower 1", "follower 2"];

const RULE = "'customers' in caller.claims.groups";
const AUDIENCE = "shop";

/** Another class than the counter, and the Service through which its runner reaches the members. */
interface Variant {
  readonly source: string;
  readonly serviceOf: (members: readonly string[]) => Promise<string>;
}

/**
 * Runs the programs as their images do. Without `login` it uses no TLS, like the Restate cluster.
 * With it, the class has a rule and a table, and the programs use mutual TLS, which a rule needs.
 * `clearAll` ends the members.
 */
export const oursOnRaft =
  ({ name, root, env, login }: Ours, variant?: Variant): Start =>
  async (folder, started) => {
    const [port = 0, runnerPort = 0] = await freePorts(2);
    const base = `/api/class/${COLLECTION}/objects`;
    const server = new Server(name, port, (id, method) => `${base}/${id}/invokes/${method}`);
    started(server);
    const programOf = async (workload: "gateway" | "runner"): Promise<readonly string[]> => [
      process.execPath,
      ...nodeArgs(workload, root),
      await bundle(workload, root),
    ];
    const [gatewayProgram, runnerProgram] = [await programOf("gateway"), await programOf("runner")];
    const main = await bundle("odgm", root);
    const counter = login === undefined ? OUR_COUNTER_WITH_ORDER : OUR_COUNTER_WITH_ROWS;
    const source = variant?.source ?? counter;
    const { methods } = await checkSource(source, "counter.ts", join(folder, "class.mjs"));
    await stop();
    const url = `http://127.0.0.1:${runnerPort}`;
    const { functions } = collectionOf({ name: COLLECTION, url, methods }, "Folded");
    const format = pathInRelease(root, "api/workload/oaas/calls/call-format.ts");
    const { CALL_FORMAT: callFormat } = (await import(format)) as { CALL_FORMAT: number };
    const resolvedClassJson = login === undefined ? "" : JSON.stringify({ allow: { call: RULE } });
    const bed = await BackupBed.start(
      { ...SHAPE, functions, callFormat, resolvedClassJson },
      { main, nodeArgs: nodeArgs("odgm", root), env, isPlain: login === undefined },
    );
    bed.close();
    const { grid } = bed;

    const issuers = login === undefined ? [] : [await signIn(server, login)];
    const route = routeOf(grid, functions, login !== undefined);
    await writeRoutes(join(folder, "routes.json"), [route], issuers);
    const gateway = `127.0.0.1:${port}`;
    const flags = [
      ...["--listen", gateway, "--health-listen", "127.0.0.1:0", "--routes", "routes.json"],
      ...(login === undefined ? ["--insecure"] : ["--tls-dir", grid.tlsDir(GATEWAY)]),
    ];
    const inherited = { ...PROGRAM_ENV, ...env };
    server.spawn("gateway", [...gatewayProgram, ...flags], folder, inherited);
    for (const [ordinal, role] of MEMBERS.entries())
      server.include(role, grid.pod(ordinal).odgm.pid);

    const members = grid.pods.map(({ odgm }) => odgm.at("grpc"));
    const odgmService = (await variant?.serviceOf(members)) ?? grid.pod(0).odgm.at("grpc");
    const config = { host: "127.0.0.1", port: runnerPort, odgmService, class: COLLECTION };
    const runnerEnv = { ...inherited, ...renderFunctionEnv(config), [RUNNER_ENV.gateway]: gateway };
    server.spawn("runner", [...runnerProgram, "serve", folder], folder, runnerEnv);
    await server.waitFor(server.url + server.pathOf("o1", "read"));
  };

/** Gives the server's callers a token, and returns its issuer for the routing table. */
async function signIn(server: Server, login: OidcProvider): Promise<Issuers[number]> {
  const claims = { groups: ["customers"] };
  const token = await login.tokenFor("anna", { audience: AUDIENCE, ttlSeconds: 3_600, claims });
  server.headers["authorization"] = `Bearer ${token}`;
  return { name: "login", url: login.url, audiences: [AUDIENCE], namespaces: ["*"] };
}

function routeOf(
  grid: Grid,
  functions: readonly CollectionFunction[],
  hasRule: boolean,
): ClassInit {
  const replicas = grid.spec(1).members.map(({ id, linkAddress }) => ({ member: id, linkAddress }));
  const link = grid.pod(0).odgm.at("link");
  return hashedClass(COLLECTION, [link, link], {
    // As in a cluster, no replica has the address of "any member", which gateways ask last.
    linkAddress: link.replace("127.0.0.1", "localhost"),
    partitions: 1,
    slots: [{ first: 0, last: 4095, partition: 0 }],
    routing: [{ data: { linkAddress: link }, replicas }],
    shardType: "Raft",
    ...(hasRule ? { namespace: "shop", linkIdentity: MEMBER, protection: { call: RULE } } : {}),
    functions: functions.map(({ name, url, durable, immutable }) => ({
      name,
      url,
      durable,
      immutable,
    })),
  });
}

// The counter class on one Raft partition: a gateway, three members and a runner, each a process.
import { join } from "node:path";

import { stop } from "esbuild";

import type { CollectionFunction } from "#api/gen/oaas-admin_pb.ts";
import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { collectionOf } from "#cli/dev/collection.ts";
import type { ClassInit } from "#test/conformance/gateway/support/routes.ts";
import { hashedClass, writeRoutes } from "#test/conformance/gateway/support/routes.ts";
import { BackupBed } from "#test/conformance/odgm/support/backup-bed.ts";
import { COLLECTION, type Grid } from "#test/conformance/odgm/support/members.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { pathInRelease } from "#test/support/moved-files.ts";
import { PROGRAM_ENV } from "#test/support/program-env.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { Server } from "./server.ts";
import { OUR_COUNTER_WITH_ORDER, type Ours, type Start } from "./subjects.ts";

const SHAPE = { shardType: "Raft", members: 3, replicas: 3, partitions: 1 } as const;
/** The first member leads the partition. */
const MEMBERS = ["leader", "follower 1", "follower 2"];

/** Uses no TLS, like the Restate cluster. `clearAll` ends the members. */
export const oursOnRaft =
  ({ name, root, env }: Ours): Start =>
  async (folder, started) => {
    const [port = 0, runnerPort = 0] = await freePorts(2);
    const base = `/api/class/${COLLECTION}/objects`;
    const server = new Server(name, port, (id, method) => `${base}/${id}/invokes/${method}`);
    started(server);
    const mainOf = (workload: string): string => join(root, "workloads", workload, "main.ts");
    const report = await checkSource(
      OUR_COUNTER_WITH_ORDER,
      "counter.ts",
      join(folder, "class.mjs"),
    );
    await stop();
    const served = {
      name: COLLECTION,
      url: `http://127.0.0.1:${runnerPort}`,
      methods: report.methods,
    };
    const { functions } = collectionOf(served, "Folded");
    const program = { main: mainOf("odgm"), env, isPlain: true };
    const format = pathInRelease(root, "api/workload/oaas/calls/call-format.ts");
    const { CALL_FORMAT: callFormat } = (await import(format)) as { CALL_FORMAT: number };
    const bed = await BackupBed.start({ ...SHAPE, functions, callFormat }, program);
    bed.close();
    const { grid } = bed;

    await writeRoutes(join(folder, "routes.json"), [routeOf(grid, functions)]);
    const gateway = `127.0.0.1:${port}`;
    const flags = [
      ...["--listen", gateway, "--health-listen", "127.0.0.1:0"],
      ...["--routes", "routes.json", "--insecure"],
    ];
    const inherited = { ...PROGRAM_ENV, ...env };
    server.spawn("gateway", [process.execPath, mainOf("gateway"), ...flags], folder, inherited);
    for (const [ordinal, role] of MEMBERS.entries())
      server.include(role, grid.pod(ordinal).odgm.pid);

    const odgmService = grid.pod(0).odgm.at("grpc");
    const config = { host: "127.0.0.1", port: runnerPort, odgmService, class: COLLECTION };
    const runnerEnv = { ...inherited, ...renderFunctionEnv(config), [RUNNER_ENV.gateway]: gateway };
    server.spawn(
      "runner",
      [process.execPath, mainOf("runner"), "serve", folder],
      folder,
      runnerEnv,
    );
    await server.waitFor(server.url + server.pathOf("o1", "read"));
  };

function routeOf(grid: Grid, functions: readonly CollectionFunction[]): ClassInit {
  const replicas = grid.spec(1).members.map(({ id, linkAddress }) => ({ member: id, linkAddress }));
  const link = grid.pod(0).odgm.at("link");
  return hashedClass(COLLECTION, [link, link], {
    partitions: 1,
    slots: [{ first: 0, last: 4095, partition: 0 }],
    routing: [{ data: { linkAddress: link }, replicas }],
    shardType: "Raft",
    functions: functions.map(({ name, url, durable, immutable }) => ({
      name,
      url,
      durable,
      immutable,
    })),
  });
}

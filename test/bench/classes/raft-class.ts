// The counter class on one Raft partition: a gateway, three members and a runner, each a process.
import { join } from "node:path";

import { stop } from "esbuild";

import { renderFunctionEnv } from "#api/workload/oaas/programs/function.ts";
import { RUNNER_ENV } from "#api/workload/oaas/programs/runner.ts";
import { hashedClass, writeRoutes } from "#test/conformance/gateway/support/routes.ts";
import { BackupBed } from "#test/conformance/odgm/support/backup-bed.ts";
import { COLLECTION } from "#test/conformance/odgm/support/members.ts";
import { ROOT } from "#test/integration/cli/project-folder.ts";
import { freePorts } from "#test/support/free-ports.ts";
import { checkSource } from "#workloads/runner/check.ts";

import { Server } from "./server.ts";
import type { Start } from "./subjects.ts";
import { OUR_COUNTER } from "./subjects.ts";

const SHAPE = { shardType: "Raft", members: 3, replicas: 3, partitions: 1 } as const;

/** Uses no TLS, like the Restate cluster. `clearAll` ends the members. */
export const startOursOnRaft: Start = async (folder, started) => {
  const [port = 0, runnerPort = 0] = await freePorts(2);
  const base = `/api/class/${COLLECTION}/objects`;
  const server = new Server("ours", port, (id, method) => `${base}/${id}/invokes/${method}`);
  started(server);
  const url = `http://127.0.0.1:${runnerPort}`;
  const functions = [
    { name: "add", url, concurrency: "Exclusive" },
    { name: "read", url, immutable: true },
  ];
  const bed = await BackupBed.start({ ...SHAPE, functions }, { isPlain: true });
  bed.close();
  const { grid } = bed;
  for (const { odgm } of grid.pods) server.countCpuOf(odgm.pid);

  const replicas = grid.spec(1).members.map(({ id, linkAddress }) => ({ member: id, linkAddress }));
  const link = grid.pod(0).odgm.at("link");
  const route = hashedClass(COLLECTION, [link, link], {
    partitions: 1,
    slots: [{ first: 0, last: 4095, partition: 0 }],
    routing: [{ data: { linkAddress: link }, replicas }],
    shardType: "Raft",
    functions,
  });
  await writeRoutes(join(folder, "routes.json"), [route]);
  const gateway = `127.0.0.1:${port}`;
  const flags = [
    "--listen",
    gateway,
    "--health-listen",
    "127.0.0.1:0",
    "--routes",
    "routes.json",
    "--insecure",
  ];
  server.spawn([process.execPath, join(ROOT, "workloads/gateway/main.ts"), ...flags], folder);

  await checkSource(OUR_COUNTER, "counter.ts", join(folder, "class.mjs"));
  await stop();
  const odgmService = grid.pod(0).odgm.at("grpc");
  const config = { host: "127.0.0.1", port: runnerPort, odgmService, class: COLLECTION };
  const env = { ...renderFunctionEnv(config), [RUNNER_ENV.gateway]: gateway };
  const runner = [process.execPath, join(ROOT, "workloads/runner/main.ts"), "serve", folder];
  server.spawn(runner, folder, env);
  await server.waitFor(server.url + server.pathOf("o1", "read"));
};

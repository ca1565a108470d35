// Tests what an outside client sees while a member is deleted and comes back. The gateway and the
// members are real, and the class has one replica.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { errorMessage } from "#api/base/index.ts";
import { DataService } from "#api/gen/oprc-data_pb.ts";
import { slotOf } from "#workloads/core/grid/slots/index.ts";
import { xxh3 } from "#workloads/platform/hash/index.ts";
import { createGrpcClient } from "#workloads/platform/index.ts";

import { COLLECTION, GATEWAY, Grid, MEMBER } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { hashedClass, writeRoutes } from "./support/routes.ts";

let folder: Awaited<ReturnType<typeof makeFolder>>;
let grid: Grid;
let gateway: GatewayProgram;

/** Restarts a member at the address where the other members and the gateway expect it. */
async function restart(ordinal: number): Promise<void> {
  const { ports } = grid.pod(ordinal).odgm;
  await grid.start(ordinal, [
    ...["--listen", `127.0.0.1:${ports.grpc}`],
    ...["--link-listen", `127.0.0.1:${ports.link}`],
    ...["--admin-listen", `127.0.0.1:${ports.admin}`],
  ]);
}

beforeAll(async () => {
  folder = await makeFolder();
  grid = await Grid.make();
  await grid.start(0);
  await grid.start(1);
  await grid.format();
  await grid.rollOut(0n, grid.spec(2));
  const links = grid.pods.map(({ odgm }) => odgm.at("link"));
  const routesFile = join(folder.path, "routes.json");
  await writeRoutes(routesFile, [
    hashedClass(COLLECTION, [links[0] ?? "", links[1] ?? ""], {
      linkIdentity: MEMBER,
      shardType: "Basic",
    }),
  ]);
  gateway = await startGatewayProgram(["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routesFile]);
}, 60_000);

afterAll(async () => {
  await gateway.stop();
  grid.close();
  await clearAll();
  await folder.remove();
}, 30_000);

/** Member 1 owns every slot from 2048 on. */
const idsOf = (ordinal: number): readonly string[] =>
  Array.from({ length: 64 }, (_, at) => `o-${at}`).filter(
    (id) => (slotOf(xxh3, id) < 2048 ? 0 : 1) === ordinal,
  );

/** A write through the gateway. */
async function put(id: string): Promise<string> {
  const url = `${gateway.url}/api/class/${COLLECTION}/objects/${id}/entries/k`;
  const body = JSON.stringify({ data: "eA==", type: 0 });
  const headers = { "content-type": "application/json" };
  const response = await fetch(url, { method: "PUT", headers, body });
  return response.ok ? "ok" : await response.text();
}

describe("while a member is deleted and comes back", () => {
  it("calls of its objects wait for it, each is carried out once, and no other one waits", async () => {
    const data = createGrpcClient(DataService, { address: grid.pod(0).odgm.at("grpc") });
    /** A read at another member. */
    const read = async (objectId: string): Promise<string> => {
      const value = { clsId: COLLECTION, partitionId: 0, objectId, key: "k" };
      const answer = data.getValue(value, { timeoutMs: 60_000 });
      return answer.then(
        () => "ok",
        (cause: unknown) => errorMessage(cause),
      );
    };
    const ids = [...idsOf(0).slice(0, 4), ...idsOf(1).slice(0, 8)];
    for (const id of ids) expect(await put(id)).toBe("ok");
    const ends = new Set<string>();
    const writes = new Map(ids.map((id) => [id, 1]));
    let isOver = false;
    const run = async (id: string): Promise<void> => {
      while (!isOver) {
        ends.add(await put(id));
        writes.set(id, (writes.get(id) ?? 0) + 1);
        ends.add(await read(id));
      }
    };
    const all = Promise.all(ids.map(run));
    await sleep(500);
    grid.pod(1).odgm.kill("SIGTERM");
    await grid.pod(1).odgm.ended;
    const atOther = writes.get(ids[0] ?? "") ?? 0;
    await sleep(3_000);
    expect(writes.get(ids[0] ?? "")).toBeGreaterThan(atOther + 3);
    await restart(1);
    await sleep(500);
    isOver = true;
    await all;
    data.close();
    expect([...ends]).toEqual(["ok"]);
    for (const id of ids) {
      const response = await fetch(
        `${gateway.url}/api/class/${COLLECTION}/objects/${id}/entries/k`,
      );
      expect([id, response.headers.get("etag")]).toEqual([id, `"${writes.get(id) ?? 0}"`]);
    }
  }, 120_000);
});

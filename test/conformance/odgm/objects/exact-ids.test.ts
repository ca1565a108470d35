// Exact object ids on real members behind the real gateway: replication, moving slots, and the
// guards against releases that would fold them.
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { waitUntil } from "#test/support/wait.ts";
import { compareText } from "#workloads/core/grid/store/index.ts";

import { startGatewayProgram } from "../../gateway/support/process.ts";
import { explicitClass, writeRoutes } from "../../gateway/support/routes.ts";
import { DataClient, failureOf } from "../support/data-client.ts";
import { COLLECTION, GATEWAY, MEMBER } from "../support/members.ts";
import { Bed, PATIENT, put, read, soon } from "../support/slot-bed.ts";

// "ā" and "ȁ" share their low byte; U+FFFD and the emoji sort differently in UTF-8 and UTF-16.
const IDS = ["xY", "Xy", "A@b/é c", "ā", "ȁ", "\ufffd", "😀", "50%", "\u0001", "日".repeat(53)];

describe.each(["Raft", "Mst"] as const)("%s", (shardType) => {
  let bed: Bed;

  beforeAll(async () => {
    const replicas = shardType === "Raft" ? 1 : 2;
    const shape = { shardType, replicas, partitions: 1, resolvedClassJson: "{}", options: {} };
    bed = await Bed.make(2, { ...shape, objectIds: "Exact" });
    await waitUntil(async () => (await read(bed, "none")).status === 404, soon("a first answer"));
    for (const id of IDS) {
      expect((await put(bed, encodeURIComponent(id), `of ${id}`)).status).toBe(200);
    }
  }, 180_000);

  afterAll(async () => {
    await bed.close();
  }, 30_000);

  async function expectAllAtEveryMember(): Promise<void> {
    for (const { odgm } of bed.grid.pods) {
      const client = new DataClient(odgm.at("grpc"), COLLECTION);
      for (const id of IDS) {
        const isThere = async () => (await client.get(id))?.["k"] === `of ${id}`;
        await waitUntil(isThere, soon(`object ${id}`));
      }
      client.close();
    }
  }

  it("has every object at every member, also after slots have moved", async () => {
    await expectAllAtEveryMember();
    bed.expander.want({ partitions: 2 });
    await bed.done();
    await expectAllAtEveryMember();
    for (const id of IDS) {
      expect((await read(bed, encodeURIComponent(id))).text).toBe(`of ${id}`);
    }
  }, 180_000);

  it("serves them over the gateway's gRPC", async () => {
    const client = new DataClient(new URL(bed.url("")).host, COLLECTION);
    for (const id of IDS) expect(await client.get(id)).toEqual({ k: `of ${id}` });
    expect(await failureOf(client.get(".."))).toMatchObject({ code: "INVALID_OBJECT_ID" });
    client.close();
  });

  it("lists them in the order of their bytes", async () => {
    const ids: string[] = [];
    let cursor: string | undefined = "";
    while (cursor !== undefined) {
      const answer = await fetch(bed.url(`?limit=3&cursor=${cursor}`), { headers: PATIENT });
      const page = (await answer.json()) as {
        objects: { object_id: string }[];
        next_cursor?: string;
      };
      ids.push(...page.objects.map((object) => object.object_id));
      cursor = page.next_cursor;
    }
    expect(ids).toEqual(IDS.toSorted(compareText));
  });

  it("never takes unescaped UTF-8 in a path for another id", async () => {
    const { hostname, port, pathname } = new URL(bed.url(""));
    const path = `${pathname}/${Buffer.from("ā").toString("latin1")}/entries/k`;
    const status = await new Promise((resolve, reject) => {
      request({ hostname, port, path }, (answer) => resolve(answer.resume().statusCode))
        .on("error", reject)
        .end();
    });
    // Node's HTTP/1.1 parser may refuse such a path itself; 404 would mean another id.
    expect([200, 400]).toContain(status);
  });

  it("marks its stores with a format that older releases refuse", () => {
    for (const { dataDir } of bed.grid.pods) {
      const format: unknown = JSON.parse(readFileSync(join(dataDir, "format.json"), "utf8"));
      expect(format).toMatchObject({ formatVersion: 3 });
    }
  });

  it("refuses a gateway that takes its ids for folded", async () => {
    const routes = join(bed.folder.path, "folded.json");
    const link = bed.grid.pod(0).odgm.at("link");
    await writeRoutes(routes, [explicitClass(COLLECTION, link, { linkIdentity: MEMBER })]);
    const gateway = await startGatewayProgram([
      ...["--tls-dir", bed.grid.tlsDir(GATEWAY), "--routes", routes],
    ]);
    const answer = await fetch(`${gateway.url}/api/class/${COLLECTION}/0/objects/xY`);
    const text = await answer.text();
    await gateway.stop();
    expect([answer.status, text]).toEqual([503, expect.stringContaining("objectIds Exact")]);
  }, 60_000);
});

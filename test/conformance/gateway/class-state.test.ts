// What a class says about the state of its objects, as a client of REST sees it: the real gateway
// before a real member. Types, defaults and ends are in
// test/conformance/odgm/objects/class-state.test.ts.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { COLLECTION, GATEWAY, Grid, MEMBER } from "../odgm/support/members.ts";
import { clearAll } from "../odgm/support/odgm-process.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

const CLASS = {
  keys: [
    { name: "amount", type: "Integer" },
    { name: "title", type: "String", required: true },
  ],
};
let folder: Awaited<ReturnType<typeof makeFolder>>;
let grid: Grid;
let gateway: GatewayProgram;

beforeAll(async () => {
  folder = await makeFolder();
  grid = await Grid.make();
  await grid.start(0);
  await grid.format();
  await grid.rollOut(0n, grid.spec(1, { resolvedClassJson: JSON.stringify(CLASS) }));
  const [member] = grid.spec(1).members;
  const routesFile = join(folder.path, "routes.json");
  await writeRoutes(routesFile, [
    explicitClass(COLLECTION, member?.linkAddress ?? "", {
      partitions: 1,
      linkIdentity: MEMBER,
    }),
  ]);
  gateway = await startGatewayProgram(["--tls-dir", grid.tlsDir(GATEWAY), "--routes", routesFile]);
}, 90_000);

afterAll(async () => {
  await gateway.stop();
  grid.close();
  await clearAll();
  await folder.remove();
}, 30_000);

const valueOf = (text: string) => ({ data: Buffer.from(text).toString("base64"), type: 0 });

function put(path: string, body: object): Promise<Response> {
  return fetch(`${gateway.url}/api/class/${COLLECTION}/0/objects/${path}`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(body),
  });
}

it("an entry of another type, or without a required one, is 400 INVALID_ENTRY", async () => {
  const entries = { title: valueOf("t"), amount: valueOf("1") };
  expect((await put("a", { entries })).status).toBe(200);
  const refused: readonly (readonly [string, object, string])[] = [
    ["a/entries/amount", valueOf("seven"), `entry "amount": "seven" is not a valid Integer`],
    [
      "a",
      { entries: { ...entries, amount: valueOf("1.5") } },
      `entry "amount": "1.5" is not a valid`,
    ],
    ["b", { entries: { amount: valueOf("1") } }, `entry "title"`],
  ];
  for (const [path, body, why] of refused) {
    const response = await put(path, body);
    const { error } = (await response.json()) as { error: { code: string; message: string } };
    expect([response.status, error.code]).toEqual([400, "INVALID_ENTRY"]);
    expect(error.message).toContain(why);
  }
});

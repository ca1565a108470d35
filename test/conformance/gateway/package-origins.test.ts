// CORS per package, at a real gateway.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { GrpcCode } from "#workloads/core/net/rest/index.ts";

import { refuse, startMember, type ScriptedMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { explicitClass, writeRoutes } from "./support/routes.ts";

const SHOP = "https://shop.example";
const ADMIN = "https://admin.example";
const CART = "/api/class/shop.Cart/0/objects/a";
const cartIn = (namespace: string): string => CART.replace("/class", `/namespaces/${namespace}$&`);

let folder: Awaited<ReturnType<typeof makeFolder>>;
let member: ScriptedMember;
let gateway: GatewayProgram;

beforeAll(async () => {
  folder = await makeFolder();
  member = await startMember({ service: "Link" });
  const routes = join(folder.path, "routes.json");
  const protection = { call: "true", read: 'caller.id == "x"' };
  await writeRoutes(routes, [
    explicitClass("shop.Cart", member.address, { namespace: "prod", origins: [SHOP, ADMIN] }),
    explicitClass("test/shop.Cart", member.address, { namespace: "test" }),
    explicitClass("shop.Till", member.address, { namespace: "prod", origins: [SHOP], protection }),
    explicitClass("bank.Account", member.address, { namespace: "prod" }),
  ]);
  const cors = ["--cors-origins", ADMIN, "--cors-credentials"];
  gateway = await startGatewayProgram(["--routes", routes, "--insecure", ...cors]);
}, 60_000);

afterAll(async () => {
  await gateway.stop();
  await member.close();
  await folder.remove();
});

function preflight(path: string, origin: string, names = "authorization"): Promise<Response> {
  const asks = { "access-control-request-method": "PUT", "access-control-request-headers": names };
  return fetch(gateway.url + path, { method: "OPTIONS", headers: { origin, ...asks } });
}

async function headersOf(path: string, more: object = {}): Promise<Record<string, string>> {
  const response = await fetch(gateway.url + path, { headers: { origin: SHOP, ...more } });
  return { status: String(response.status), ...Object.fromEntries(response.headers) };
}

it.each([CART, cartIn("prod"), "/api/class/shop.Till/0/objects/a"])(
  "allows a package's origin to send a token to %s, but no cookies",
  async (path) => {
    const response = await preflight(path, SHOP);
    expect(response.status).toBe(204);
    expect(Object.fromEntries(response.headers)).toMatchObject({
      "access-control-allow-origin": SHOP,
      "access-control-allow-headers": "authorization",
      vary: "origin",
    });
    expect(response.headers.get("access-control-allow-credentials")).toBeNull();
  },
);

it("keeps cookies for the gateway's own origins", async () => {
  const response = await preflight(CART, ADMIN);
  expect(response.headers.get("access-control-allow-credentials")).toBe("true");
});

it("refuses other origins, packages and namespaces", async () => {
  const refused = await Promise.all([
    preflight(CART, "https://other.example"),
    preflight("/api/class/bank.Account/0/objects/a", SHOP),
    preflight(cartIn("test"), SHOP),
    preflight(CART, SHOP, "authorization,x-oprc-namespace"),
    preflight("/api/class/%zz/0/objects/a", SHOP),
  ]);
  expect(refused.map(({ status }) => status)).toEqual([403, 403, 403, 403, 403]);
  const elsewhere = await headersOf(CART, { "x-oprc-namespace": "test" });
  expect(elsewhere).not.toHaveProperty("access-control-allow-origin");
});

it("lets the page read errors with their headers", async () => {
  const readable = { "access-control-allow-origin": SHOP, vary: "origin" };
  const exposing = (name: string): object => ({
    ...readable,
    "access-control-expose-headers": expect.stringContaining(name),
  });
  expect(await headersOf("/api/class/shop.Cart/none")).toMatchObject({
    status: "404",
    ...readable,
  });
  member.script = (_call, respond) => refuse(respond, GrpcCode.resourceExhausted, "OVERLOADED");
  expect(await headersOf(CART)).toMatchObject(exposing("retry-after"));
  const anonymous = await headersOf("/api/class/shop.Till/0/objects/a");
  expect(anonymous).toMatchObject({ status: "401", ...exposing("www-authenticate") });
});

// The Rawstor operator makes the certificates of mds and its clients with the rights that it has, and
// copies the latter once the CSI driver is installed.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { mdsTls } from "#api/workload/mds.ts";
import { waitUntil } from "#test/support/wait.ts";

import type { Running } from "../rights/world.ts";
import { repositoryRoot, World } from "../rights/world.ts";

jest.setTimeout(180_000);

let world: World;
let operator: Running | undefined;

beforeAll(async () => {
  world = await World.open("production");
});

afterAll(async () => {
  await operator?.stop();
  await world?.close();
});

async function keysOf(name: string, namespace: string): Promise<readonly string[]> {
  const secret = await world.get<{ readonly data?: object }>("secret", name, namespace);
  return Object.keys(secret?.data ?? {}).sort();
}

it("the operator makes them, and gives the driver its own", async () => {
  const all = ["ca.crt", "peer-identity", "tls.crt", "tls.key"];
  operator = await world.run("rawstor");
  const own = async (): Promise<boolean> =>
    (await keysOf(mdsTls.serverSecret, "rawstor-system")).length === all.length;
  await waitUntil(own, { what: "the certificate of mds", deadlineMs: 60_000 });
  expect(await keysOf(mdsTls.serverSecret, "rawstor-system")).toEqual(all);

  const driver = join(repositoryRoot, "config", "csi");
  await world.cluster.kubectl(["apply", "--server-side", "-k", driver]);
  const copied = async (): Promise<boolean> =>
    (await keysOf(mdsTls.clientSecret, mdsTls.clientNamespace)).length === all.length;
  await waitUntil(copied, { what: "the certificate of the driver", deadlineMs: 60_000 });
  const refused = (await world.recorded()).filter(({ code }) => code === 401 || code === 403);
  expect(refused.map(({ verbs, uri }) => `${verbs.join()} ${uri}`)).toEqual([]);
});

// The Rawstor operator makes the certificates of mds and its clients with the rights that it has,
// and copies the latter once the CSI driver is installed.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { mdsTls } from "#api/workload/rawstor/mds.ts";
import { waitUntil } from "#test/support/wait.ts";

import { repositoryRoot, World, type Running } from "../rights/world.ts";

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

const KEYS = ["ca.crt", "peer-identity", "tls.crt", "tls.key"];
const COPY = `/api/v1/namespaces/${mdsTls.clientNamespace}/secrets/${mdsTls.clientSecret}`;
const refused = new Set<string>();

async function untilComplete(name: string, namespace: string): Promise<void> {
  const isComplete = async (): Promise<boolean> =>
    (await keysOf(name, namespace)).length === KEYS.length;
  await waitUntil(isComplete, { what: `Secret ${namespace}/${name}`, deadlineMs: 60_000 });
  expect(await keysOf(name, namespace)).toEqual(KEYS);
}

/** Every request that was refused so far, once. */
async function refusals(): Promise<readonly string[]> {
  for (const { code, verbs, uri } of await world.recorded()) {
    if (code === 401 || code === 403) refused.add(`${verbs.join()} ${uri.split("?")[0] ?? ""}`);
  }
  return [...refused];
}

it("the operator makes them", async () => {
  operator = await world.run("rawstor");
  await untilComplete(mdsTls.serverSecret, "rawstor-system");
  await untilComplete(mdsTls.clientSecret, "rawstor-system");
  expect(await refusals()).toEqual([]);
});

it("the operator replaces one that is deleted", async () => {
  await world.cluster.kubectl(["delete", "secret", mdsTls.serverSecret, "-n", "rawstor-system"]);
  await untilComplete(mdsTls.serverSecret, "rawstor-system");
});

it("the driver gets its own, although its Role is created after its namespace", async () => {
  const driver = join(repositoryRoot, "config", "csi");
  await world.cluster.kubectl(["apply", "--server-side", "-f", join(driver, "namespace.yaml")]);
  const wasTried = async (): Promise<boolean> => (await refusals()).length > 0;
  await waitUntil(wasTried, { what: "a write without the Role", deadlineMs: 60_000 });
  await world.cluster.kubectl(["apply", "--server-side", "-k", driver]);
  await untilComplete(mdsTls.clientSecret, mdsTls.clientNamespace);
  expect(await refusals()).toEqual([`patch ${COPY}`]);
});

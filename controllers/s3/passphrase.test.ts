// A change of a store's passphrase, from the spec to the pods and back to the status.
import { expect, it } from "@jest/globals";
import type { Deployment } from "kubernetes-types/apps/v1.js";

import { KINDS } from "#controllers/runtime/index.ts";

import { STORES } from "./observe.ts";
import { GATEWAYS, S3World } from "./testing/world.ts";

const STORE = { namespace: "", name: "main" };
const policy = { encryption: { secretRef: { name: "keys", key: "s3" } } };

it("gateways get the request and both entries, and only its own report ends it", async () => {
  const world = new S3World();
  world.put(KINDS.Secret, { namespace: GATEWAYS.namespace, name: "keys" }, {});
  world.put(STORES, STORE, { spec: { policy, passphraseChange: "2" } });
  await world.settle();
  const pod = world.server.read<Deployment>(KINDS.Deployment, GATEWAYS)?.spec?.template.spec;
  expect(pod?.containers[0]?.env?.[0]?.value).toContain('"passphraseChange":"2"');
  expect(pod?.volumes?.find(({ name }) => name === "passphrase")?.projected?.sources).toEqual([
    { secret: { name: "keys", items: [{ key: "s3", path: "passphrase" }] } },
    {
      secret: {
        name: "keys",
        items: [{ key: "s3.previous", path: "passphrase.previous" }],
        optional: true,
      },
    },
  ]);
  const report = await world.index.status();
  for (const [passphraseChange, status] of [
    [{ id: "1" }, "False"],
    [{ id: "2", pending: "waiting" }, "False"],
    [{ id: "2" }, "True"],
  ] as const) {
    world.index.status = () => Promise.resolve({ ...report, passphraseChange });
    await world.settle();
    expect(world.condition(STORES, STORE, "PassphraseChanged")).toMatchObject({ status });
  }
  world.put(STORES, STORE, { spec: { policy } });
  await world.settle();
  expect(world.condition(STORES, STORE, "PassphraseChanged")).toBeUndefined();
  expect(await world.end()).toEqual([]);
});

it("a Secret that no longer opens the store shows before any gateway restarts", async () => {
  const world = new S3World();
  world.put(KINDS.Secret, { namespace: GATEWAYS.namespace, name: "keys" }, {});
  world.put(STORES, STORE, { spec: { policy } });
  await world.settle();
  const report = await world.index.status();
  world.index.status = () => Promise.resolve({ ...report, isSecretWrong: true });
  await world.settle();
  const wrong = { status: "False", reason: "WrongPassphrase" };
  expect(
    ["Ready", "Recoverable", "DataReady"].map((type) => world.condition(STORES, STORE, type)),
  ).toMatchObject([wrong, wrong, { status: "True" }]);
  expect(await world.end()).toEqual([]);
});

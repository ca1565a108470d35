// A collection is backed up to a claim while clients write, deleted with its data, and restored.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { Collection } from "./support/collection.ts";
import { eventually, waitCondition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const CLASS = "backed.Cart";
const NODES = 2;
const OBJECTS = 60;
const SPEC = {
  collection: CLASS,
  partitions: 4,
  nodes: NODES,
  shardType: "Raft",
  replicas: 1,
  storage: { size: "128Mi" },
  deletionPolicy: "Delete",
};
const READY = { type: "Ready", status: "True", reason: "Succeeded" };

let world: World;
let carts: Collection;

function url(id: string): string {
  const [address = ""] = world.gateways.values();
  return `http://${address}/api/class/${CLASS}/objects/${id}`;
}

async function write(id: string, value: string): Promise<void> {
  const data = Buffer.from(value).toString("base64");
  const response = await fetch(url(id), {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ entries: { value: { data, type: 0 } } }),
  });
  if (!response.ok) throw new Error(`${id}: ${response.status} ${await response.text()}`);
}

/** Reads the object through the gateway. Returns undefined if it does not exist. */
async function read(id: string): Promise<string | undefined> {
  return await eventually(`an answer for ${id}`, 60_000, async () => {
    const response = await fetch(url(id));
    if (response.status === 404) return { text: undefined };
    return response.ok ? { text: await response.text() } : undefined;
  }).then(({ text }) => text);
}

const apply = async (kind: string, name: string, spec: object): Promise<void> => {
  const document = { apiVersion: "oaas.io/v1alpha1", kind, metadata: { name }, spec };
  await world.kube.apply(JSON.stringify(document));
};

beforeAll(async () => {
  world = await openWorld("e2e-backup");
  carts = new Collection(world, "carts");
  await carts.apply(SPEC);
  await world.kube.apply(
    JSON.stringify({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "backups" },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "256Mi" } } },
    }),
  );
  await carts.whole(180_000, NODES);
}, 600_000);

afterAll(async () => {
  await world.kube.run("delete", "odgmcollections", "--all", "--timeout=120s");
  await world.dispose();
}, 300_000);

describe("a collection", () => {
  const before = new Map<string, string | undefined>();

  it("is backed up while clients write", async () => {
    for (let n = 0; n < OBJECTS; n += 1) await write(`cart-${n}`, `value ${n}`);
    await write("cart-0", "again");
    for (let n = 0; n < OBJECTS; n += 1) before.set(`cart-${n}`, await read(`cart-${n}`));

    let isStopped = false;
    const writing = (async () => {
      for (let n = 0; !isStopped; n += 1) await write(`late-${n}`, "late");
    })();
    const target = { claim: { name: "backups" } };
    await apply("OdgmBackup", "once", { collections: ["carts"], target });
    const backup = await waitCondition(
      world.kube,
      { kind: "odgmbackup", name: "once" },
      READY,
      120_000,
    );
    isStopped = true;
    await writing;
    const { objects } = backup.status?.["lastBackup"] as { readonly objects: number };
    expect(objects).toBeGreaterThanOrEqual(OBJECTS);
    const shown = await world.kube.run("get", "odgmbackups");
    expect(shown).toMatch(
      /^NAME +READY +REASON +LAST GOOD +SCHEDULE +AGE\nonce +True +Succeeded +\d+/,
    );
    process.stderr.write(shown);
  }, 240_000);

  it("comes back after it was deleted with its data", async () => {
    await world.kube.run("delete", "odgmcollection", "carts", "--timeout=120s");
    await eventually("its claims are gone", 120_000, async () => {
      const claims = await world.kube.list("persistentvolumeclaims");
      return claims.length === 1 ? true : undefined;
    });
    await carts.apply(SPEC);
    await carts.whole(180_000, NODES);
    expect(await read("cart-0")).toBeUndefined();

    await apply("OdgmRestore", "back", { backup: "once" });
    await waitCondition(world.kube, { kind: "odgmrestore", name: "back" }, READY, 120_000);
    for (const [id, object] of before) expect([id, await read(id)]).toEqual([id, object]);
    process.stderr.write(await world.kube.run("get", "odgmrestores", "-o", "wide"));
  }, 480_000);

  it("is not restored over objects, and describe says why", async () => {
    await apply("OdgmRestore", "over", { backup: "once" });
    await eventually(
      "the reason",
      120_000,
      async () => {
        const text = await world.kube.run("describe", "odgmrestore", "over");
        return /of backed\.Cart: it has \d+ objects?: a backup is restored into an empty/.test(text)
          ? true
          : undefined;
      },
      () => world.kube.run("describe", "odgmrestore", "over"),
    );
  }, 240_000);
});

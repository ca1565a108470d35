// mds changes the passphrase of encrypted volumes on real targets. The test plays the operator, and
// a server on loopback plays the API server for the Secret.
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";
import { KubeConfig } from "@kubernetes/client-node";

import type { RawstorMap, RawstorMapSpec } from "#api/rawstor/v1alpha1/index.ts";
import { NEW_ENCRYPTION } from "#api/workload/rawstor/volume/volume-access.ts";
import type { MapChange } from "#api/workload/rawstor/volume/volume-map.ts";
import { ID, keyOf, startVolumeBed, type VolumeBed } from "#test/conformance/mds/volume-bed.ts";
import { OneMapStore } from "#test/support/one-map-store.ts";
import { waitUntil } from "#test/support/wait.ts";
import type { MapStore } from "#workloads/mds/maps.ts";
import { secretsOf } from "#workloads/mds/passphrases/secrets.ts";
import { PassphraseWorker } from "#workloads/mds/passphrases/worker.ts";
import { planMaps } from "#workloads/mds/reconstruct/plan.ts";
import { Repair } from "#workloads/mds/repair.ts";
import { targetObjects } from "#workloads/mds/target-objects.ts";
import { silentLogger as log } from "#workloads/platform/log/index.ts";
import { unwrapDataKey } from "#workloads/rawstor/encryption/wrapped-key.ts";
import type { OpenedVolume, VolumeKeys } from "#workloads/rawstor/index.ts";
import { openVolume, RawstorError } from "#workloads/rawstor/index.ts";
import { connectWith, objectIdOf } from "#workloads/rawstor/volume/open-volume.ts";
import { storedEncryption } from "#workloads/rawstor/volume/stored-key.ts";

jest.setTimeout(180_000);

const OTHER = "0190aaaa-bbbb-7ccc-8ddd-000000000002";
const DATA = Buffer.alloc(8192, "written under the old passphrase");
const OLD = { secret: { key: "old" } };
const NEW = { secret: { key: "new" } };
const BOTH = { secret: { key: "new\n", "key.previous": "old" } };
const until = <T>(what: string, look: () => T) => waitUntil(look, { what, deadlineMs: 90_000 });

let bed: VolumeBed;
let opened: OpenedVolume[];
let workers: PassphraseWorker[];
let api: Server;
/** The API server's answer: the entries of the Secret, or a status. */
let secret: Readonly<Record<string, string | Buffer>> | number;
/** A second map on the same targets. */
let other: OneMapStore | undefined;

function setMap(spec: RawstorMapSpec): void {
  bed.store.map = { ...bed.store.map, spec };
}

async function open(keys: VolumeKeys): Promise<OpenedVolume> {
  const volume = await openVolume({ mds: bed.mds, volumeId: ID, node: "t0", keys });
  opened.push(volume);
  return volume;
}

async function opens(keys: VolumeKeys): Promise<boolean> {
  const volume = await open(keys);
  const data = await volume.read(0, DATA.length);
  await volume.close();
  return DATA.equals(data);
}

/** Starts an instance of mds. `afterChange` may throw, as if it died after that write. */
function startWorker(afterChange: (change: MapChange) => void = () => undefined): PassphraseWorker {
  const of = (id: string): OneMapStore => (id === OTHER && other !== undefined ? other : bed.store);
  const maps: MapStore = {
    get: (id) => of(id).get(id),
    read: (id) => of(id).read(id),
    list: () => [bed.store.map, ...(other === undefined ? [] : [other.map])],
    targets: () => bed.store.targets(),
    watch: (listener) => bed.store.watch(listener),
    change: async (id, change) => {
      const spec = await of(id).change(id, change);
      afterChange(change);
      return spec;
    },
    confirmObjects: () => bed.store.confirmObjects(),
    report: (id, work) => of(id).report(id, work),
    finish: () => bed.store.finish(),
  };
  const cluster = new KubeConfig();
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  cluster.loadFromClusterAndUser({ name: "c", server, skipTLSVerify: true }, { name: "mds" });
  const repair = new Repair(maps, { keyOf, node: "mds", log });
  const optionsOf = (id: string) => repair.optionsOf(id);
  const worker = new PassphraseWorker({ maps, optionsOf, readSecret: secretsOf(cluster), log });
  workers.push(worker);
  worker.start();
  return worker;
}

const request = (id = "1") => bed.store.change(ID, { kind: "request-passphrase", id });
const done = () => until("the change", () => bed.spec().passphraseChange?.done);

async function waitsFor(text: string): Promise<void> {
  await until(text, () => bed.spec().passphraseChange?.message?.includes(text));
  expect(bed.spec().passphraseChange?.done).toBeUndefined();
}

function recordsOf(id: string) {
  const connect = connectWith(() => keyOf(id));
  return Promise.all(
    bed.spec().copies.map(async ({ target, address }) => {
      const one = await connect({ address, volume: objectIdOf(id), client: "test", epoch: 0 });
      const record = await one.record();
      one.close();
      return { target, address, volumes: record === undefined ? [] : [record] };
    }),
  );
}

/** For each target, whether the passphrase opens the key that it stores. */
async function opensOnTargets(passphrase: string, id = ID): Promise<readonly boolean[]> {
  const keys = (await recordsOf(id)).map(({ volumes }) => storedEncryption(volumes[0]?.map ?? {}));
  const found = await Promise.all(
    keys.map((one) => unwrapDataKey(one?.wrappedKey ?? "", passphrase)),
  );
  return found.map((dataKey) => dataKey !== undefined);
}

/** Returns the plan that `mds reconstruct` would make for this map. */
async function reconstruction(known: readonly RawstorMap[]) {
  return planMaps(await recordsOf(ID), known, new Set())[0]?.step;
}

beforeEach(async () => {
  [opened, workers, other, secret] = [[], [], undefined, BOTH.secret];
  api = createServer(({ url }, response) => {
    const found = url === "/api/v1/namespaces/shop/secrets/vault" ? secret : 404;
    const entries = Object.entries(typeof found === "number" ? {} : found);
    const data = entries.map(
      ([key, value]) => [key, Buffer.from(value).toString("base64")] as const,
    );
    response.writeHead(typeof found === "number" ? found : 200, {
      "content-type": "application/json",
    });
    response.end(JSON.stringify({ data: Object.fromEntries(data) }));
  }).listen(0, "127.0.0.1");
  await once(api, "listening");
  bed = await startVolumeBed(2, 4 << 20);
  const encryption = { ...NEW_ENCRYPTION, secretRef: { name: "vault" } };
  setMap({ ...bed.spec(), encryption, volume: { namespace: "shop", name: "disk", uid: ID } });
  const volume = await open(OLD);
  await volume.write(0, DATA, { sync: true });
  await volume.close();
});

afterEach(async () => {
  for (const worker of workers) worker.stop();
  for (const volume of opened) await volume.close();
  api.closeAllConnections();
  api.close();
  await bed.stop();
});

it("a mounted volume keeps its client, and only the new passphrase opens it afterwards", async () => {
  const volume = await open(BOTH);
  startWorker();
  startWorker();
  await request();
  await done();
  expect(await opensOnTargets("new")).toEqual([true, true]);
  await volume.write(0, DATA, { sync: true });
  await expect(open(OLD)).rejects.toThrow("the key is wrong");
  expect(await opens({ dataKey: volume.dataKey?.() })).toBe(true);
  expect(await opens(NEW)).toBe(true);
  expect(await reconstruction([])).toMatchObject({ spec: { encryption: bed.spec().encryption } });
});

it.each(["rewrap", "open"])(
  "another mds finishes after a crash behind the change %s",
  async (kind) => {
    let isDead = false;
    const first = startWorker((change) => {
      isDead ||= change.kind === kind;
      if (!isDead) return;
      first.stop();
      throw new RawstorError("RAWSTOR_CLOSED", "the process is gone");
    });
    await request();
    await until("the crash", () => isDead);
    expect(await opensOnTargets("old")).toEqual([true, true]);
    startWorker();
    await done();
    expect(await opensOnTargets("new")).toEqual([true, true]);
    expect(await opens(NEW)).toBe(true);
  },
);

it("the change is not done while a target that is away has the old key", async () => {
  const volume = await open(OLD);
  await bed.targets[1]?.stop();
  await volume.write(0, DATA, { sync: true });
  startWorker();
  await request();
  await waitsFor("OstTarget t1 does not answer");
  await bed.targets[1]?.start();
  await done();
  expect(await opensOnTargets("old")).toEqual([false, false]);
});

it.each([0, 100])("a map from before the change, %d epochs on, regains the new key", async (by) => {
  const backup = bed.spec();
  startWorker();
  await request();
  await done();
  setMap({ ...backup, epoch: backup.epoch + by });
  await expect(open(NEW)).rejects.toThrow("run mds reconstruct");
  await expect(open(OLD)).rejects.toThrow("run mds reconstruct");
  expect(await opensOnTargets("new")).toEqual([true, true]);
  const step = await reconstruction([bed.store.map]);
  if (step?.kind !== "correct") throw new Error(JSON.stringify(step));
  await bed.store.change(ID, { kind: "restore", ...step.newer });
  expect(await opens(NEW)).toBe(true);
});

it("a clone in progress and a retained volume of the same Secret are part of the change", async () => {
  const { volume: _, encryption = NEW_ENCRYPTION, ...plain } = bed.spec();
  const { wrappedKey = "", ...keyless } = encryption;
  const source = { volumeId: ID, snapshotId: "s" };
  const spec = { ...plain, epoch: 1, encryption: keyless };
  for (const copy of spec.copies) await targetObjects(keyOf).make(copy, OTHER, spec);
  const clone = new OneMapStore(OTHER, { ...spec, source }, {});
  const metadata = { name: OTHER, annotations: { "rawstor.io/adoptable-by": "shop" } };
  clone.map = { ...clone.map, metadata };
  other = clone;
  startWorker();
  await request();
  await waitsFor(`1 of 2 volumes of Secret shop/vault are left; volume ${OTHER}: it is a clone`);
  // The filler had read the source's key before the change.
  clone.map = { ...clone.map, spec: { ...spec, encryption: { ...keyless, wrappedKey } } };
  await done();
  expect(await unwrapDataKey(clone.map.spec.encryption?.wrappedKey ?? "", "new")).toBeDefined();
});

it("the answer names a clone that keeps the old passphrase in another Secret", async () => {
  const { encryption = NEW_ENCRYPTION } = bed.spec();
  const elsewhere = { ...encryption, secretRef: { name: "other" } };
  other = new OneMapStore(OTHER, { ...bed.spec(), encryption: elsewhere }, {});
  startWorker();
  await request();
  await done();
  expect(bed.spec().passphraseChange?.message).toContain(`keep their passphrase: ${OTHER}`);
  expect(other.map.spec.encryption).toEqual(elsewhere);
});

it("the change is not done while a volume may use the Secret from another namespace", async () => {
  const volume = { namespace: "office", name: "disk", uid: OTHER };
  const stranger = new OneMapStore(OTHER, { ...bed.spec(), volume }, {});
  other = stranger;
  startWorker();
  await request();
  const report = () => bed.spec().passphraseChange;
  await until("a report", () => report()?.done === true || report()?.message?.includes(OTHER));
  expect(report()?.done).toBeUndefined();
  await stranger.change(OTHER, { kind: "secret-namespace", namespace: "office" });
  await done();
});

it("an unusable Secret or an older client changes no key, and the report says why", async () => {
  const { encryption } = bed.spec();
  startWorker();
  const cases = [
    [403, "mds may not read Secret shop/vault"],
    [404, "there is no Secret shop/vault"],
    [OLD.secret, 'the old one in entry "key.previous"'],
    [{ key: "\n", "key.previous": "old" }, "is empty"],
    [{ key: Buffer.of(255), "key.previous": "old" }, "is not UTF-8"],
    [{ key: "new", "key.previous": "typo" }, "neither passphrase opens it"],
  ] as const;
  for (const [at, [answer, text]] of cases.entries()) {
    secret = answer;
    await request(String(at));
    await waitsFor(text);
  }
  await bed.store.change(ID, { kind: "open", holder: "old", node: "t0", features: ["encryption"] });
  secret = BOTH.secret;
  await request("last");
  await waitsFor('lacks the feature "rewrapped-key"');
  expect(bed.spec().encryption).toEqual(encryption);
});

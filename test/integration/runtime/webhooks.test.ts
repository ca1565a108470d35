// Tests webhooks against a real API server: first at a URL, beside the fake, and then installed.
import { once } from "node:events";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import {
  ApiError,
  keyOf,
  KINDS,
  Manager,
  type Client,
  type Live,
} from "#controllers/runtime/index.ts";
import {
  ALARM_CRD,
  ALARM_V1,
  ALARM_V2,
  alarmAdmission,
  alarmConversion,
  alarmV1,
} from "#controllers/runtime/testing/alarms.ts";
import {
  FakeApiServer,
  FakeClock,
  memoryLogger,
  startApiServer,
  startWebhooks,
  type TestApiServer,
} from "#controllers/runtime/testing/index.ts";
import { defineAdmission } from "#controllers/runtime/webhooks/index.ts";
import {
  clientConfigsOf,
  CONFIGURATIONS,
  CRD,
} from "#controllers/runtime/webhooks/registrations.ts";
import { binaries } from "#hack/cluster/build/binaries.ts";
import { openControlPlane } from "#hack/cluster/index.ts";
import { check } from "#hack/cluster/run.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { repositoryRoot } from "#hack/gen/generator.ts";
import { waitUntil } from "#test/support/wait.ts";

import { userOf } from "./support.ts";
import { Replicas, type Admin } from "./webhook-replicas.ts";

const AS = { fieldManager: "user" };
const webhooks = [alarmAdmission, alarmConversion];
const named = (name: string) => ({ namespace: "default", name });

/** Writes in both versions, and returns what a client sees of each answer. */
async function story(client: Client): Promise<readonly unknown[]> {
  const status = {
    apiVersion: "example.io/v2",
    kind: "Alarm",
    metadata: named("a"),
    status: { runs: 1 },
  };
  const map = (namespace: string) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace, name: "a" },
  });
  const steps: (() => Promise<Live | undefined>)[] = [
    () => client.apply(ALARM_V1, alarmV1("a", "@daily"), AS),
    () => client.create(ALARM_V1, alarmV1("b", "bad"), AS),
    () => client.get(ALARM_V2, named("a")),
    () => client.apply(ALARM_V2, status, { fieldManager: "operator", subresource: "status" }),
    () => client.apply(ALARM_V1, alarmV1("a", "@hourly"), AS),
    () => client.apply(ALARM_V1, alarmV1("a", "@hourly"), AS),
    () => client.apply(ALARM_V1, alarmV1("a", "bad"), { ...AS, dryRun: true }),
    () => client.jsonPatch(ALARM_V2, named("a"), [{ op: "remove", path: "/spec/limit" }], AS),
    () =>
      client.jsonPatch(ALARM_V2, named("a"), [{ op: "add", path: "/spec/limit", value: 5 }], AS),
    () => client.apply(ALARM_V1, alarmV1("a", "@weekly"), AS),
    async () => (await client.list(ALARM_V1))[0],
    () => client.create(KINDS.ConfigMap, map("default"), AS),
    () => client.create(KINDS.ConfigMap, map("kube-system"), AS),
  ];
  const seen: unknown[] = [];
  for (const step of steps) {
    try {
      const object = await step();
      seen.push({ ...object, metadata: { generation: object?.metadata.generation } });
    } catch (cause: unknown) {
      if (!(cause instanceof ApiError)) throw cause;
      seen.push({
        code: cause.status,
        reason: cause.reason,
        message: cause.message,
        causes: cause.causes,
      });
    }
  }
  return seen;
}

describe("webhooks at a URL", () => {
  let server: TestApiServer;

  beforeAll(async () => {
    server = await startApiServer({ crds: [ALARM_CRD] });
  }, 120_000);

  afterAll(async () => {
    await server.stop();
  });

  it("give the same answers as in the fake API server, and are removed at the end", async () => {
    const throwing = defineAdmission({
      kind: KINDS.ConfigMap,
      validate() {
        throw new Error("a bug");
      },
    });
    const all = [...webhooks, throwing];
    const served = await startWebhooks({ cluster: server.cluster, webhooks: all });
    const real = await story(server.client).finally(served.stop);
    expect(real.slice(0, 3)).toMatchObject([
      { spec: { cron: "@daily", limit: 3 } },
      { code: 422, causes: [{ field: "spec.schedule.cron" }] },
      { spec: { schedule: { cron: "@daily" }, limit: 3 } },
    ]);
    const cluster = new FakeApiServer({ clock: new FakeClock(), webhooks: all });
    const { client } = new Manager({
      name: "fake",
      identity: "fake",
      cluster,
      logger: memoryLogger(),
    });
    expect(await story(client)).toEqual(real);
    expect(await server.client.list(CONFIGURATIONS.validate)).toEqual([]);
    expect(await server.client.get(CRD, keyOf(ALARM_CRD))).toHaveProperty(
      "spec.conversion.webhook.clientConfig.service.name",
      "test-webhooks-webhooks",
    );
  });

  it("can read the API server's time", async () => {
    expect(await server.client.serverTimeMs()).toBeGreaterThan(performance.timeOrigin - 1_000);
  });

  it("get an object without its required fields when two versions share them", async () => {
    const seen: unknown[] = [];
    const spokes = alarmConversion.spokes.map((one) => ({
      ...one,
      toHub(object: unknown) {
        seen.push(object);
        return one.toHub(object);
      },
    }));
    const served = await startWebhooks({
      cluster: server.cluster,
      webhooks: [{ hub: ALARM_V2, spokes }, alarmAdmission],
    });
    const first = alarmV1("shared", "@daily");
    const { spec, ...bare } = first;
    const second = { ...bare, apiVersion: "example.io/v2", spec: { schedule: spec } };
    try {
      await server.client.apply(ALARM_V1, first, AS);
      await server.client.apply(ALARM_V2, second, { fieldManager: "other" });
      expect(await server.client.apply(ALARM_V1, bare, AS)).toMatchObject({ spec });
      expect(seen).toContainEqual(
        expect.not.objectContaining({
          spec: expect.objectContaining({ cron: expect.any(String) }),
        }),
      );
    } finally {
      await served.stop();
    }
  });

  it("let an object from before a rule be annotated and deleted", async () => {
    const { client } = server;
    const metadata = { ...named("old"), finalizers: ["example.io/hold"] };
    const old = {
      apiVersion: "example.io/v2",
      kind: "Alarm",
      metadata,
      spec: { schedule: { cron: "bad" } },
    };
    await waitUntil(() => client.create(ALARM_V2, old, AS), {
      what: "no webhooks",
      deadlineMs: 10_000,
    });
    const served = await startWebhooks({ cluster: server.cluster, webhooks });
    const set = (path: string, value: unknown) =>
      client.jsonPatch(ALARM_V1, metadata, [{ op: "add", path, value }], AS);
    try {
      await client.delete(ALARM_V1, metadata);
      await expect(set("/spec/cron", "worse")).rejects.toThrow("must start with @");
      await set("/metadata/annotations", { skip: "true" });
      await set("/metadata/finalizers", []);
      expect(await client.get(ALARM_V2, metadata)).toBeUndefined();
    } finally {
      await served.stop();
    }
  });
});

describe("installed webhooks", () => {
  let server: Admin;
  const cleanups: (() => Promise<unknown>)[] = [];
  const replicas = new Replicas();
  const secret = named("alarms-webhooks-ca");
  const write = () =>
    server.client.apply(ALARM_V1, alarmV1("stored", "@hourly"), { ...AS, dryRun: true });
  const whenServed = () =>
    waitUntil(async () => (await write()).spec.limit === 3, {
      what: "a default",
      deadlineMs: 20_000,
    });
  const signer = async () => (await server.client.get(KINDS.Secret, secret))?.data?.["tls.crt"];
  const kinds = [CONFIGURATIONS.default, CONFIGURATIONS.validate, CRD];
  const registered = async () =>
    (await Promise.all(kinds.map((kind) => server.client.list(kind)))).flat();
  const bundles = async () =>
    (await registered()).flatMap(clientConfigsOf).map(([, { caBundle }]) => caBundle);

  beforeAll(async () => {
    // Unlike that of startApiServer, this API server follows an ExternalName Service to loopback.
    const plane = await openControlPlane("webhooks", false);
    const { client, close } = userOf(plane.kubeconfigPath);
    cleanups.push(
      () => replicas.close(),
      close,
      () => plane.down(),
    );
    server = { client, cluster: { kind: "kubeconfig", path: plane.kubeconfigPath } };
    await client.apply(CRD, ALARM_CRD, AS);
    // Listing this object as v1 needs the conversion, so no cache fills before a replica is ready.
    const stored = {
      apiVersion: "example.io/v2",
      kind: "Alarm",
      metadata: named("stored"),
      spec: { schedule: { cron: "@daily" } },
    };
    await waitUntil(() => server.client.create(ALARM_V2, stored, AS), {
      what: "the CRD",
      deadlineMs: 10_000,
    });
    await replicas.install(server);
    await Promise.all([replicas.start(), replicas.start()]);
    await whenServed();
  }, 90_000);
  afterAll(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("keep their bundles when they are applied again, and get them back when replaced", async () => {
    const before = await bundles();
    expect(before).toEqual([expect.any(String), before[0], before[0]]);
    for (const kind of kinds) {
      const object = replicas.registrations.find((one) => one.kind === kind.kind) ?? ALARM_CRD;
      const applied = await server.client.apply(kind, object, { ...AS, force: false });
      expect(clientConfigsOf(applied)[0]?.[1].caBundle).toBe(before[0]);
      const metadata = { ...object.metadata, resourceVersion: applied.metadata.resourceVersion };
      const replaced = await server.client.replace(kind, { ...object, metadata }, AS);
      expect(clientConfigsOf(replaced)[0]?.[1].caBundle).toBeUndefined();
    }
    await waitUntil(async () => (await bundles()).every((one) => one === before[0]), {
      what: "the bundles",
      deadlineMs: 10_000,
    });
    await whenServed();
  });

  it("are not taken over from outside the cluster", async () => {
    await expect(startWebhooks({ cluster: server.cluster, webhooks })).rejects.toThrow(
      "belongs to the operator",
    );
  });

  const validate = "/validate/alarms.example.io/v2";
  it.each([
    [404, "/other", {}, 1],
    [400, "/convert", { "content-length": 1 }, 1],
    [413, "/convert", { "content-length": 2 ** 30 }, 1],
    [413, validate, {}, 8 * 2 ** 20 + 1],
  ])("answer %d at %s without waiting for more", async (status, path, headers, sizeBytes) => {
    const ca = Buffer.from((await signer()) ?? "", "base64");
    const peer = {
      host: "127.0.0.1",
      port: replicas.ready[0]?.port,
      servername: "alarms-webhooks.default.svc",
      ca,
    };
    const sent = request({ ...peer, method: "POST", path, headers, agent: false });
    sent.write(Buffer.alloc(sizeBytes));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    sent.destroy();
    expect(response.statusCode).toBe(status);
  });

  it("answer 400 reviews that are in progress at one replica", async () => {
    const ca = Buffer.from((await signer()) ?? "", "base64");
    const port = replicas.ready[0]?.port;
    const peer = { host: "127.0.0.1", port, servername: "alarms-webhooks.default.svc", ca };
    const headers = { expect: "100-continue" };
    const review = JSON.stringify({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "ConversionReview",
      request: { uid: "1", desiredAPIVersion: "example.io/v2", objects: [alarmV1("a", "@daily")] },
    });
    const open = Array.from({ length: 400 }, () =>
      request({ ...peer, method: "POST", path: "/convert", headers, agent: false }),
    );
    await Promise.all(open.map((sent) => once(sent, "continue")));
    const statuses = open.map(async (sent) => {
      const [response] = (await once(sent.end(review), "response")) as [IncomingMessage];
      return response.resume().statusCode;
    });
    expect(new Set(await Promise.all(statuses))).toEqual(new Set([200]));
  }, 60_000);

  it("refuse no request while the CA rotates and the replicas restart", async () => {
    await replicas.stopAll();
    await server.client.delete(KINDS.Secret, secret);
    const certificates = {
      authorityLifetimeMs: 24_000,
      leafLifetimeMs: 9_000,
      propagationMs: 2_000,
    };
    await Promise.all([replicas.start({ certificates }), replicas.start({ certificates })]);
    await whenServed();
    const first = await signer();
    const end = new AbortController();
    const outcomes = new Set<unknown>();
    const writers = [1, 2, 3].map(async () => {
      while (!end.signal.aborted)
        outcomes.add(await write().then(({ spec }) => spec.limit, String));
    });
    // One replica lives through the whole rotation, and the other is replaced again and again.
    await waitUntil(
      async () => {
        const { data = {} } = (await server.client.get(KINDS.Secret, secret)) ?? {};
        await replicas.start({ certificates });
        await replicas.ready[1]?.stop();
        return data["tls.crt"] !== first && data["previous.crt"] !== first;
      },
      { what: "the end of the first CA", deadlineMs: 60_000 },
    ).finally(() => end.abort());
    await Promise.all(writers);
    expect([...outcomes]).toEqual([3]);
  }, 120_000);

  it("lose their conversion by the commands of the guide, which an apply alone cannot do", async () => {
    const versions = ALARM_CRD.spec.versions.slice(1);
    const retired = { ...ALARM_CRD, spec: { ...ALARM_CRD.spec, versions } };
    await expect(server.client.apply(CRD, retired, AS)).rejects.toThrow("spec.conversion.strategy");
    const guide = await readFile(join(repositoryRoot, "docs/guides/operator-webhooks.md"), "utf8");
    const [, commands = ""] = /With the last spoke.*?```sh\n(.*?)```/s.exec(guide) ?? [];
    const project = await mkdtemp(join(tmpdir(), "retired-conversion-"));
    cleanups.push(() => rm(project, { recursive: true }));
    await mkdir(join(project, "chart/generated/crds"), { recursive: true });
    await writeFile(join(project, "chart/generated/crds/alarms.yaml"), JSON.stringify(retired));
    const env = {
      HOME: project,
      KUBECONFIG: server.cluster.path,
      PATH: `${dirname(binaries().path("kubectl"))}:/bin`,
    };
    await check(hostRunner, ["sh", "-ec", commands], { cwd: project, env });
    await replicas.stopAll();
    expect(await server.client.get(CRD, keyOf(ALARM_CRD))).toMatchObject({
      spec: { conversion: { strategy: "None" }, versions: [{ name: "v2" }] },
    });
    const stored = await server.client.get(ALARM_V2, named("stored"));
    expect(stored?.spec.schedule).toEqual({ cron: "@daily" });
  }, 60_000);
});

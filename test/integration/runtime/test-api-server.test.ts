// Tests `startApiServer` as users call it, and on it the CRDs that the compiler makes of a Job
// template and of two versions with a webhook.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { defineKind, type KubeObject } from "#controllers/runtime/index.ts";
import {
  startApiServer,
  startWebhooks,
  type TestApiServer,
} from "#controllers/runtime/testing/index.ts";
import { defineConversion, spoke } from "#controllers/runtime/webhooks/index.ts";
import { binaries, ensureBinaries } from "#hack/cluster/build/binaries.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { compileCrds } from "#hack/gen/crd/compile.ts";
import { repositoryRoot } from "#hack/gen/generator.ts";
import { waitUntil } from "#test/support/wait.ts";

const TESTDATA = join(repositoryRoot, "hack/gen/crd/testdata");
const TICKER = defineKind({
  group: "example.com",
  version: "v1",
  kind: "Ticker",
  plural: "tickers",
  namespaced: true,
});
const metadata = { namespace: "default", name: "a" };
const crds = compileCrds({ programs: [{ files: [join(TESTDATA, "job-template.ts")] }] }).map(
  ({ document }) => document,
);
let server: TestApiServer;

beforeAll(async () => {
  await ensureBinaries(hostRunner, (line) => void process.stderr.write(`${line}\n`), [
    "kube",
    "etcd",
  ]);
  server = await startApiServer({
    crds: [...crds, join(TESTDATA, "rows/conversion-by-webhook.options.yaml")],
  });
}, 120_000);

afterAll(() => server.stop());

function ticker(container: object): KubeObject & Record<string, unknown> {
  const template = {
    metadata: { labels: { app: "a" } },
    spec: { containers: [{ name: "main", ...container }] },
  };
  return {
    apiVersion: "example.com/v1",
    kind: "Ticker",
    metadata,
    spec: { jobTemplate: { spec: { template } } },
  };
}

it("a Job template keeps its metadata, and merges the ports of two managers", async () => {
  const fields = {
    resources: { limits: { cpu: 1, memory: "1Gi" } },
    livenessProbe: { tcpSocket: { port: "http" } },
    readinessProbe: { tcpSocket: { port: 80 } },
  };
  const udp = { containerPort: 80, protocol: "UDP" };
  await server.client.apply(TICKER, ticker({ ...fields, ports: [{ containerPort: 80 }] }), {
    fieldManager: "one",
  });
  const merged = await server.client.apply(TICKER, ticker({ ports: [udp] }), {
    fieldManager: "two",
  });
  expect(merged).toMatchObject(
    ticker({ ...fields, ports: [{ containerPort: 80, protocol: "TCP" }, udp] }),
  );
});

it.each([
  [{ ports: [{ containerPort: 1.5 }] }, /containerPort.*must be of type int/],
  [{ ports: [{ containerPort: 2 ** 31 }] }, /containerPort.*less than or equal/],
  [{ resources: { limits: { memory: "1GB" } } }, /limits.memory.*should match/],
  [{ env: [{ name: "A" }, { name: "A" }] }, /duplicate entries/],
  [{ imagee: "a" }, /imagee: field not declared/],
])("a Job template refuses %j", async (container, problem) => {
  await expect(
    server.client.apply(TICKER, ticker(container), { fieldManager: "bad", dryRun: true }),
  ).rejects.toThrow(problem);
});

it("two versions with a Job template fit in the annotation of kubectl apply", () => {
  expect(2 * JSON.stringify(crds).length).toBeLessThan(256 * 1024);
});

it("the server calls a conversion webhook on loopback, and kubectl sees the result", async () => {
  const id = {
    group: "rows.example.com",
    kind: "ConversionByWebhook",
    plural: "conversionbywebhooks",
    namespaced: true,
  };
  const hub = defineKind<{ spec: { a?: string } }>({ ...id, version: "v1" });
  const old = defineKind<{ spec: { old?: string } }>({ ...id, version: "v1beta1" });
  const spokes = [
    spoke(hub, old, {
      toHub: ({ spec }) => ({ spec: { a: spec?.old } }),
      fromHub: ({ spec }) => ({ spec: { old: spec?.a } }),
    }),
  ];
  const served = await startWebhooks({
    cluster: server.cluster,
    webhooks: [defineConversion({ hub, spokes })],
  });
  try {
    const object = {
      apiVersion: `${id.group}/v1beta1`,
      kind: id.kind,
      metadata,
      spec: { old: "B" },
    };
    await server.client.create(old, object, { fieldManager: "test" });
    const kubectl = [
      binaries().path("kubectl"),
      "--kubeconfig",
      server.kubeconfig,
      "--cache-dir",
      dirname(server.kubeconfig),
    ];
    const { stdout } = await hostRunner.run([
      ...kubectl,
      "get",
      id.plural,
      "a",
      "-ojsonpath={.spec}",
    ]);
    expect(stdout).toBe('{"a":"B"}');
  } finally {
    await served.stop();
  }
});

it("uses only KUBEBUILDER_ASSETS if it is set, and shows why a program ended", async () => {
  const { env } = process;
  const folder = mkdtempSync(join(tmpdir(), "assets-"));
  process.env = { ...env, KUBEBUILDER_ASSETS: folder };
  try {
    await expect(startApiServer()).rejects.toThrow(`${folder} has no kube-apiserver`);
    for (const name of ["etcd", "kube-apiserver"]) {
      writeFileSync(join(folder, name), "#!/bin/sh\necho disk full >&2; exit 3", { mode: 0o755 });
    }
    await expect(startApiServer()).rejects.toThrow("etcd ended with 3\ndisk full");
  } finally {
    process.env = env;
    rmSync(folder, { recursive: true });
  }
});

it("a killed test leaves no server and no files", async () => {
  const code = `import { startApiServer } from "oaas-operator/runtime/testing";
    const { kubeconfig, cluster } = await startApiServer();
    process.stdout.write(kubeconfig + "\\n" + new URL(cluster.server).port);`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", code], {
    cwd: repositoryRoot,
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [kubeconfig = "", port = ""] = String(await once(child.stdout, "data")).split("\n");
  const before = [isRunning(port), existsSync(kubeconfig)];
  child.kill("SIGKILL");
  expect(before).toEqual([true, true]);
  await waitUntil(() => !isRunning(port), { what: "the end of the server", deadlineMs: 20_000 });
  expect(existsSync(dirname(kubeconfig))).toBe(false);
}, 120_000);

it("stop leaves no server and no files", async () => {
  await server.stop();
  expect(isRunning(new URL(server.cluster.server).port)).toBe(false);
  expect(existsSync(dirname(server.kubeconfig))).toBe(false);
});

function isRunning(port: string): boolean {
  return execFileSync("ps", ["-Awwo", "args"], { encoding: "utf8" }).includes(
    `--secure-port=${port}`,
  );
}

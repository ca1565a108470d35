// Two teams on a company's cluster (support/locked-down/company.ts), behind nginx. Everything that
// the blue team uses works, and nothing that the red team does harms it.
import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { ListObjectsV2Command } from "@aws-sdk/client-s3";
import { afterAll, beforeAll, expect, it } from "@jest/globals";

import { S3_NAMESPACE, s3KeyEntries, s3Ports } from "#api/workload/s3/s3.ts";
import { BUSYBOX_IMAGE } from "#hack/cluster/engines/local/node-config.ts";
import type { Cluster } from "#hack/cluster/index.ts";

import { claimOf } from "./support/claim-user.ts";
import { GatewayClient } from "./support/gateway.ts";
import { condition, eventually, waitCondition, type AnyObject, type Kube } from "./support/kube.ts";
import { installPlatform, openTeam, restrictedPod } from "./support/locked-down/company.ts";
import { startNginx } from "./support/locked-down/nginx.ts";
import { bank, withRule, withUrl } from "./support/locked-down/packages.ts";
import { policy } from "./support/locked-down/policy.ts";
import { stallRequests } from "./support/locked-down/stalled.ts";
import { openOwnCluster, orLogs } from "./support/own-cluster.ts";
import { sdkOf } from "./support/s3/clients.ts";

const newKey = (): string => `oaas_${randomBytes(32).toString("base64url")}`;
const [KEPT, REVOKED, RED] = [newKey(), newKey(), newKey()];
const S3_SAMPLE = join(import.meta.dirname, "..", "..", "config", "samples", "s3.yaml");
const DISKS = { raw: 1, rawMib: 8192, large: 2, volumes: 4 };
const GATEWAY_LIMIT_KIB = 512 * 1024;
const CALLERS = 20;
const WAIT_MS = 240_000;

let folder: string;
let cluster: Cluster;
let notes: string;
let blue: Kube;
let red: Kube;
let proxy: GatewayClient;

const startedMs = performance.now();
const say = (line: string): void =>
  void process.stderr.write(
    `locked-down: ${Math.round((performance.now() - startedMs) / 1000)} s: ${line}\n`,
  );

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "locked-down-"));
  cluster = await openOwnCluster("locked", 3, DISKS);
  await orLogs(cluster, async () => {
    notes = await installPlatform(cluster, folder);
    [blue, red] = [await openTeam(cluster, "blue"), await openTeam(cluster, "red")];
    await blue.apply(bank({ kept: KEPT, revoked: REVOKED }));
    await blue.apply(await readFile(S3_SAMPLE, "utf8"));
    proxy = new GatewayClient(await startNginx(cluster), undefined, 90_000);
  });
  say("installed");
}, 1_800_000);

afterAll(async () => {
  await cluster?.down();
  await rm(folder, { recursive: true, force: true });
}, 300_000);

function step(name: string, act: () => Promise<void>): void {
  it(name, () => orLogs(cluster, act).finally(() => say(name)), 600_000);
}

function call(key: string, path: string, body?: number, namespace = "blue") {
  const headers = { authorization: `Bearer ${key}` };
  const url = `/api/namespaces/${namespace}/class/${path}`;
  return proxy.request("POST", url, JSON.stringify(body), headers);
}

const credit = (key: string, id: string) =>
  call(key, `bank.Wallet/objects/${id}/invokes/credit`, 1);

function hasCondition(kube: Kube, target: string, type = "Ready", status = "True") {
  const [kind = "", name = ""] = target.split("/");
  return waitCondition(kube, { kind, name }, { type, status }, WAIT_MS);
}

async function podOf(kube: Kube, selector: string): Promise<AnyObject> {
  const [pod] = await kube.list("pods", selector);
  if (pod === undefined) throw new Error(`no pod has ${selector}`);
  return pod;
}

const gatewayPod = () => podOf(blue.in("oaas-system"), "app.kubernetes.io/name=gateway");
const addressOf = (pod: AnyObject): string => String(pod.status?.["podIP"]);

step("classes with rules serve on Raft, and a nested call wakes a class from zero", async () => {
  expect(notes).not.toContain("are off");
  await hasCondition(blue, "opackage/bank");
  await hasCondition(blue, "opackage/bank", "FullyReplicated");
  await eventually("the ledger to have no pod", WAIT_MS, async () => {
    const selector = "oaas.io/class=bank.Ledger,app.kubernetes.io/component=function";
    const [deployment] = await blue.list("deployments", selector);
    const pods = await blue.list("pods", selector);
    return deployment?.spec?.["replicas"] === 0 && pods.length === 0 ? true : undefined;
  });
  expect(await credit(KEPT, "first")).toMatchObject({ status: 200, text: "1" });
  expect(await credit(RED, "first")).toMatchObject({ status: 401 });
  expect(condition(await blue.get("opackage", "bank"), "ConnectionsFailing")).toBeUndefined();
});

step("a backup reaches a bucket", async () => {
  await hasCondition(blue, "s3key/photos-writer");
  const entries = Object.entries((await blue.get("secret", "photos-writer"))?.data ?? {});
  const secret = Object.fromEntries(entries.map(([name, value]) => [name, atob(value)]));
  await hasCondition(blue, "s3store/main");
  const s3 = {
    bucket: "photos",
    endpoint: secret[s3KeyEntries.endpoint],
    secretRef: { name: "photos-writer" },
  };
  const collections = (await blue.list("odgmcollections")).map(({ metadata }) => metadata.name);
  const spec = { collections, target: { s3 }, job: { resources: { limits: { cpu: "2" } } } };
  const head = { apiVersion: "oaas.io/v1alpha1", kind: "OdgmBackup", metadata: { name: "once" } };
  await blue.apply(JSON.stringify({ ...head, spec }));
  await hasCondition(blue, "odgmbackup/once");
  const store = await podOf(blue.in(S3_NAMESPACE), "app.kubernetes.io/component=s3-gateway");
  secret[s3KeyEntries.endpoint] = `http://${addressOf(store)}:${s3Ports.s3}`;
  const sdk = sdkOf({ bucket: "photos", secret, home: folder });
  const listed = await sdk
    .send(new ListObjectsV2Command({ Bucket: "photos" }))
    .finally(() => sdk.destroy());
  expect(listed.KeyCount).toBeGreaterThanOrEqual(collections.length);
});

step("a claim keeps a file from one pod to the next", async () => {
  await red.apply(claimOf("shell", "64Mi"));
  const container = {
    image: BUSYBOX_IMAGE,
    command: ["sleep", "3600"],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data-shell-0" } }];
  const inNewPod = async (script: string): Promise<string> => {
    await red.run("delete", "pod", "shell", "--ignore-not-found");
    await red.apply(restrictedPod("shell", container, volumes));
    await red.run("wait", "pod/shell", "--for=condition=Ready", `--timeout=${WAIT_MS}ms`);
    return await red.run("exec", "shell", "--", "sh", "-c", script);
  };
  await inNewPod("echo kept > /data/file && sync");
  expect(await inNewPod("cat /data/file")).toBe("kept\n");
});

step(
  "a pod with free egress reaches the proxy, and no pod of the platform or the other team",
  async () => {
    const rawstor = blue.in("rawstor-system");
    const component = (name: string): string => `app.kubernetes.io/component=${name}`;
    const targets = {
      proxy: new URL(proxy.url).host,
      gateway: `${addressOf(await gatewayPod())}:8080`,
      publicPort: `${addressOf(await gatewayPod())}:8081`,
      dataPod: `${addressOf(await podOf(blue, component("odgm")))}:8080`,
      target: `${addressOf(await podOf(rawstor, component("ost")))}:7777`,
      mds: `${addressOf(await podOf(rawstor, component("mds")))}:7778`,
    };
    const reached = async (): Promise<readonly string[]> => {
      const tries = Object.entries(targets).map(
        ([name, address]) =>
          `if nc -w 2 ${address.replace(":", " ")} -e true; then echo ${name}; fi`,
      );
      const names = await red.run("exec", "shell", "--", "sh", "-c", tries.join("\n"));
      return names.split("\n").filter((name) => name !== "");
    };
    expect(await reached()).toEqual([]);
    await red.apply(policy("free", { app: "shell" }, { egress: [{}] }));
    const found = await eventually("the policy to apply", WAIT_MS, async () => {
      const names = await reached();
      return names.length > 0 ? names : undefined;
    });
    expect(found).toEqual(["proxy"]);
  },
);

step("broken packages and stalled connections harm no call and no revocation", async () => {
  const pod = await gatewayPod();
  const address = addressOf(pod);
  let isRunning = true;
  const failures: string[] = [];
  const callers = Array.from({ length: CALLERS }, async (_, at) => {
    let acknowledged = 0;
    while (isRunning) {
      const { status, text } = await credit(KEPT, `caller-${at}`);
      if (status === 200) acknowledged += 1;
      else failures.push(`${status} ${text}`);
    }
    return acknowledged;
  });
  let stalled;
  try {
    const emoji = '["key:red", "🚀 launch"].exists(id, id == caller.id)';
    await red.apply(withRule("emoji", emoji, RED));
    await red.apply(withRule("invalid", "caller.id ==", RED));
    await red.apply(withUrl("reach", `http://${address}:9090/metrics`, RED));
    await hasCondition(red, "opackage/emoji");
    const record = await call(RED, "emoji.Thing/objects/a/invokes/record", 1, "red");
    expect(record).toMatchObject({ status: 200 });
    await hasCondition(red, "opackage/invalid", "Stalled");
    expect(await call(RED, "reach.Hook/invokes/post", 1, "red")).not.toMatchObject({ status: 200 });

    stalled = stallRequests(address, 8081);
    await stalled.sent;
    const show = () => call(REVOKED, "bank.Wallet/objects/first/invokes/show");
    expect(await show()).toMatchObject({ status: 200 });
    await blue.apply(bank({ kept: KEPT }));
    await eventually("the key to be refused", WAIT_MS, async () =>
      (await show()).status === 401 ? true : undefined,
    );
  } finally {
    isRunning = false;
    await Promise.allSettled(callers);
    stalled?.close();
  }
  const counts = await Promise.all(callers);
  expect(failures).toEqual([]);
  for (const [at, count] of counts.entries()) {
    const { text } = await call(KEPT, `bank.Wallet/objects/caller-${at}/invokes/show`);
    expect([at, Number(text)]).toEqual([at, count]);
  }
  const sum = counts.reduce((total, count) => total + count, 0);
  expect((await call(KEPT, "bank.Ledger/objects/all/invokes/record", 0)).text).toBe(`${sum + 1}`);

  expect(await gatewayPod()).toMatchObject({
    metadata: { uid: pod.metadata.uid },
    status: { containerStatuses: [{ restartCount: 0 }] },
  });
  const script = 'console.log(require("node:fs").readFileSync("/proc/1/status", "utf8"))';
  const status = await blue
    .in("oaas-system")
    .run("exec", pod.metadata.name, "--", "/node", "-e", script);
  const peakKib = Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1]);
  say(
    `${sum} calls of ${CALLERS} callers; the gateway's peak was ${Math.round(peakKib / 1024)} MiB`,
  );
  expect(peakKib).toBeLessThan(GATEWAY_LIMIT_KIB);
});

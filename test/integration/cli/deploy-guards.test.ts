// Tests the prompts, refusals, retries and output of `oaas deploy` against a small API server on
// loopback.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text as readText } from "node:stream/consumers";

import { afterAll, beforeAll, beforeEach, describe, expect, it, jest } from "@jest/globals";
import { KubeConfig } from "@kubernetes/client-node";
import { parse } from "yaml";

import { LABELS } from "#api/meta/index.ts";
import type { OPackageDeployment } from "#api/oaas/v1alpha1/index.ts";
import { deploy, packageOf, type PackageObject } from "#cli/cluster/deploy.ts";
import { SHELL_ENV } from "#test/support/oaas-dev.ts";

import { makeFolder, orderText, ROOT, runProgram, writeFiles } from "./project-folder.ts";

jest.setTimeout(180_000);

const config = new KubeConfig();
let live: PackageObject | undefined;
/** The ClassRuntimes that the server lists. Undefined if the user may not list them. */
let runtimes: readonly object[] | undefined;
/**
 * The statuses that successive reads of the package return after an apply. The last one repeats.
 */
let statuses: object[];
let applied: PackageObject | undefined;
let refusal: readonly [number, string] | undefined;
let printed: string[];

function answer(method: string, url: URL, body: string): readonly [number, unknown] {
  const kind = url.pathname.split("/namespaces/prod/")[1]?.split("/")[0];
  const resources = [{ name: "opackages", kind: "OPackage", namespaced: true }];
  if (kind === undefined && url.pathname.endsWith("/pods")) return [403, {}];
  if (kind === undefined) return [200, { resources }];
  if (kind === "pods") return [200, { items: [] }];
  if (kind === "classruntimes") return [runtimes ? 200 : 403, { items: runtimes }];
  if (method === "GET") {
    if (applied === undefined) return [live ? 200 : 404, live ?? {}];
    return [200, { ...applied, status: statuses.length > 1 ? statuses.shift() : statuses[0] }];
  }
  if (refusal !== undefined) return [refusal[0], { message: refusal[1] }];
  const sent = parse(body) as PackageObject;
  if (!url.searchParams.has("dryRun")) applied = sent;
  return [200, sent];
}

const api = createServer((request, response) => {
  void readText(request).then((body) => {
    const url = new URL(request.url ?? "", "http://api.invalid");
    const [code, found] = answer(request.method ?? "", url, body);
    const headers = { "content-type": "application/json", connection: "close" };
    response.writeHead(code, headers).end(JSON.stringify(found));
  });
});

/** Each condition is "TYPE=STATUS=REASON=MESSAGE". */
function statusOf(...conditions: readonly string[]): object {
  return {
    deployments: [
      { name: "note", condition: "Deploying", environments: ["default"] },
      { name: "cart", condition: "Running" },
    ],
    conditions: conditions.map((text) => {
      const [type, status, reason = "", message = ""] = text.split("=");
      return { type, status, reason, message };
    }),
  };
}

const classesOf = (names: readonly string[]) =>
  names.map((name) => ({ name, source: "class", methods: [] }));

function shop(names: readonly string[], deployments?: readonly OPackageDeployment[]) {
  return packageOf(
    "shop",
    "prod",
    classesOf(names),
    undefined,
    deployments && { spec: { deployments } },
  );
}

const ERASING_NOTE = { name: "note", class: "Note", deletionPolicy: "Delete" } as const;

function runtime(name: string, cls: string): object {
  return {
    metadata: { labels: { [LABELS.instance]: name } },
    spec: { class: `shop.${cls}`, deletionPolicy: "Retain" },
  };
}

function run(document: PackageObject, timeoutMs = 120_000): Promise<PackageObject> {
  const tell = (line: string): void => void printed.push(line);
  const warn = (line: string): void => tell(`warning: ${line}`);
  return deploy(config, document, {
    classes: [],
    timeoutMs,
    force: false,
    open: false,
    tell,
    warn,
  });
}

beforeAll(async () => {
  await once(api.listen(0, "127.0.0.1"), "listening");
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  config.loadFromClusterAndUser({ name: "test", server, skipTLSVerify: true }, { name: "test" });
});
beforeEach(() => {
  [live, runtimes] = [shop(["Note"]), [runtime("note", "Note")]];
  [statuses, applied, refusal, printed] = [[statusOf("Ready=True")], undefined, undefined, []];
});
afterAll(() => void api.close());

describe("a deploy that erases objects", () => {
  const QUESTION = "Erase all objects of shop.Note?";
  let folder: string;
  const env = (): NodeJS.ProcessEnv => ({ KUBECONFIG: join(folder, "kubeconfig") });

  beforeAll(async () => {
    folder = await makeFolder();
    await writeFiles(folder, {
      "package.json": '{"name":"shop"}',
      "order.ts": orderText("", "1"),
      kubeconfig: config.exportConfig(),
    });
  });
  beforeEach(() => {
    live = shop(["Note"], [ERASING_NOTE]);
  });
  afterAll(() => rm(folder, { recursive: true }));

  /** Deploys on a pseudo-terminal, types `typed` at the question, and returns the screen. */
  async function onTerminal(flags: string, typed: string): Promise<string> {
    const line = `"${process.execPath}" "${join(ROOT, "bin/oaas.mjs")}" deploy -n prod ${flags}`;
    const options = { cwd: folder, env: { ...SHELL_ENV, ...env() } };
    const child = spawn("script", ["-qec", line, "/dev/null"], options);
    let screen = "";
    child.stdout.on("data", (chunk: Buffer) => {
      screen += chunk.toString();
      if (screen.endsWith("[y/N] ")) child.stdin.write(typed);
    });
    await once(child, "close");
    return screen;
  }

  it.each([
    ["--force", "\n", false],
    ["", "\u0004", false],
    ["", "yes\n", true],
  ])("asks on a terminal: flags %j, answer %j", async (flags, typed, isApplied) => {
    const screen = await onTerminal(flags, typed);
    expect(screen).toContain(QUESTION);
    expect(screen).toContain(isApplied ? "shop.Order is served" : "error: nothing was deployed");
    expect(applied !== undefined).toBe(isApplied);
  });

  it("does not ask with --yes", async () => {
    expect(await onTerminal("--yes", "\n")).toContain("shop.Order is served");
  });

  it("only warns without a terminal", async () => {
    const args = ["deploy", "-n", "prod"];
    const { code, stderr } = await runProgram("bin/oaas.mjs", args, { cwd: folder, env: env() });
    expect(stderr).toContain("its objects are deleted (deletionPolicy Delete)");
    expect(code).toBe(0);
  });
});

it("deploys workflows with a warning if their calls cannot be read", async () => {
  const cwd = await makeFolder();
  await writeFiles(cwd, {
    "package.json": '{"name":"shop"}',
    "order.ts": orderText("", "1").replace("@method()", "@method({ workflow: true })"),
    kubeconfig: config.exportConfig(),
  });
  const options = { cwd, env: { KUBECONFIG: join(cwd, "kubeconfig") } };
  const { code, stderr } = await runProgram("bin/oaas.mjs", ["deploy", "-n", "prod"], options);
  await rm(cwd, { recursive: true });
  expect(stderr).toContain("warning: shop: waiting workflows were not checked");
  expect([code, applied !== undefined]).toEqual([0, true]);
});

it.each([
  [
    "edge",
    [expect.stringMatching(/^warning: shop.Note leaves environment default, so .* deleted/)],
  ],
  ["default", []],
])("a deploy to environment %s says whether it erases objects", async (environment, want) => {
  live = shop(["Note"], [ERASING_NOTE]);
  await run(shop(["Note"], [{ name: "note", class: "Note", environments: [environment] }]));
  expect(printed).toEqual(want);
});

describe("a half-done rename", () => {
  const NEW_CLASS = shop(["Memo"], [{ name: "note", class: "Memo" }]);
  const NEW_DEPLOYMENT = shop(["Note"], [{ name: "memo", class: "Note" }]);

  it.each([
    [NEW_CLASS, "deployment note has the objects of shop.Note, so it cannot serve shop.Memo"],
    [shop(["NOTE"]), "so it cannot serve shop.NOTE"],
    [NEW_DEPLOYMENT, "belong to deployment note, so it cannot be renamed to memo"],
  ])("is refused before anything is applied (%#)", async (document, message) => {
    await expect(run(document)).rejects.toThrow(message);
    runtimes = undefined;
    await expect(run(document)).rejects.toThrow(message);
    expect(applied).toBeUndefined();
  });

  it.each([NEW_CLASS, NEW_DEPLOYMENT])("can be undone once it is applied (%#)", async (stuck) => {
    live = stuck;
    await run(shop(["Note"]));
    expect(applied?.spec).toEqual(shop(["Note"]).spec);
  });

  it("erases nothing when it is completed, as the last spec did not condemn the old objects", async () => {
    live = shop(["Memo"], [{ ...ERASING_NOTE, class: "Memo" }]);
    await run(shop(["Memo"]));
    expect([printed, applied?.spec]).toEqual([[], shop(["Memo"]).spec]);
  });
});

it.each(["RolledBack", "CrashLooping"])("a class that is %s gets a new attempt", async (reason) => {
  const document = shop(["Note", "Cart"]);
  const deployAfter = async (condition: string): Promise<unknown> => {
    [live, applied] = [{ ...(applied ?? document), status: statusOf(condition) }, undefined];
    const { spec } = await run(document);
    return spec?.classes?.map(({ code }) => code?.env);
  };
  const attempt = (value: string) => [[{ name: "DEPLOY_ATTEMPT", value }], undefined];
  expect(await deployAfter("Stalled=True=Invalid")).toEqual([undefined, undefined]);
  expect(await deployAfter(`Stalled=True=${reason}`)).toEqual(attempt("1"));
  expect(await deployAfter(`Stalled=True=${reason}`)).toEqual(attempt("2"));
  expect(await deployAfter("Ready=True")).toEqual(attempt("2"));
});

it("prints each stage, fault and notice once", async () => {
  const converting = "Converting=True=Converting=it converts";
  statuses = [
    statusOf("Ready=False=Pending=not created yet", "FullyReplicated=False=Any=none yet"),
    statusOf("Ready=False=WaitingForData=bringing generation 1 to 1 members", converting),
    statusOf("Ready=False=WaitingForPods=0 of 1", converting),
    statusOf("Ready=False=CrashLooping=note in default: 1 restarts"),
    statusOf("Ready=False=CrashLooping=note in default: 2 restarts"),
    statusOf("Ready=True", "RetainedData=True=Any=see pv-1", "FullyReplicated=False=Any=one copy"),
  ];
  await run(shop(["Note"]));
  expect(printed).toEqual([
    "pods are starting",
    "warning: it converts",
    "the data pods are preparing to serve",
    "CrashLooping: deployment note: 1 restarts",
    "warning: see pv-1",
    "warning: one copy",
  ]);
});

it("warns of replicas that share a node", async () => {
  statuses = [statusOf("Ready=True", "ReplicasApart=False=SharedNode=see node a")];
  await run(shop(["Note"]));
  expect(printed).toEqual(["warning: see node a"]);
});

it("a failure comes with the notices, and with the runbook entry of its reason", async () => {
  statuses = [statusOf("Stalled=True=RolledBack=it failed", "FullyReplicated=False=Any=one copy")];
  await expect(run(shop(["Note"]))).rejects.toMatchObject({
    message: "it failed",
    advice: expect.stringMatching(/Secret.*oaas logs.*reasons\.md#rolledback/),
  });
  statuses = [
    statusOf("Stalled=True=RetainedData=see pv", "RetainedData=True=RetainedData=see pv"),
  ];
  await expect(run(shop(["Note"]))).rejects.toThrow("see pv");
  expect(printed).toEqual(["warning: one copy"]);
  statuses = [statusOf("Ready=False=WaitingForPods=note in default: 0 of 1")];
  await expect(run(shop(["Note"]), 0)).rejects.toThrow("after 0 s: deployment note: 0 of 1");
});

it.each([
  [404, 'namespaces "prod" not found', "kubectl create namespace prod"],
  [404, "the server could not find the requested resource", "install the operators"],
  [403, "unable to create new content because it is being terminated", "wait until"],
  [403, "exceeded quota: objects", "ResourceQuota"],
  [500, ".spec.next: field not declared in schema", "upgrade the operators"],
  [503, "etcd is unavailable", "try again"],
  [422, "spec.version: too long", "correct the field"],
])("the refusal %i %j has fitting advice", async (code, message, advice) => {
  refusal = [code, message];
  await expect(run(shop(["Note"]))).rejects.toMatchObject({
    message,
    advice: expect.stringContaining(advice),
  });
});

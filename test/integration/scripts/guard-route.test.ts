// The guard route of the local engine, in a network namespace of the test's own. No packet is sent:
// `ip route get` asks the kernel which way one would take.
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "@jest/globals";

import type { LocalContext } from "#hack/cluster/engines/local/context.ts";
import { localEngine } from "#hack/cluster/engines/local/engine.ts";
import { DISKS_DEFAULT } from "#hack/cluster/engines/local/disks.ts";
import { guardSlot } from "#hack/cluster/engines/local/guard-route.ts";
import { chooseSlot, clusterLayout } from "#hack/cluster/engines/local/layout.ts";
import {
  createBridge,
  removeServiceRoute,
  routeServices,
} from "#hack/cluster/engines/local/network.ts";
import { writeState } from "#hack/cluster/engines/local/state.ts";
import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";

const layout = clusterLayout({ name: "guard", slot: 0, nodeCount: 1, base: "/unused" });
const [NODE, POD, SERVICE] = ["10.176.0.11", "10.176.65.2", "10.176.128.1"] as const;

let namespace: ChildProcess;
let context: LocalContext;
let warnings: string[];

async function ip(command: string): Promise<string> {
  return (await check(context.runner, ["ip", ...command.split(" ")])).stdout;
}

/** For each address the link that a packet would take, or "unreachable". */
async function ways(...addresses: readonly string[]): Promise<readonly string[]> {
  const asked = addresses.map((to) => context.runner.run(["ip", "route", "get", to]));
  return (await Promise.all(asked)).map(({ stdout, stderr }) =>
    stderr.includes("No route to host") ? "unreachable" : (/dev (\S+)/.exec(stdout)?.[1] ?? stderr),
  );
}

beforeEach(async () => {
  const unshare = ["--user", "--map-root-user", "--net", "sh", "-c", "echo && exec cat"];
  const child = spawn("unshare", unshare, { stdio: ["pipe", "pipe", "inherit"] });
  namespace = child;
  await once(child.stdout, "readable");
  if (child.stdout.read() === null) throw new Error("unshare made no network namespace");
  const enter = ["nsenter", `--target=${child.pid}`, "--user", "--net", "--preserve-credentials"];
  warnings = [];
  context = {
    runner: { run: (argv, options) => hostRunner.run([...enter, ...argv], options) },
    say: (line) => void warnings.push(line),
    base: mkdtempSync(join(tmpdir(), "guard-route-")),
  };
  await ip("link add uplink up type bridge");
  await ip("addr add 192.0.2.2/24 dev uplink");
  await ip("route add default via 192.0.2.1");
});

afterEach(() => {
  namespace.kill("SIGKILL");
  rmSync(context.base, { recursive: true });
});

it("a cluster is reachable while it is up, and unreachable between two lives", async () => {
  expect(await ways(NODE)).toEqual(["uplink"]);
  for (let life = 0; life < 2; life += 1) {
    await createBridge(context, layout);
    expect(await ways(NODE, POD, SERVICE)).toEqual(["oaas0", "unreachable", "unreachable"]);
    await ip(`route replace 10.176.65.0/24 via ${NODE} dev oaas0`);
    await routeServices(context.runner, layout, []);
    await routeServices(context.runner, layout, layout.nodes);
    expect(await ways(NODE, POD, SERVICE)).toEqual(["oaas0", "oaas0", "oaas0"]);

    await ip("link del oaas0");
    await removeServiceRoute(context.runner, layout);
    expect(await ways(NODE, POD, SERVICE)).toEqual(["unreachable", "unreachable", "unreachable"]);
    expect(await ways("10.175.255.255", "10.177.0.1")).toEqual(["uplink", "uplink"]);
    const routes = (await ip("-4 route show table all")).split("\n");
    const destinations = routes.map((route) => route.split(" ")[0] ?? "");
    expect(chooseSlot(new Set(), destinations)).toBe(0);
  }
  expect(warnings).toEqual([]);
});

it("a cluster that a reboot has ended is guarded before it is used", async () => {
  const parts = { nodeCount: 1, controllerManager: true, audit: false, disks: DISKS_DEFAULT };
  writeState(context.base, { name: "guard", slot: 0, ...parts, phase: "up", away: {} });
  await localEngine(context).find({ name: "guard" });
  expect(await ways(layout.bridgeAddress)).toEqual(["unreachable"]);
});

it.each(["10.176.0.0/16", "10.176.0.0/20"])("a user's route to %s wins", async (network) => {
  await guardSlot(context, 0);
  await ip(`route add ${network} via 192.0.2.1 metric 600`);
  expect(await ways(NODE)).toEqual(["uplink"]);
});

it("guards inside a user's wider network are removed", async () => {
  for (const slot of [0, 1]) await guardSlot(context, slot);
  await ip("route add 10.0.0.0/8 via 192.0.2.1");
  await guardSlot(context, 0);
  expect(await ways(NODE, "10.177.0.1")).toEqual(["uplink", "uplink"]);
});

it("a VPN that takes all traffic gets none for the cluster", async () => {
  await ip("route add 0.0.0.0/1 via 192.0.2.1");
  await guardSlot(context, 0);
  expect(await ways(NODE)).toEqual(["unreachable"]);
});

it("the bridge is made even if the guard is refused", async () => {
  const refusal = { code: 2, stdout: "", stderr: "Operation not permitted" };
  const run: LocalContext["runner"]["run"] = (argv, options) =>
    argv.includes("unreachable") ? Promise.resolve(refusal) : context.runner.run(argv, options);
  await createBridge({ ...context, runner: { run } }, layout);
  expect(await ways(NODE)).toEqual(["oaas0"]);
  expect(warnings).toEqual([expect.stringContaining("may leave this machine")]);
});

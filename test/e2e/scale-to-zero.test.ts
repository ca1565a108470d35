// Functions with `scale.min: 0` lose their pods when idle, and every kind of caller gets them back
// without a failed call: also during the scale-down, without an operator, and after a broken edit.
import { setTimeout as delay } from "node:timers/promises";

import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";

import { GatewayClient } from "./support/gateway.ts";
import { condition, eventually, waitCondition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

const CLASS = "rare.Visits";
const CODE = "Visits.code";
const PACKAGE = { kind: "opackage", name: "rare" };
const READY = { type: "Ready", status: "True" };
const WAIT_MS = 240_000;
const TEST_MS = 600_000;
const IMAGE = "oaas-operator.local/fn-echo:dev";
const scale = { min: 0, idleSeconds: 10 };

/** Answers its pod's name after the given milliseconds, and drops its calls at SIGTERM. */
const ABRUPT = `
process.on("SIGTERM", () => process.exit());
require("node:http").createServer(async (request, response) => {
  const ms = Number(await require("node:stream/consumers").text(request)) || 0;
  console.log("called " + request.headers["x-oprc-function"]);
  setTimeout(() => response.end(require("node:os").hostname()), ms);
}).listen(8000);`;

const source = (more: string): string => `import { method, OaaSObject, remote, sleep } from "oaas";
export default class Visits extends OaaSObject {
  count = 0;
  @method() add() { return (this.count += 1); }
  @method() async tell() { await this.object("${CLASS}/0/home").send("sent", 0); }
  @method({ workflow: true }) async nap(after: number) {
    await sleep("nap", { after });
    return await remote<Visits>(this.ref).add();
  }
  ${more}
}`;

function packageOf({ more = "", timers = [] as readonly object[], min = 0 } = {}): string {
  const http = { image: IMAGE, command: ["/node", "-e", ABRUPT], port: 8000, protocol: "Http" };
  const functions = [
    { name: "plain", provision: { deployment: http }, scale, timeoutMs: WAIT_MS },
    {
      name: "echo",
      provision: { deployment: { image: IMAGE } },
      scale: min === 0 ? { ...scale, max: 3 } : { min, max: 3 },
    },
    {
      name: "flow",
      type: "Macro",
      timeoutMs: WAIT_MS,
      macro: { steps: [{ name: "one", function: "add", target: "$.self" }] },
    },
  ];
  const trigger = {
    name: "noted",
    source: { key: "note", events: ["Created"] },
    target: { object: "$source", function: "triggered" },
  };
  const visits = {
    name: "Visits",
    code: { source: source(more), scale },
    storage: { size: "128Mi" },
    functions: [
      ...["echo", "plain"].map((name) => ({ name, stateless: true })),
      ...["sent", "triggered", "timed"].map((name) => ({ name, function: "plain" })),
      { name: "flow" },
    ],
    triggers: [trigger],
    timers,
  };
  const deployment = {
    name: "visits",
    class: "Visits",
    deletionPolicy: "Delete",
    members: [{ id: 1, environment: "default", template: "Dev" }],
  };
  return JSON.stringify({
    apiVersion: "oaas.io/v1alpha1",
    kind: "OPackage",
    metadata: { name: PACKAGE.name },
    spec: {
      classes: [visits],
      functions,
      deployments: [deployment],
    },
  });
}

let world: World;
let gateway: GatewayClient;

beforeAll(async () => {
  world = await openWorld("e2e-zero");
  gateway = new GatewayClient(world.gateway.url, undefined, WAIT_MS);
  await world.kube.apply(packageOf());
  await waitCondition(world.kube, PACKAGE, READY, 300_000);
}, 600_000);
afterAll(async () => await world.dispose(), 300_000);

const of = (fn: string): string => `${LABELS.function}=${fn}`;

async function call(fn: string, body = "0", id = "home"): Promise<string> {
  const isStateless = fn === "echo" || fn === "plain";
  const { status, text } = await (isStateless
    ? gateway.invoke(CLASS, fn, body)
    : gateway.invokeOn(CLASS, id, fn, body));
  if (status !== 200) throw new Error(`${fn}: ${status} ${text}`);
  return text;
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const seen = (): Promise<string> => world.kube.run("get", "classruntimes,pods,svc", "-owide");
  // Each poll starts kubectl, which competes with the pods for the cores.
  const look = async (): Promise<true | undefined> => (await holds()) || delay(750, undefined);
  await eventually(what, WAIT_MS, look, seen);
}

/** Waits until the function has no pod; without a name, until no function has. */
function asleep(fn?: string): Promise<void> {
  const selector = fn === undefined ? LABELS.function : of(fn);
  return until(`no pod with ${selector}`, async () => {
    return (await world.kube.list("pods", selector)).length === 0;
  });
}

/** Waits until a pod, other than the named one, has logged a call of the binding. */
function delivered(binding: string, notAt = "no pod"): Promise<void> {
  return until(`a call of ${binding}`, async () => {
    const lines = (await world.kube.run("logs", "--prefix", "-l", of("plain"))).split("\n");
    return lines.some((line) => line.includes(`called ${binding}`) && !line.includes(notAt));
  });
}

async function ready(): Promise<object | undefined> {
  return condition((await world.kube.list("classruntimes"))[0], "Ready");
}

describe("functions that scale to zero", () => {
  it(
    "sleep, are woken by gateway and data pod, and stay Ready",
    async () => {
      await asleep();
      const before = await ready();
      expect(before).toMatchObject({ status: "True", reason: "Asleep" });
      expect(await world.kube.list("horizontalpodautoscalers")).toHaveLength(1);
      const told = await world.kube.run("get", "opackages,classruntimes,deployments", "-owide");
      const startedMs = performance.now();
      const numbers = Array.from({ length: 50 }, (_, i) => String(i + 1));
      expect(await Promise.all(numbers.map((number) => call("echo", number)))).toEqual(numbers);
      console.log(`${told}\ncold start: ${Math.round(performance.now() - startedMs)} ms`);
      const counts = await Promise.all(numbers.map(() => call("add")));
      expect(counts.toSorted()).toEqual(numbers.toSorted());
      expect(await world.kube.list("pods", of("plain"))).toEqual([]);
      await asleep();
      // The condition is unchanged, including its lastTransitionTime.
      expect(await ready()).toEqual(before);
    },
    TEST_MS,
  );

  it(
    "are woken by a macro, a send and a trigger",
    async () => {
      await call("flow", "{}", "flowing");
      expect(await call("add", "0", "flowing")).toBe("2");
      await call("tell");
      await delivered("sent");
      await asleep("plain");
      expect((await gateway.put(CLASS, "noted", { note: "1" })).status).toBeLessThan(300);
      await delivered("triggered");
    },
    TEST_MS,
  );

  it(
    "sleep while a workflow waits, and are woken at its deadline",
    async () => {
      for (const [id, ms] of Object.entries({ long: "86400000", short: "60000" })) {
        expect((await gateway.invokeOn(CLASS, id, "nap", ms)).status).toBe(202);
      }
      await asleep(CODE);
      await until("the end of the short workflow", async () => {
        return (await gateway.entries(CLASS, "short"))?.["count"] === "1";
      });
    },
    TEST_MS,
  );

  it(
    "keep their pod during a long call, and answer calls that race with the scale-down",
    async () => {
      const pod = await call("plain", "25000");
      expect(await call("plain")).toBe(pod);
      await until("the closed Service", async () => {
        const [service] = await world.kube.list("services", of("plain"));
        return JSON.stringify(service?.spec).includes(LABELS.closedAt);
      });
      const last = await call("plain", "5000");
      await until("zero replicas", async () => {
        const [deployment] = await world.kube.list("deployments", of("plain"));
        return deployment?.spec?.["replicas"] === 0;
      });
      // The terminating pod still listens, and would drop this call.
      expect(await call("plain", "5000")).not.toBe(last);
    },
    TEST_MS,
  );

  it(
    "answer a call that arrived while no operator ran; the others sleep on",
    async () => {
      await asleep();
      const operators = (count: number): Promise<string> =>
        world.system.run("scale", "deployment", "oaas-operator", `--replicas=${count}`);
      const count = (await world.system.get("deployment", "oaas-operator"))?.spec?.["replicas"];
      let answer: Promise<string>;
      try {
        await operators(0);
        await until("no operator", async () => {
          return (await world.system.list("pods", `${LABELS.name}=oaas-operator`)).length === 0;
        });
        answer = call("plain").catch(String);
      } finally {
        await operators(Number(count));
      }
      expect(await answer).toMatch(/^rare-visits-/);
      expect(await world.kube.list("pods", of(CODE))).toEqual([]);
    },
    TEST_MS,
  );

  it(
    "report broken code that is applied in their sleep, and keep the good version",
    async () => {
      await asleep(CODE);
      await world.kube.apply(packageOf({ more: "not TypeScript" }));
      const stalled = { type: "Stalled", status: "True", reason: "RolledBack" };
      await waitCondition(world.kube, PACKAGE, stalled, WAIT_MS);
      await asleep();
      expect(await call("add", "0", "kept")).toBe("1");
    },
    TEST_MS,
  );

  it(
    "get new methods, a timer and a higher minimum in their sleep",
    async () => {
      await asleep();
      const target = { object: "home", function: "timed" };
      const timers = [{ name: "rarely", intervalSeconds: 45, target }];
      await world.kube.apply(
        packageOf({ more: "@method() fresh() { return 7; }", timers, min: 1 }),
      );
      expect(await call("echo", "raised")).toBe("raised");
      const wokenByEdit = await call("plain");
      await until("the new method", async () => (await call("fresh")) === "7");
      await waitCondition(world.kube, PACKAGE, READY, WAIT_MS);
      await delivered("timed", wokenByEdit);
      expect(await world.kube.list("pods", of("echo"))).toHaveLength(1);
      expect(await world.kube.list("services", `${of("echo")},${LABELS.idleSeconds}`)).toEqual([]);
    },
    TEST_MS,
  );
});

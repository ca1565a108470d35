// Functions with `scale.min: 0` lose their pods when idle, and every kind of caller gets them back
// without a failed call: also during the scale-down, and after a broken edit. restarts.test.ts
// calls them while no operator runs.
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { LABELS } from "#api/meta/index.ts";

import { CODE, IdlePackage, ofFunction } from "./support/idle-package.ts";
import { condition } from "./support/kube.ts";
import { openWorld, type World } from "./support/world.ts";

let world: World;
let idle: IdlePackage;

beforeAll(async () => {
  world = await openWorld("e2e-scale-to-zero");
  idle = new IdlePackage(world, "seldom");
  await idle.apply();
  await idle.becomes({ type: "Ready" }, 300_000);
}, 600_000);
afterAll(async () => await world.dispose(), 300_000);

/** Waits until a pod, other than the named one, has logged a call of the binding. */
function delivered(binding: string, notAt = "no pod"): Promise<void> {
  return idle.until(`a call of ${binding}`, async () => {
    const lines = (await world.kube.run("logs", "--prefix", "-l", ofFunction("plain"))).split("\n");
    return lines.some((line) => line.includes(`called ${binding}`) && !line.includes(notAt));
  });
}

async function ready(): Promise<object | undefined> {
  return condition((await world.kube.list("classruntimes"))[0], "Ready");
}

describe("functions that scale to zero", () => {
  it("sleep, are woken by gateway and data pod, and stay Ready", async () => {
    await idle.asleep();
    const before = await ready();
    expect(before).toMatchObject({ status: "True", reason: "Asleep" });
    expect(await world.kube.list("horizontalpodautoscalers")).toHaveLength(1);
    const told = await world.kube.run("get", "opackages,classruntimes,deployments", "-owide");
    const startedMs = performance.now();
    const numbers = Array.from({ length: 50 }, (_, i) => String(i + 1));
    expect(await Promise.all(numbers.map((number) => idle.call("echo", number)))).toEqual(numbers);
    console.log(`${told}\ncold start: ${Math.round(performance.now() - startedMs)} ms`);
    const counts = await Promise.all(numbers.map(() => idle.call("add")));
    expect(counts.toSorted()).toEqual(numbers.toSorted());
    expect(await world.kube.list("pods", ofFunction("plain"))).toEqual([]);
    await idle.asleep();
    // The condition is unchanged, including its lastTransitionTime.
    expect(await ready()).toEqual(before);
  }, 600_000);

  it("are woken by a macro, a send and a trigger", async () => {
    await idle.call("flow", "{}", "flowing");
    expect(await idle.call("add", "0", "flowing")).toBe("2");
    await idle.call("tell");
    await delivered("sent");
    await idle.asleep("plain");
    expect((await idle.gateway.put(idle.cls, "noted", { note: "1" })).status).toBeLessThan(300);
    await delivered("triggered");
  }, 600_000);

  it("sleep while a workflow waits, and are woken at its deadline", async () => {
    for (const [id, ms] of Object.entries({ long: "86400000", short: "60000" })) {
      expect((await idle.gateway.invokeOn(idle.cls, id, "nap", ms)).status).toBe(202);
    }
    await idle.asleep(CODE);
    await idle.until("the end of the short workflow", async () => {
      return (await idle.gateway.entries(idle.cls, "short"))?.["count"] === "1";
    });
  }, 600_000);

  it("keep their pod during a long call, and answer calls that race the scale-down", async () => {
    const pod = await idle.call("plain", "25000");
    expect(await idle.call("plain")).toBe(pod);
    await idle.until("the closed Service", async () => {
      const [service] = await world.kube.list("services", ofFunction("plain"));
      return JSON.stringify(service?.spec).includes(LABELS.closedAt);
    });
    const last = await idle.call("plain", "5000");
    await idle.until("zero replicas", async () => {
      const [deployment] = await world.kube.list("deployments", ofFunction("plain"));
      return deployment?.spec?.["replicas"] === 0;
    });
    // The terminating pod still listens, and would drop this call.
    expect(await idle.call("plain", "5000")).not.toBe(last);
  }, 600_000);

  it("report broken code that is applied in their sleep, and keep the good version", async () => {
    await idle.asleep(CODE);
    await idle.apply({ more: "not TypeScript" });
    await idle.becomes({ type: "Stalled", reason: "RolledBack" });
    await idle.asleep();
    expect(await idle.call("add", "0", "kept")).toBe("1");
  }, 600_000);

  it("get new methods, a timer and a higher minimum in their sleep", async () => {
    await idle.asleep();
    const target = { object: "home", function: "timed" };
    const timers = [{ name: "rarely", intervalSeconds: 45, target }];
    await idle.apply({ more: "@method() fresh() { return 7; }", timers, min: 1 });
    expect(await idle.call("echo", "raised")).toBe("raised");
    const wokenByEdit = await idle.call("plain");
    await idle.until("the new method", async () => (await idle.call("fresh")) === "7");
    await idle.becomes({ type: "Ready" });
    await delivered("timed", wokenByEdit);
    expect(await world.kube.list("pods", ofFunction("echo"))).toHaveLength(1);
    expect(
      await world.kube.list("services", `${ofFunction("echo")},${LABELS.idleSeconds}`),
    ).toEqual([]);
  }, 600_000);
});

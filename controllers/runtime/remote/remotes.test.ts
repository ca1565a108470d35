import { afterEach, expect, it } from "@jest/globals";

import type { RemoteWrite } from "#api/meta/index.ts";

import { KINDS } from "../kinds/builtin.ts";
import { FakeApiServer } from "../testing/fake-api-server.ts";
import { widgetWorld } from "../testing/widgets.ts";
import { Remotes } from "./remotes.ts";

const KEY = { namespace: "shop", name: "owner" };
const NEVER = new AbortController().signal;
const CLUSTERS = ["a", "b"];

function map(name: string, namespace = "shop"): RemoteWrite["object"] {
  return { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace, name } };
}

function apply(cluster: string, name: string, uid?: string): RemoteWrite {
  return { op: "Apply", cluster, object: map(name), uid };
}

let close = (): Promise<void> => Promise.resolve();
afterEach(() => close());

function open() {
  const world = widgetWorld();
  const { clock } = world;
  const { manager, stop } = world.start();
  const [a, b] = [new FakeApiServer({ clock, kinds: [] }), new FakeApiServer({ clock, kinds: [] })];
  const remotes = new Remotes();
  const connected = manager.clusters.connect("a", a);
  remotes.set("a", connected);
  remotes.set("b", manager.clusters.connect("b", b));
  const port = remotes.open({ fieldManager: "test", watches: [{ kind: KINDS.ConfigMap }] });
  const woken: string[] = [];
  const end = port.start(({ name }) => woken.push(name));
  close = async () => {
    end();
    await stop();
  };
  /** Returns, for each cluster, the reason of its problem or the names of its ConfigMaps. */
  const look = async (): Promise<Record<string, unknown>> => {
    port.observe(KEY, CLUSTERS);
    await clock.advance(1_000);
    const seen = [...port.observe(KEY, CLUSTERS)].map(([name, one]): [string, unknown] => [
      name,
      one.problem === undefined
        ? one.reader.list(KINDS.ConfigMap).map(({ metadata }) => metadata.name)
        : one.problem.reason,
    ]);
    return Object.fromEntries(seen);
  };
  return { a, b, clock, remotes, connected, port, woken, look };
}

it("shows only the observer's namespace, once it is listed, and wakes it for changes", async () => {
  const { a, port, woken, look } = open();
  a.userApply(KINDS.ConfigMap, map("other", "team"));
  expect(port.observe(KEY, ["a"]).get("a")?.problem?.reason).toBe("Pending");
  expect(await look()).toEqual({ a: [], b: [] });
  expect(woken.splice(0)).toContain(KEY.name);
  a.userApply(KINDS.ConfigMap, map("m"));
  expect(await look()).toEqual({ a: ["m"], b: [] });
  expect(woken).toEqual([KEY.name]);
});

it("never shows a cluster that cannot be listed as empty", async () => {
  const { a, b, port, look } = open();
  a.intercept = () => ({ kind: "lost-request" });
  b.intercept = () => ({ kind: "answer", status: 403 });
  expect(await look()).toEqual({ a: "Unreachable", b: "Forbidden" });
  expect(port.observe(KEY, ["c"]).get("c")?.problem?.reason).toBe("Unreachable");
});

it("writes to the other clusters although one fails, and keeps that failure", async () => {
  const { a, b, port, look } = open();
  a.userApply(KINDS.ConfigMap, map("taken"));
  await look();
  const writes = [apply("a", "taken"), apply("a", "later"), apply("b", "m")];
  await expect(port.write(KEY, writes, NEVER)).rejects.toMatchObject({ status: 409 });
  expect(await look()).toEqual({ a: ["taken"], b: ["m"] });
  const failureOfA = (): unknown => port.observe(KEY, CLUSTERS).get("a");
  expect(failureOfA()).toMatchObject({ writeFailure: { reason: "ApplyFailed" } });

  const uid = b.readAll(KINDS.ConfigMap)[0]?.metadata.uid;
  const deletion = { op: "Delete", cluster: "b", object: map("m"), uid } as const;
  await port.write(KEY, [{ ...deletion, resourceVersion: "1" }], NEVER);
  expect(await look()).toEqual({ a: ["taken"], b: ["m"] });
  await port.write(KEY, [deletion], NEVER);
  expect(await look()).toEqual({ a: ["taken"], b: [] });
  expect(failureOfA()).toMatchObject({ writeFailure: undefined });
});

it("neither reads nor writes a cluster with a problem, and lists it anew afterwards", async () => {
  const { a, remotes, connected, port, woken, look } = open();
  await look();
  woken.length = 0;
  remotes.set("a", { reason: "NotJoined", message: "it obeys another hub" });
  expect(woken).toEqual([KEY.name]);
  await expect(port.write(KEY, [apply("a", "m")], NEVER)).rejects.toThrow("changed");
  expect(await look()).toEqual({ a: "NotJoined", b: [] });
  expect(a.openWatches).toBe(0);
  a.userApply(KINDS.ConfigMap, map("meanwhile"));
  remotes.set("a", connected);
  expect(await look()).toEqual({ a: ["meanwhile"], b: [] });
});

it("ends a watch with its last observer", async () => {
  const { a, b, clock, port, look } = open();
  await look();
  port.observe({ ...KEY, name: "second" }, ["a"]);
  port.forget?.(KEY);
  await clock.advance(1_000);
  expect([a.openWatches, b.openWatches]).toEqual([1, 0]);
});

// `useWatch` and its base in React's renderer, with the real client over a scripted `fetch`.
import { afterEach, expect, it } from "@jest/globals";
import { createElement } from "react";
import { renderToString } from "react-dom/server";

import { waitUntil } from "#test/support/wait.ts";

import { connect, type GatewayClient as Client } from "../client/index.ts";
import { useConnection, useWatch } from "./index.ts";
import { renderHook } from "./testing/render-hook.ts";

interface Room {
  recent(since: { at: Date }): number;
}

interface Props {
  readonly client: Client;
  readonly id: string | undefined;
  readonly atMs: number;
}

interface Opened {
  readonly request: string;
  readonly signal: AbortSignal | null | undefined;
  send(event: string, data: object): void;
}

const CONNECTING = { state: "connecting", error: undefined };
const opened: Opened[] = [];
let unmount: (() => Promise<void>) | undefined;

const fetch = (url: unknown, init?: RequestInit): Promise<Response> => {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  opened.push({
    request: `${String(url)} ${String(init?.body)}`,
    signal: init?.signal,
    send: (event, data) =>
      void writer.write(Buffer.from(`event: ${event}\ndata: ${JSON.stringify(data)}\n\n`)),
  });
  init?.signal?.addEventListener("abort", () => void writer.close());
  if (init?.signal?.aborted === true) return Promise.reject(new Error("aborted"));
  const headers = { "content-type": "text/event-stream" };
  return Promise.resolve(new Response(readable, { headers }));
};
const newClient = (): Client => connect({ url: "http://gateway.test", fetch });
const FIRST: Props = { client: newClient(), id: "a", atMs: 1 };

function useRecent({ client, id, atMs }: Props) {
  const room = id === undefined ? undefined : client.object<Room>("chat.Room", id);
  return useWatch(room, "recent", { at: new Date(atMs) });
}

const live = (): Opened[] => opened.filter(({ signal }) => signal?.aborted === false);

async function onlyWatch(): Promise<Opened> {
  await waitUntil(() => live().length === 1, { what: "one open watch", deadlineMs: 10_000 });
  return live()[0] as Opened;
}

/** Mounts the hook, and lets it show the result 1. */
async function mount() {
  const hook = renderHook(useRecent, FIRST);
  unmount = () => hook.unmount();
  const watch = await onlyWatch();
  watch.send("result", { value: 1 });
  await hook.until(({ data }) => data === 1);
  return { hook, watch };
}

afterEach(async () => {
  await unmount?.();
  unmount = undefined;
  expect(live()).toEqual([]);
  opened.length = 0;
});

it("keeps one watch while each render makes a new proxy and an equal argument", async () => {
  const { hook, watch } = await mount();
  hook.rerender({ ...FIRST });
  watch.send("result", { value: 2 });
  const data: number | undefined = (await hook.until((state) => state.data === 2)).data;
  expect([data, live()]).toEqual([2, [watch]]);
});

it.each<[string, Partial<Props>, string]>([
  ["object", { id: "b" }, "/objects/b/"],
  ["argument", { atMs: 2 }, "00.002Z"],
  ["client", { client: newClient() }, "/objects/a/"],
])("never renders the former result for another %s", async (_, change, request) => {
  const { hook, watch } = await mount();
  const before = hook.results.length;
  hook.rerender({ ...FIRST, ...change });
  expect(watch.signal?.aborted).toBe(true);
  const next = await onlyWatch();
  expect(next.request).toContain(request);
  next.send("result", { value: 2 });
  await hook.until(({ data }) => data === 2);
  expect(hook.results.slice(before).map(({ data }) => data)).not.toContain(1);
});

it("watches nothing without an object, and begins afresh when it returns", async () => {
  const { hook } = await mount();
  hook.rerender({ ...FIRST, id: undefined });
  expect([hook.current.data, live()]).toEqual([undefined, []]);
  hook.rerender(FIRST);
  expect(hook.current.data).toBeUndefined();
  await onlyWatch();
});

it("keeps the last result beside a final error, which another object does not inherit", async () => {
  const { hook, watch } = await mount();
  watch.send("error", { status: 403, code: "FORBIDDEN", message: "no" });
  await hook.until(({ error }) => error !== undefined);
  expect(hook.current).toMatchObject({ data: 1, error: { name: "CallError", status: 403 } });
  hook.rerender({ ...FIRST, id: "b" });
  expect(hook.current).toEqual({ data: undefined, error: undefined, connection: CONNECTING });
  await onlyWatch();
});

it("subscribes again after an exception of the method, and then forgets the error", async () => {
  const { hook, watch } = await mount();
  watch.send("error", { status: 502, code: "SYSTEM_ERROR", message: "bug" });
  await hook.until(({ connection }) => connection.state === "failed");
  (await onlyWatch()).send("result", { value: 2 });
  const healed = await hook.until(({ data }) => data === 2);
  expect(healed).toEqual({ data: 2, error: undefined, connection: { state: "live" } });
});

it("forgets the data of a caller who signs out", async () => {
  const { hook } = await mount();
  FIRST.client.authenticate(undefined);
  expect(await hook.until(({ data }) => data === undefined)).toEqual({ connection: CONNECTING });
  await onlyWatch();
});

it("useConnection follows its client", async () => {
  const client = newClient();
  const hook = renderHook(useConnection, client);
  unmount = () => hook.unmount();
  expect(hook.current.state).toBe("live");
  client.close();
  await hook.until(({ state }) => state === "closed");
});

it("renders without data on a server, and sends no request", async () => {
  const html = renderToString(createElement(() => useRecent(FIRST).data ?? "loading"));
  await new Promise(setImmediate);
  expect([html, opened]).toEqual(["loading", []]);
});

it("names itself when it gets something other than a proxy", () => {
  const Wrong = () => useWatch({ recent: () => Promise.resolve(1) }, "recent").data;
  expect(() => renderToString(createElement(Wrong))).toThrow(/^useWatch takes what connect/);
});

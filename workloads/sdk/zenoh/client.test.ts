import { create, toBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { refuse } from "#workloads/odgm/base/errors.ts";
import { stillRunning } from "#workloads/odgm/invoke/durable/method-answers.ts";
import { parseKey } from "#workloads/odgm/serve/zenoh/keys.ts";
import { failedInvocation } from "#workloads/odgm/serve/zenoh/messages.ts";

import { clientOf } from "./client.ts";
import type { Link, Reply } from "./router.ts";
import { ZenohTransport, type ZenohOptions } from "./transport.ts";

const SEVEN = toBinary(
  InvocationResponseSchema,
  create(InvocationResponseSchema, {
    payload: Buffer.from("7"),
    headers: { "content-type": "application/json" },
  }),
);
const EVENT = JSON.stringify({ object_id: "a", partition_id: 1, version: 2, changes: [] });

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** A client whose router gives these replies in turn, and then never answers. */
function setUp(replies: (Reply | Error)[] = [], options: Partial<ZenohOptions> = {}) {
  const subscribers = new Map<string, (payload: Uint8Array) => void>();
  const router = { isUp: true, keys: [] as string[], links: [] as Link[], subscribers };
  const open = (): Promise<Link> => {
    if (!router.isUp) return Promise.reject(new Error("refused"));
    const { promise: ended, resolve } = Promise.withResolvers();
    const link: Link = {
      ended,
      query: async (key) => {
        router.keys.push(key);
        const reply =
          replies.length > 0 ? replies.shift() : await ended.then(() => new Error("lost"));
        if (reply instanceof Error) throw reply;
        return reply;
      },
      subscribe: (key, onPayload) => {
        subscribers.set(key, onPayload);
        return Promise.resolve(() => void subscribers.delete(key));
      },
      close: () => {
        subscribers.clear();
        resolve(undefined);
      },
    };
    router.links.push(link);
    return Promise.resolve(link);
  };
  const client = clientOf(new ZenohTransport({ url: "ws://router", ...options }, open));
  return { router, client, cart: client.object<{ add(item?: string): number }>("p.Cart", "a/*") };
}

/** The result or the error of a call, after all its retries. */
async function endOf(call: Promise<unknown>): Promise<unknown> {
  const ended = call.catch((cause: unknown) => cause);
  await jest.runAllTimersAsync();
  return await ended;
}

describe("a call", () => {
  it("is retried under one key, which a data pod reads back", async () => {
    const noLeader = failedInvocation(refuse("NO_LEADER", "none"));
    const { router, cart } = setUp([new Error("lost"), undefined, "Timeout", noLeader, SEVEN]);
    expect(await endOf(cart.add("tea", { idempotencyKey: "@k/?" }))).toBe(7);
    expect([...new Set(router.keys)].map(parseKey)).toMatchObject([
      { cls: "p.Cart", object: "a/*", fn: "add", idempotencyKey: "@k/?" },
    ]);
  });

  it("waits for a stored call, even without retries", async () => {
    const running = failedInvocation(stillRunning("k"), "k");
    const { router, cart } = setUp([running, running, SEVEN], { retryMs: 0 });
    expect(await endOf(cart.add("tea", { idempotencyKey: "k" }))).toBe(7);
    // A repeated call would run again once its key has expired.
    const poll = { op: "outcome", object: "a/*", idempotencyKey: "k" };
    expect(router.keys.map(parseKey)).toMatchObject([{ op: "invoke" }, poll, poll]);
  });

  it("has an unknown outcome if its key expires while it waits", async () => {
    const forgotten = failedInvocation(refuse("NO_INVOCATION", "none"));
    const { cart } = setUp([failedInvocation(stillRunning("k"), "k"), forgotten, SEVEN]);
    const end = await endOf(cart.add("tea", { idempotencyKey: "k" }));
    expect(end).toMatchObject({ code: "OUTCOME_UNKNOWN" });
  });

  it("is not sent if it is aborted while the client connects", async () => {
    const { router, cart } = setUp([SEVEN]);
    const stop = new AbortController();
    const aborted = cart.add("tea", { signal: stop.signal });
    stop.abort("enough");
    expect(await endOf(aborted)).toBe("enough");
    expect(router.keys).toEqual([]);
  });

  it("is not repeated if its class takes no keys", async () => {
    const { router, cart } = setUp([failedInvocation(refuse("UNSUPPORTED", "Mst")), undefined]);
    expect(await endOf(cart.add())).toMatchObject({ code: "NO_QUERYABLE" });
    expect(router.keys.slice(1)).toEqual(["oprc/p.Cart/0/objects/a%2F%2A/invokes/add"]);
  });

  it.each([
    ["NO_FUNCTION", failedInvocation(refuse("NO_FUNCTION", "none"))],
    ["NOT_FOUND", "the key is unknown"],
    ["DECODE_ERROR", Uint8Array.of(0xff)],
  ])("fails at once with %s", async (code, reply) => {
    expect(await endOf(setUp([reply, SEVEN]).cart.add())).toMatchObject({ code });
  });

  it("ends with its signal, or with its client", async () => {
    const { router, client, cart } = setUp();
    const stop = new AbortController();
    const [aborted, closed] = [cart.add("tea", { signal: stop.signal }), cart.add()];
    await jest.runAllTimersAsync();
    stop.abort("enough");
    expect(await endOf(aborted)).toBe("enough");
    client.close();
    expect(await endOf(closed)).toMatchObject({ code: "CLOSED" });
    expect(router.links).toHaveLength(1);
  });

  it("is refused before it is sent if its input is invalid", async () => {
    const { router, client, cart } = setUp();
    expect(() => setUp([], { url: "tcp/router:7447" })).toThrow("ws://");
    expect(() => setUp([], { timeoutMs: 0 })).toThrow("timeoutMs");
    expect(() => setUp([], { retryMs: Number.NaN })).toThrow("retryMs");
    expect(() => client.class("*")).toThrow("class");
    expect(() => client.object("p.Cart", "")).toThrow("object id");
    expect(() => client.object("p.Cart", "a", { partition: -1 })).toThrow("partition");
    await expect(cart.add("tea", { idempotencyKey: "" })).rejects.toThrow("idempotency key");
    await expect(cart.add("x".repeat(15 * 2 ** 20))).rejects.toMatchObject({ status: 413 });
    expect(router.keys).toEqual([]);
  });
});

describe("a subscription", () => {
  it("outlasts its router, skips other publications, and ends when it is closed", async () => {
    const { router, client } = setUp();
    const [onChange, onReconnect] = [jest.fn(), jest.fn()];
    const subscription = await client.subscribe("p.Cart", onChange, { id: "a", onReconnect });
    router.isUp = false;
    router.links[0]?.close();
    await jest.advanceTimersByTimeAsync(600_000);
    expect(onReconnect).not.toHaveBeenCalled();
    router.isUp = true;
    await jest.runAllTimersAsync();
    expect(onReconnect).toHaveBeenCalledTimes(1);
    const publish = router.subscribers.get("oprc/p.Cart/*/events/a");
    for (const text of ["", "null", EVENT.replace("[]", "[null]"), EVENT])
      publish?.(Buffer.from(text));
    subscription.close();
    publish?.(Buffer.from(EVENT));
    expect(onChange.mock.calls).toEqual([
      [{ id: "a", partition: 1, version: 2, deleted: false, entries: [], omitted: 0 }],
    ]);
    expect(router.subscribers.size).toBe(0);
  });

  it("fails if the router cannot be reached at first", async () => {
    const { router, client } = setUp();
    router.isUp = false;
    await expect(client.subscribe("p.Cart", jest.fn())).rejects.toThrow("ws://router: refused");
  });
});

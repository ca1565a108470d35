// The client against a scripted `fetch`, with fake time.
import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";
import { build } from "esbuild";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { TYPED_JSON } from "#api/workload/oaas/classes/typed-json.ts";

import type { OaaSObject } from "../classes/index.ts";
import { connect, stream, watch, type ConnectOptions } from "./index.ts";

interface Account extends OaaSObject {
  cents: number;
  pay(order: { cents: bigint }): Promise<Date>;
  recent(): number;
}

const ID = { "x-oprc-invocation-id": "i" };
const typed = (body: string) =>
  new Response(body, { headers: { ...ID, "content-type": TYPED_JSON } });
const refusal = (status: number, code: string, headers = {}) =>
  new Response(JSON.stringify({ error: { code, message: "no" } }), { status, headers });
const events = (...texts: string[]) =>
  new Response(ReadableStream.from(texts.map((text) => new TextEncoder().encode(text))), {
    headers: { "content-type": "text/event-stream" },
  });
const result = (value: number) => `event: result\ndata: {"value":${value}}\n\n`;
const failure = (status: number, code: string) =>
  `event: error\ndata: ${JSON.stringify({ status, code, message: "no" })}\n\n`;

/** Creates a client whose `fetch` gives these answers in turn, and then repeats the last one. */
function setUp(answers: (() => Response)[], options: Partial<ConnectOptions> = {}) {
  const sent: { url: string; headers: Record<string, string>; body: unknown }[] = [];
  const fetch = (url: unknown, init?: RequestInit) => {
    const headers = Object.fromEntries(init?.headers as Headers);
    sent.push({ url: String(url), headers, body: init?.body });
    return Promise.resolve().then(answers[Math.min(sent.length, answers.length) - 1]);
  };
  const client = connect({ url: "http://gateway.test/v1/", fetch, ...options });
  return { sent, client, account: client.object<Account>("shop.Account", "A@b/é c") };
}

async function settled<T>(promise: Promise<T>): Promise<unknown> {
  const outcome = promise.catch((cause: unknown) => cause);
  await jest.advanceTimersByTimeAsync(300_000);
  return await outcome;
}

async function collected(results: AsyncIterable<unknown>): Promise<unknown[]> {
  const seen: unknown[] = [];
  try {
    for await (const one of results) seen.push(one);
  } catch (cause: unknown) {
    seen.push((cause as { code: string }).code);
  }
  return seen;
}

const lost = (): Response => {
  throw new TypeError("fetch failed");
};

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "queueMicrotask"] });
  // The pauses between retries have jitter.
  const rng = seededRng(1);
  jest.spyOn(Math, "random").mockImplementation(() => rng.next());
});
afterEach(() => void jest.useRealTimers().restoreAllMocks());

it("sends and receives values with their types", async () => {
  const date = '{"value":"2030-01-01T00:00:00.000Z","types":"Date"}';
  const { account, sent } = setUp([() => typed(date)], { token: "t", namespace: "a" });
  const paidAt: Date = await account.pay({ cents: 5n });
  expect(paidAt).toEqual(new Date("2030-01-01T00:00:00Z"));
  expect(sent).toMatchObject([
    {
      url: "http://gateway.test/v1/api/namespaces/a/class/shop.Account/objects/A%40b%2F%C3%A9%20c/invokes/pay",
      headers: { authorization: "Bearer t" },
      body: '{"value":{"cents":"5"},"types":{"cents":"bigint"}}',
    },
  ]);
  // @ts-expect-error A field is no method.
  void account.cents;
  // @ts-expect-error Members of OaaSObject cannot be called.
  void account.destroy;
});

it("sends an argument without types as plain JSON, which every gateway passes on", async () => {
  const { client, sent } = setUp([() => typed('{"value":1}')]);
  const cart = client.object("shop.Cart", "a");
  await cart["add"]?.({ count: 1 });
  await cart["list"]?.();
  expect(sent.map(({ headers, body }) => [headers["content-type"], body])).toEqual([
    ["application/json", '{"count":1}'],
    ["application/json", ""],
  ]);
});

const accepted = () => new Response("{}", { status: 202, headers: { location: "/api/r" } });
const expired = () => refusal(401, "UNAUTHENTICATED");
const limited = () => refusal(429, "RATE_LIMITED", { "retry-after": "1" });
const unknownAfter = (code: string) => ({ status: 502, code: "OUTCOME_UNKNOWN", cause: { code } });

it.each([
  ["after a 202", [accepted, expired], unknownAfter("UNAUTHENTICATED")],
  ["after a lost answer", [lost, limited], unknownAfter("RATE_LIMITED")],
  ["after other refusals", [limited, expired], { status: 401 }],
  ["by the method", [lost, () => refusal(422, "APP_ERROR")], { status: 422 }],
])("a refusal %s says whether the call may have run", async (_, answers, want) => {
  const { account, sent } = setUp(answers);
  const error = await settled(account.recent());
  expect(error).toMatchObject({ ...want, idempotencyKey: sent[0]?.headers["idempotency-key"] });
});

const declined = { name: "Declined", code: "card", data: { at: new Date(5) } };
const described = (note: string) =>
  JSON.stringify({ name: "Declined", fields: { code: "card", data: declined.data }, note });

it.each([
  [described('{"data":{"at":"Date"}}'), declined],
  [described('{"data":"Unknown"}'), undefined],
  ["no JSON", undefined],
])("an error has the name, code and data of its OaaSError: %s", async (header, thrown) => {
  const { account } = setUp([() => refusal(422, "APP_ERROR", { "x-oprc-h-oaas-error": header })]);
  expect(await settled(account.recent())).toMatchObject({ code: "APP_ERROR", thrown });
});

it("retries under one key, and follows a 202 to the result", async () => {
  const pending = () => new Response("{}", { status: 202, headers: { location: "/api/r" } });
  const busy = () => refusal(503, "NO_LEADER", { "retry-after": "1" });
  const answers = [lost, busy, pending, lost, pending, () => typed('{"value":7}')];
  const { account, sent } = setUp(answers);
  expect(await settled(account.recent())).toBe(7);
  const keys = sent.slice(0, 3).map(({ headers }) => headers["idempotency-key"]);
  expect(keys).toEqual(Array(3).fill(expect.stringMatching(/^[0-9a-f]{32}$/)));
  expect(new Set(keys).size).toBe(1);
  expect(sent.slice(3).map(({ url }) => url)).toEqual(
    Array(3).fill("http://gateway.test/v1/api/r"),
  );
});

it("gives up with the key that the call can be repeated with", async () => {
  const { account, sent } = setUp([lost]);
  const error = await settled(account.recent());
  const idempotencyKey = sent[0]?.headers["idempotency-key"];
  expect(error).toMatchObject({ status: 0, code: "NETWORK", idempotencyKey });
});

it("never retries a call that may have run if its class accepts no idempotency keys", async () => {
  const { account, sent } = setUp([() => refusal(501, "UNSUPPORTED"), lost]);
  expect(await settled(account.recent())).toMatchObject({ code: "NETWORK" });
  expect(sent.map(({ headers }) => "idempotency-key" in headers)).toEqual([true, false]);
});

it.each([
  ["RATE_LIMITED", 3],
  ["FUNCTION_BUSY", 3],
  ["RESOURCE_EXHAUSTED", 2],
])("without a key, 429 %s leads to %i requests", async (code, want) => {
  const busy = () => refusal(429, code, { "retry-after": "1" });
  const { account, sent } = setUp([() => refusal(501, "UNSUPPORTED"), busy, () => typed("{}")]);
  await settled(account.recent());
  expect(sent).toHaveLength(want);
});

it.each([
  ["CALL_CRASHED", { "retry-after": "1" }],
  ["CALL_INTERRUPTED", {}],
])("retries after a timeout and a lost process, but not after %s", async (code, headers) => {
  const { account, sent } = setUp([
    () => refusal(504, "TIMEOUT"),
    () => refusal(502, "FUNCTION_UNAVAILABLE", { "retry-after": "1" }),
    () => refusal(502, code, headers),
  ]);
  expect([await settled(account.recent()), sent.length]).toMatchObject([{ code }, 3]);
});

it("does not drop the caller's own key", async () => {
  const { account, sent } = setUp([() => refusal(501, "UNSUPPORTED")]);
  const error = await settled(account.recent(undefined, { idempotencyKey: "k" }));
  expect([error, sent.length]).toMatchObject([{ code: "UNSUPPORTED" }, 1]);
});

it("reports the issues of an argument, and does not retry", async () => {
  const issues = [{ path: ["cents"], message: "too small" }];
  const body = JSON.stringify({ error: "argument.cents: too small", issues });
  const headers = { "x-oprc-status": "INVALID_REQUEST" };
  const { account, sent } = setUp([() => new Response(body, { status: 400, headers })]);
  const error = await settled(account.pay({ cents: 0n }));
  expect(error).toMatchObject({
    code: "INVALID_REQUEST",
    message: "argument.cents: too small",
    issues,
  });
  expect(sent).toHaveLength(1);
});

it("does not take a web server's page for a result", async () => {
  const { account } = setUp([() => new Response("<html>")]);
  expect(await settled(account.recent())).toMatchObject({ code: "DECODE_ERROR" });
});

it.each(["", ".", "..", "\ud800"])("refuses the id %j, which a URL would change", (id) => {
  expect(() => setUp([]).client.object("shop.Account", id)).toThrow(/object id/);
});

it("is not awaited as a promise", async () => {
  const { account } = setUp([]);
  expect((await Promise.resolve(account)) === account).toBe(true);
});

it("a watch reconnects, renews its token, skips repeated results and ends at a refusal", async () => {
  let tokens = 0;
  const { account, sent } = setUp(
    [
      () => events(result(1), ": ping\n\n", result(2) + result(3)),
      lost,
      () => events(result(3), failure(401, "UNAUTHENTICATED")),
      () => events("event: result\nda", 'ta: {"value":4}\n\n', failure(403, "ACCESS_DENIED")),
    ],
    { token: () => `t${(tokens += 1)}` },
  );
  expect(await settled(collected(watch(account).recent()))).toEqual([1, 3, 4, "ACCESS_DENIED"]);
  expect(sent.at(-1)?.headers["authorization"]).toBe("Bearer t4");
});

it.each([
  ["a token that stays refused", () => refusal(401, "UNAUTHENTICATED"), "UNAUTHENTICATED"],
  ["an address that never answers", lost, "NETWORK"],
  ["a method that throws", () => events(failure(502, "SYSTEM_ERROR")), "SYSTEM_ERROR"],
])("a watch ends for %s", async (_, answer, code) => {
  const { account } = setUp([answer], { token: () => "t" });
  expect(await settled(collected(watch(account).recent()))).toEqual([code]);
});

it("a watch ends quietly when its signal aborts", async () => {
  const stopping = new AbortController();
  const { account } = setUp([() => events(result(1))]);
  setTimeout(() => stopping.abort(), 10_000);
  const results = watch(account).recent(undefined, { signal: stopping.signal });
  expect(await settled(collected(results))).toEqual([1]);
});

it("bundles for a browser without Node's modules", async () => {
  jest.useRealTimers();
  const { metafile } = await build({
    entryPoints: [`${import.meta.dirname}/index.ts`],
    bundle: true,
    platform: "browser",
    write: false,
    metafile: true,
  });
  const packages = Object.keys(metafile.inputs).flatMap(
    (path) => /node_modules\/([^/]+)/.exec(path)?.[1] ?? [],
  );
  expect([...new Set(packages)]).toEqual(["eventsource-parser"]);
});

it("repeats an interruption that has overtaken the start of its stream", async () => {
  const silent = () =>
    new Response(new ReadableStream(), { headers: { "content-type": "text/event-stream" } });
  const unknown = () => refusal(404, "NO_CALL");
  const { account, sent } = setUp([
    unknown,
    silent,
    unknown,
    lost,
    () => new Response(null, { status: 204 }),
  ]);
  const call = stream(account).recent(undefined, { idempotencyKey: "a/b" });
  await expect(call.interrupt()).rejects.toMatchObject({ code: "NO_CALL" });
  void call.result();
  await Promise.all([call.interrupt(), jest.advanceTimersByTimeAsync(5_000)]);
  const url = expect.stringMatching(/\/results\/recent\/async\/a%2Fb\/interrupt$/);
  expect(sent.slice(2)).toMatchObject([{ url }, { url }, { url }]);
});

it("spaces out the retries of an overloaded server, but makes one at the end of retryMs", async () => {
  const startMs = performance.now();
  const busy = (): Response => refusal(503, "OVERLOADED", { "retry-after": "1" });
  const { sent, account } = setUp([
    () => (performance.now() - startMs < 59_000 ? busy() : typed('{"value":1}')),
  ]);
  const calls = Promise.all(Array.from({ length: 2_000 }, () => account.recent()));
  await jest.advanceTimersByTimeAsync(58_000);
  expect(sent.length).toBeLessThan(3_000);
  expect(await settled(calls)).toEqual(Array(2_000).fill(1));
});

it.each([200, 409])(
  "keeps a server busy that queues a part of a burst, and answers %d",
  async (status) => {
    let waiting = 0;
    const fetch = async (): Promise<Response> => {
      if (waiting >= 256) return refusal(503, "OVERLOADED", { "retry-after": "1" });
      waiting += 1;
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      waiting -= 1;
      return status === 200 ? typed('{"value":1}') : refusal(status, "APP_ERROR");
    };
    const { account } = setUp([], { fetch });
    let answers = 0;
    const count = (): number => (answers += 1);
    for (let call = 0; call < 5_000; call += 1) void account.recent().then(count, count);
    // The work takes 20 s. The last call that was refused pauses for up to 6 s, and then takes 1 s.
    await jest.advanceTimersByTimeAsync(28_000);
    expect(answers).toBe(5_000);
  },
);

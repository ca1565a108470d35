// The recovery, the order and the caller of the client, against a `fetch` that the test answers.
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { seededRng } from "#api/base/testing/seeded-rng.ts";

import { connect, feed, presence, stream, watch } from "./index.ts";
import type { Connection, ConnectOptions } from "./index.ts";

interface Note {
  set(text: string): string;
  read(): string;
}

interface Sent {
  readonly url: string;
  readonly body: string;
  readonly headers: Record<string, string>;
  readonly signal: AbortSignal;
  answer(status?: number, headers?: Record<string, string>, body?: string): void;
  lose(): void;
  comment(text: string): void;
  event(name: string, data: unknown, id?: string): void;
}

const tokenOf = (sub: string, jti = 0): string =>
  `e30.${Buffer.from(JSON.stringify({ iss: "login", sub, jti })).toString("base64url")}.c2ln`;
const pass = (ms: number): Promise<void> => jest.advanceTimersByTimeAsync(ms);
const endOf = (call: Promise<unknown>): Promise<unknown> => call.catch((cause: unknown) => cause);

function setUp(options: Partial<ConnectOptions> = {}, serve?: (sent: Sent) => void) {
  const sent: Sent[] = [];
  /** The idle connections that are dead, and the probes that have met one. */
  const pool = { dead: 0, probes: [] as unknown[] };
  const fetch = (url: unknown, init?: RequestInit): Promise<Response> =>
    new Promise((resolve, reject) => {
      if (String(url).endsWith("/health")) {
        if (pool.probes.length < pool.dead) pool.probes.push(init?.signal);
        else resolve(new Response("ok"));
        return;
      }
      let events: ReadableStreamDefaultController<Uint8Array> | undefined;
      const write = (text: string): void => {
        if (events === undefined) {
          const body = new ReadableStream<Uint8Array>({ start: (own) => void (events = own) });
          resolve(new Response(body, { headers: { "content-type": "text/event-stream" } }));
        }
        events?.enqueue(Buffer.from(text));
      };
      const request: Sent = {
        url: String(url),
        body: String(init?.body),
        headers: Object.fromEntries(init?.headers as Headers),
        signal: init?.signal as AbortSignal,
        answer: (status = 200, headers = {}, body = "done") =>
          resolve(
            new Response(body, { status, headers: { "x-oprc-invocation-id": "i", ...headers } }),
          ),
        lose: () => (events ? events.error(new Error("lost")) : reject(new Error("lost"))),
        comment: (text) => write(`: ${text}\n\n`),
        event: (name, data, id = "") =>
          write(`event: ${name}\nid: ${id}\ndata: ${JSON.stringify(data)}\n\n`),
      };
      sent.push(request);
      serve?.(request);
    });
  const client = connect({ url: "http://gateway.test", fetch, ...options });
  const last = (): Sent => sent.at(-1) as Sent;
  return { sent, last, pool, client, note: client.object<Note>("app.Note", "n") };
}

function follow<T>(open: (options: { onConnection(now: Connection): void }) => AsyncIterable<T>) {
  const seen: unknown[] = [];
  const values = open({ onConnection: ({ state }) => seen.at(-1) === state || seen.push(state) });
  const ended = (async () => {
    for await (const value of values) seen.push(value);
  })();
  return { seen, ended };
}

/** A server that stores texts, with a random delay, and loses all requests while it is down. */
function textServer() {
  const server = { isUp: true, stored: [] as string[], open: 0, mostOpen: 0 };
  const serve = (request: Sent): void => {
    const { isUp } = server;
    server.mostOpen = Math.max(server.mostOpen, (server.open += 1));
    setTimeout(
      () => {
        server.open -= 1;
        if (!isUp) return request.lose();
        server.stored.push(JSON.parse(request.body) as string);
        request.answer();
      },
      10 + 40 * Math.random(),
    );
  };
  return { server, serve };
}

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "queueMicrotask"] });
  const rng = seededRng(1);
  jest.spyOn(Math, "random").mockImplementation(() => rng.next());
});
afterEach(() => void jest.useRealTimers().restoreAllMocks());

describe("the order of calls", () => {
  it("keeps what is typed during and after an outage", async () => {
    const { server, serve } = textServer();
    const { note, client } = setUp({}, serve);
    const texts = Array.from({ length: 150 }, (_, at) => String(at));
    server.isUp = false;
    for (const text of texts) {
      void note.set(text);
      await pass(60);
      if (text === "30") expect(client.connection).toMatchObject({ state: "retrying" });
      server.isUp ||= text === "30";
    }
    await pass(10_000);
    expect([server.stored, client.connection.state]).toEqual([texts, "live"]);
  });

  it.each([
    [true, 1],
    [false, 20],
  ])("with ordered: %s has %i calls on their way", async (ordered, mostOpen) => {
    const { server, serve } = textServer();
    const { note } = setUp({ ordered }, serve);
    const texts = Array.from({ length: 20 }, (_, at) => String(at));
    for (const text of texts) void note.set(text);
    await pass(2_000);
    expect([server.mostOpen, server.stored.join() === texts.join()]).toEqual([mostOpen, ordered]);
  });

  it("lets callers that share a client run together again after a failure", async () => {
    const { server, serve } = textServer();
    const { note, client } = setUp({}, serve);
    const caller = async (): Promise<void> => {
      for (;;) await note.set("x");
    };
    server.isUp = false;
    const callers = Array.from({ length: 20 }, () => endOf(caller()));
    await pass(100);
    server.isUp = true;
    await pass(6_000);
    expect(server.open).toBe(20);
    client.close();
    await Promise.all(callers);
  });

  it("does not hold up a busy program for one lost request", async () => {
    const { server, serve } = textServer();
    const { note } = setUp({}, serve);
    for (let call = 0; call < 2_000; call += 1) {
      server.isUp = call !== 500;
      void note.set("x");
      await pass(2);
    }
    await pass(200);
    expect(server.stored).toHaveLength(2_000);
  });

  it.each([
    [100, 1],
    [101, 2],
  ])(
    "of %i open ones, with one refused by overload, sends %i on its object",
    async (open, want) => {
      const { note, client, sent } = setUp();
      void note.set("a");
      for (let id = 1; id < open; id += 1) void client.object<Note>("app.Note", `${id}`).set("x");
      await pass(10);
      sent[0]?.answer(503, { "x-oprc-status": "OVERLOADED", "retry-after": "1" });
      await pass(10);
      void note.set("b");
      await pass(10);
      expect(sent.filter(({ url }) => url.includes("/objects/n/"))).toHaveLength(want);
    },
  );

  it("keeps the place of a stream until its call is stored", async () => {
    const { note, sent } = setUp({ ordered: true });
    void stream(note).set("a").result();
    void note.set("b");
    await pass(15_000);
    sent[0]?.comment("calling");
    await pass(15_000);
    expect(sent).toHaveLength(1);
    sent[0]?.comment("");
    await pass(10);
    expect(sent).toHaveLength(2);
  });

  it("does not count the wait behind other calls against retryMs", async () => {
    const { server, serve } = textServer();
    const { note } = setUp({ retryMs: 3_000 }, serve);
    server.isUp = false;
    const first = endOf(note.set("a"));
    await pass(100);
    const second = note.set("b");
    await Promise.race([first, pass(10_000)]);
    await pass(1_000);
    server.isUp = true;
    await pass(10_000);
    expect([await first, await second]).toMatchObject([{ code: "NETWORK" }, "done"]);
  });

  it("is not held up by a stored call, an aborted one, or another object", async () => {
    const { note, client, sent, last } = setUp({ ordered: true });
    const stopping = new AbortController();
    void note.set("pay");
    const aborted = endOf(note.set("aborted", { signal: stopping.signal }));
    void note.set("confirm");
    void client.object<Note>("app.Note", "other").set("other");
    await pass(10);
    expect(sent.map(({ body }) => body)).toEqual(['"pay"', '"other"']);
    expect(sent[0]?.headers["prefer"]).toBe("oaas-async-if-durable");
    stopping.abort("enough");
    sent[0]?.answer(202, { location: "/api/result" });
    await pass(10);
    expect([await aborted, last().body]).toEqual(["enough", '"confirm"']);
  });
});

describe("a call", () => {
  it.each([0, 1])("is sent again beside a silent attempt, and takes answer %i", async (index) => {
    const { note, client, sent } = setUp();
    const call = note.set("a");
    await pass(36_000);
    expect(sent.map(({ signal }) => signal.aborted)).toEqual([false, false]);
    expect(sent[1]?.headers["idempotency-key"]).toBe(sent[0]?.headers["idempotency-key"]);
    expect(client.connection.state).toBe("retrying");
    sent[index]?.answer();
    expect([await call, client.connection.state, jest.getTimerCount()]).toEqual([
      "done",
      "live",
      0,
    ]);
  });

  it("closes the dead connections of the pool before it is sent again", async () => {
    const { note, sent, pool } = setUp();
    pool.dead = 5;
    void note.set("a");
    await pass(44_000);
    expect(sent).toHaveLength(1);
    await pass(2_000);
    expect([sent.length, pool.probes]).toMatchObject([2, Array(5).fill({ aborted: true })]);
  });

  it("waits for a slow method although the attempt beside it is refused", async () => {
    const { note, sent, last } = setUp({ token: "expires" });
    const call = note.set("a");
    await pass(36_000);
    last().answer(401);
    await pass(600_000);
    sent[0]?.answer();
    expect([await call, sent.length]).toEqual(["done", 2]);
  });

  it("waits for a stored call through any outage, but not beyond its stored failure", async () => {
    let isUp = false;
    const failed = { "x-oprc-status": "TIMEOUT", "x-oprc-invocation-state": "failed" };
    const { note } = setUp({ retryMs: 2_000 }, (request) => {
      if (request.url.endsWith("/set")) request.answer(202, { location: "/api/result" });
      else if (isUp) request.answer(504, failed);
      else request.lose();
    });
    const call = endOf(note.set("a"));
    await pass(600_000);
    isUp = true;
    await pass(5_000);
    expect(await call).toMatchObject({ code: "TIMEOUT" });
  });

  it.each([
    ["fails", () => Promise.reject(new Error("offline"))],
    ["never answers", () => new Promise<string>(() => undefined)],
  ])("outlasts a token function that %s once", async (_, broken) => {
    const token = jest.fn(() => Promise.resolve("t")).mockImplementationOnce(broken);
    const { note } = setUp({ token }, (request) => request.answer());
    const call = note.set("a");
    await pass(20_000);
    expect(await call).toBe("done");
  });

  it("is not repeated after a sleep in which its key may have been forgotten", async () => {
    const { note, sent } = setUp();
    const call = endOf(note.set("a"));
    await pass(10);
    jest.setSystemTime(Date.now() + 8 * 3_600_000);
    sent[0]?.lose();
    await pass(1_000);
    expect([await call, sent.length]).toMatchObject([{ code: "OUTCOME_UNKNOWN" }, 1]);
  });

  it.each([
    [202, "resumed", 3],
    [404, { code: "OUTCOME_UNKNOWN" }, 2],
  ])("as a stream asks for its result after such a sleep: %i", async (status, want, requests) => {
    const { note, sent, last } = setUp();
    const call = endOf(stream(note).set("a").result());
    await pass(10);
    last().comment("");
    await pass(10);
    jest.setSystemTime(Date.now() + 8 * 3_600_000);
    last().lose();
    await pass(1_000);
    expect(last().url).toContain("/results/set/async/");
    last().answer(status);
    await pass(10);
    sent[2]?.event("result", { value: "resumed" });
    expect([await call, sent.length]).toMatchObject([want, requests]);
  });

  it("rejects with the error of a token function that keeps failing", async () => {
    const error = new Error("signed out");
    const { note, sent } = setUp({ token: () => Promise.reject(error) });
    const call = endOf(note.set("a"));
    await pass(70_000);
    expect([await call, sent]).toEqual([error, []]);
  });
});

describe("a subscription", () => {
  it("with onConnection outlasts a bug, a refusal, a silence and its token function", async () => {
    const token = jest.fn(() => "t");
    const { note, last } = setUp({ token });
    const { seen } = follow((options) => watch(note).read(undefined, options));
    const failures = [
      () => last().event("error", { status: 502, code: "SYSTEM_ERROR", message: "bug" }),
      () => last().event("error", { status: 404, code: "NO_FUNCTION", message: "gone" }),
      () => pass(20_000),
      () => {
        token.mockImplementationOnce(() => {
          throw new Error("offline");
        });
        last().lose();
      },
    ];
    for (const [value, fail] of [...failures, () => undefined].entries()) {
      await pass(1_500);
      last().event("result", { value });
      await pass(10);
      await Promise.resolve(fail());
    }
    expect(seen.join(" ")).toBe(
      "live 0 failed live 1 failed live 2 retrying live 3 retrying live 4",
    );
  });

  it("is not live while the gateway has paused it", async () => {
    const { note, last } = setUp();
    const { seen } = follow((options) => watch(note).read(undefined, options));
    await pass(10);
    last().event("result", { value: 1 });
    last().comment("paused SYSTEM_ERROR");
    await pass(2_000);
    last().event("result", { value: 2 });
    await pass(2_000);
    last().comment("resumed");
    await pass(10);
    expect(seen).toEqual(["live", 1, "failed", 2, "failed", "live"]);
  });

  it("does not report a reconnection that is quick", async () => {
    const { note, last } = setUp({}, (request) => request.event("result", { value: 1 }));
    const { seen } = follow((options) => watch(note).read(undefined, options));
    await pass(10);
    last().lose();
    await pass(5_000);
    expect(seen).toEqual(["live", 1]);
  });
});

describe("a change of the caller", () => {
  it.each([
    ["authenticate", "CALLER_CHANGED"],
    ["the token function", "CALLER_CHANGED"],
    ["close", "CLOSED"],
  ])("by %s sends no waiting call as the new one", async (way, code) => {
    let user = "anna";
    const { note, client, sent } = setUp({ token: () => tokenOf(user) }, (one) => one.lose());
    const tried = endOf(note.set("a"));
    await pass(10);
    const waiting = [endOf(note.set("b")), endOf(stream(note).set("c").result())];
    await pass(10);
    user = "ben";
    if (way === "authenticate") client.authenticate(tokenOf("ben"));
    if (way === "close") client.close();
    await pass(1_000);
    expect(await tried).toMatchObject({ code: "OUTCOME_UNKNOWN", cause: { code } });
    expect(await Promise.all(waiting)).toMatchObject([{ code }, { code }]);
    expect(sent.map(({ headers }) => headers["authorization"])).toEqual([
      `Bearer ${tokenOf("anna")}`,
    ]);
    expect(jest.getTimerCount()).toBe(0);
  });

  it("does not give a call to the user who signs in while its token is late", async () => {
    const token = jest.fn(() => Promise.resolve(tokenOf("anna")));
    const { note, sent } = setUp({ token }, (request) => request.answer());
    await note.set("first");
    token.mockReturnValue(new Promise((resolve) => setTimeout(resolve, 8_000, tokenOf("ben"))));
    const call = endOf(note.set("late"));
    await pass(9_000);
    expect([await call, sent.length]).toMatchObject([{ code: "CALLER_CHANGED" }, 1]);
  });

  it("does not resume a stream as the new caller, which would run it again", async () => {
    const { note, client, sent } = setUp({}, (one) => one.event("chunk", { value: 1 }, "c1"));
    const call = stream(note).set("a");
    for await (const _ of call) break;
    client.authenticate(tokenOf("ben"));
    expect([await endOf(call.result()), sent.length]).toMatchObject([
      { code: "OUTCOME_UNKNOWN" },
      1,
    ]);
  });

  it("is noticed before a watch yields more, and a renewed token is none", async () => {
    let token: string | undefined = tokenOf("anna");
    const { note, sent, last } = setUp({ token: () => token });
    const { seen } = follow((options) => watch(note).read(undefined, options));
    for (const [value, next] of [tokenOf("anna", 1), undefined, undefined].entries()) {
      await pass(2_000);
      last().event("result", { value });
      await pass(10);
      token = next;
    }
    expect(seen).toEqual(["live", 0, 1, "connecting"]);
    expect(sent.map(({ headers }) => "authorization" in headers)).toEqual([true, false]);
  });

  it("stops a watch whose token function tells of a sign-out by throwing", async () => {
    const token = jest.fn(() => Promise.resolve(tokenOf("anna")));
    const { note, last } = setUp({ token });
    const { seen } = follow((options) => watch(note).read(undefined, options));
    await pass(2_000);
    token.mockRejectedValue(new Error("not signed in"));
    last().event("result", { value: "secret" });
    await pass(2_000);
    expect(seen).toEqual(["retrying"]);
  });

  it("is not live while a watch waits for its token function", async () => {
    const token = jest.fn(() => Promise.resolve(tokenOf("anna")));
    const { note, last } = setUp({ token }, (one) => one.event("result", { value: 1 }));
    const { seen } = follow((options) => watch(note).read(undefined, options));
    await pass(2_000);
    token.mockReturnValue(new Promise((resolve) => setTimeout(resolve, 8_000, tokenOf("anna"))));
    last().event("result", { value: 2 });
    await pass(9_000);
    expect(seen).toEqual(["live", 1, "retrying", "live", 2]);
  });

  it("does not start a former caller's stream", async () => {
    const { note, client, sent } = setUp();
    const call = stream(note).set("a");
    client.authenticate(tokenOf("ben"));
    expect([await endOf(call.result()), sent]).toMatchObject([{ code: "CALLER_CHANGED" }, []]);
  });

  it("ends both reads of a stream", async () => {
    const { note, client, sent } = setUp({}, (one) => one.comment(""));
    const call = stream(note).set("a");
    const reads = [endOf(follow(() => call).ended), endOf(call.result())];
    await pass(10);
    client.authenticate(undefined);
    expect(await Promise.all(reads)).toMatchObject(Array(2).fill({ code: "OUTCOME_UNKNOWN" }));
    expect(sent.map(({ signal }) => signal.aborted)).toEqual([true, true]);
  });

  it("at every refusal makes no busy loop", async () => {
    const { note, client, sent } = setUp({}, (one) => void setTimeout(() => one.answer(401), 10));
    const onConnection = ({ error }: Connection) => error && client.authenticate(undefined);
    follow(() => watch(note).read(undefined, { onConnection }));
    await pass(10_000);
    expect(sent.length).toBeLessThan(12);
  });

  it("starts a feed without its cursor, and presence as a new member", async () => {
    const { note, client, sent } = setUp({ token: tokenOf("anna") });
    const rows = follow((options) => feed(note).read(undefined, options));
    const me = presence(note).read();
    me.set("secret");
    const others = follow(() => me);
    await pass(10);
    sent[0]?.event("rows", { reset: true, more: false, rows: [] }, "cursor");
    sent[1]?.event("members", [{ id: "1", user: "eva", state: null }]);
    await pass(10);
    client.authenticate(tokenOf("ben"));
    await pass(10);
    const [former, next] = [1, 3].map((at) => JSON.parse(sent[at]?.body ?? "") as { session: "" });
    expect([sent[2]?.headers["last-event-id"], others.seen.at(-1)]).toEqual([undefined, []]);
    expect([former, next]).toMatchObject([{ state: "secret" }, { state: null }]);
    expect(next?.session).not.toBe(former?.session);
    client.close();
    await Promise.all([rows.ended, others.ended]);
    expect(rows.seen.slice(2)).toEqual(["connecting", "closed"]);
    expect(sent.every(({ signal }) => signal.aborted)).toBe(true);
  });
});

// The streams of a gateway and those of a leader, joined by a link that the tests control.
import { fromBinary } from "@bufbuild/protobuf";
import { afterEach, beforeEach, describe, expect, it, jest } from "@jest/globals";

import { ReadStreamsRequestSchema, ReadStreamsResponseSchema } from "#api/gen/oaas-steps_pb.ts";
import { Method } from "#api/gen/oaas-stream_pb.ts";
import { InvocationResponseSchema } from "#api/gen/oprc-invoke_pb.ts";
import { STREAM_POLL_MS } from "#api/workload/oaas/calls/streams.ts";
import { encoded } from "#workloads/core/net/protobuf/index.ts";
import { refuse, toFailure } from "#workloads/odgm/base/errors.ts";
import { nodeTimers } from "#workloads/odgm/base/timers.ts";
import type { Member } from "#workloads/odgm/member/member.ts";
import { CallStreams } from "#workloads/odgm/watch/call-streams.ts";
import { ANSWER_BYTES, READER_IDLE_MS } from "#workloads/odgm/watch/stream-readers.ts";
import type { GrpcFailure } from "#workloads/platform/index.ts";

import type { CallHead, CallSink, GatewayCall } from "../calls/call.ts";
import type { Dispatcher } from "../calls/dispatcher.ts";
import { CallStream, type StreamHost } from "./call-stream.ts";
import type { WatchHost } from "./parts.ts";
import { ADDED_MAX, ALONE_MS, SharedPolls } from "./shared-polls.ts";
import { TestClient } from "./testing/client.ts";

const CLOCK = { nowMs: () => Date.now(), monotonicMs: () => Date.now() };
const MOMENT_MS = 20;

/** A call on the link, and its answer once the leader has given it. */
interface Sent {
  readonly call: GatewayCall;
  response?: Uint8Array | undefined;
}

class Link {
  readonly sent: Sent[] = [];
  /** The time that the answer of a call travels. */
  delayOf: (sent: Sent) => number = () => 1;
  isOlder = false;
  /** The objects whose slots the leader refuses. */
  readonly moving = new Set<string>();
  leader = this.newLeader();
  readonly #host: StreamHost;
  readonly #calls = new Map<string, CallSink>();
  #batch = 0;

  constructor() {
    const calls = {
      resolve: () => ({ kind: "member", partition: 0 }),
      call: ({ object }: GatewayCall, sink: CallSink) => void this.#calls.set(object, sink),
      callForItself: (call: GatewayCall, sink: CallSink) => this.#send(call, sink),
    } as unknown as Dispatcher;
    const host = { calls, clock: CLOCK, timers: nodeTimers } as unknown as WatchHost;
    this.#host = { ...host, shared: new SharedPolls(host) };
  }

  newLeader(): CallStreams {
    const shard = { partition: 0, lead: { kind: "here" } };
    const collection = {
      name: "c",
      spec: {},
      objectIds: "Folded",
      partitionOf: () => 0,
      ownerOf: () => ({ kind: "local", shard }),
      refusalAt: (_: unknown, id: string) =>
        this.moving.has(id) ? refuse("SLOT_MOVING", "the slot moves") : undefined,
    };
    const member = { collection: () => collection } as unknown as Member;
    const time = { clock: CLOCK, timers: nodeTimers };
    return new CallStreams(member, { idLengthMax: 160, entryKeys: true }, time);
  }

  open(object: string, cursor = ""): TestClient {
    const client = new TestClient({});
    const call = { cls: "c", object, fn: "ask" } as GatewayCall;
    const sides = { open: (drained: () => void) => client.openStream({}, drained), refuse() {} };
    const request = { head: {} as CallHead, call, key: "key", cursor };
    const stream = new CallStream(this.#host, sides, request, () => undefined);
    client.onGone(() => stream.leave());
    stream.start();
    return client;
  }

  emit(object: string, ...values: readonly unknown[]): void {
    const item = { kind: "chunk", step: "", scope: "", types: "" };
    const items = values.map((value) => ({ ...item, value: JSON.stringify(value) }));
    const call = { cls: "c", object, fn: "ask", key: "key" };
    // A buffer that begins with a later batch would report a gap.
    this.leader.append(call, { run: "run", batch: 0, items: [] });
    this.leader.append(call, { run: "run", batch: (this.#batch += 1), items });
  }

  finish(object: string): void {
    const response = encoded(InvocationResponseSchema, { payload: Buffer.from("0") });
    this.#calls.get(object)?.reply(response, false);
  }

  sentOf(method: Method): readonly Sent[] {
    return this.sent.filter(({ call }) => call.method === method);
  }

  #send(call: GatewayCall, sink: CallSink): () => void {
    const sent: Sent = { call };
    this.sent.push(sent);
    let cancelAnswer: (() => void) | undefined;
    const travel = (arrive: () => void): void =>
      void (cancelAnswer = nodeTimers.schedule(this.delayOf(sent), arrive));
    const respond = {
      ok: ([response = new Uint8Array(0)]: readonly Uint8Array[]) => {
        sent.response = response;
        travel(() => sink.reply(response, false));
      },
      fail: ({ status: code, code: reason, message }: GrpcFailure) =>
        travel(() => sink.fail({ code, reason, message })),
    };
    const { method, request, timeoutMs = 0 } = call;
    const data = { method, request, timeoutMs, headers: {}, forwarded: false, isFromMember: true };
    let cancel: (() => void) | undefined;
    try {
      if (this.isOlder && method === Method.READ_STREAMS) throw refuse("UNSUPPORTED", "unknown");
      cancel = this.leader.answer(data, respond);
    } catch (cause: unknown) {
      respond.fail(toFailure(cause));
    }
    return () => (cancelAnswer ?? cancel)?.();
  }
}

/** The value of each chunk, and the name of each other event. */
function eventsOf({ text }: TestClient): readonly unknown[] {
  return [...text.matchAll(/^event: (\w+)\n(?:id: .*\n)?data: (.*)$/gm)].map(([, name, data]) =>
    name === "chunk" ? (JSON.parse(data ?? "") as { value: unknown }).value : name,
  );
}

/** The reads that have a page in an answer. */
function idsOf(answer: Uint8Array): readonly number[] {
  return fromBinary(ReadStreamsResponseSchema, answer).pages.map(({ id }) => Number(id));
}

function pass(ms = MOMENT_MS): void {
  jest.advanceTimersByTime(ms);
}

function namesOf(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `o${at}`);
}

let link: Link;

beforeEach(() => {
  jest.useFakeTimers();
  link = new Link();
});
afterEach(() => void jest.useRealTimers());

describe("a shared poll", () => {
  it("brings the chunks of many streams, and names none of them again", () => {
    const clients = namesOf(100).map((name) => link.open(name));
    pass();
    for (const word of [1, 2, 3]) {
      for (const name of namesOf(100)) link.emit(name, `${name} ${word}`);
      pass();
    }
    expect(clients.map(eventsOf)).toEqual(
      namesOf(100).map((name) => [1, 2, 3].map((word) => `${name} ${word}`)),
    );
    const added = link.sent.map(({ call }) => fromBinary(ReadStreamsRequestSchema, call.request));
    expect(added.map((request) => request.added.length)).toEqual([100, 0, 0, 0]);
  });

  it("adds a bounded number of reads at a time", () => {
    const last = namesOf(2 * ADDED_MAX + 1).map((name) => link.open(name));
    link.emit(`o${2 * ADDED_MAX}`, 1);
    pass();
    const added = link.sent.map(({ call }) => fromBinary(ReadStreamsRequestSchema, call.request));
    expect(added.map((request) => request.added.length)).toEqual([ADDED_MAX, ADDED_MAX, 1, 0]);
    expect(last.slice(-1).map(eventsOf)).toEqual([[1]]);
  });

  it("delivers while streams join faster than answers travel", () => {
    link.delayOf = () => 10 * MOMENT_MS;
    const client = link.open("a");
    for (const name of namesOf(100)) {
      link.open(name);
      link.emit("a", name);
      pass();
    }
    expect(eventsOf(client).slice(0, 70)).toEqual(namesOf(70));
    expect(link.sentOf(Method.READ_STREAM)).toEqual([]);
  });

  it("resumes each client of a call after its own cursor", () => {
    const first = link.open("a");
    link.emit("a", 1, 2);
    pass();
    const cursor = /^id: (.*)$/m.exec(first.text)?.[1];
    const others = [link.open("a", cursor), link.open("a", "other.1")];
    pass();
    link.emit("a", 3);
    link.finish("a");
    pass();
    expect([first, ...others].map(eventsOf)).toEqual([
      [1, 2, 3],
      [2, 3],
      ["gap", 1, 2, 3, "result"],
    ]);
  });

  it("keeps the chunks of a quiet call for as long as it is read", () => {
    const client = link.open("a");
    link.emit("a", 1);
    pass(30 * STREAM_POLL_MS);
    link.emit("a", 2);
    pass();
    expect([eventsOf(client), link.sentOf(Method.READ_STREAM)]).toEqual([[1, 2], []]);
  });

  it("leaves nothing behind when its last stream has left", () => {
    const clients = namesOf(3).map((name) => link.open(name));
    pass();
    for (const client of clients) client.leave();
    pass(1_000);
    expect(jest.getTimerCount()).toBe(0);
  });
});

describe("a slow client", () => {
  it("holds one page, delays no other, and misses nothing", () => {
    const [slow, fast] = [link.open("a"), link.open("a")];
    slow.pause();
    for (const word of [1, 2, 3, 4, 5]) {
      link.emit("a", word);
      pass();
    }
    expect([slow, fast].map(eventsOf)).toEqual([[1], [1, 2, 3, 4, 5]]);
    const pages = link.sent.map(({ response }) => response && idsOf(response).length);
    expect(pages).toEqual([2, 2, 1, 1, 1, undefined]);
    slow.resume();
    pass();
    expect(eventsOf(slow)).toEqual([1, 2, 3, 4, 5]);
  });
});

describe("an answer", () => {
  it("is bounded, and serves every stream before the second page of one", () => {
    const words = Array.from({ length: 12 }, () => "w".repeat(60_000));
    for (const name of namesOf(8)) link.emit(name, ...words);
    const clients = namesOf(8).map((name) => link.open(name));
    pass(5 * MOMENT_MS);
    expect(clients.map((client) => eventsOf(client).length)).toEqual(clients.map(() => 12));
    const answers = link.sent.flatMap(({ response }) => response ?? []);
    expect(Math.max(...answers.map(({ length }) => length))).toBeLessThan(1.5 * ANSWER_BYTES);
    const ids = answers.flatMap(idsOf);
    expect(ids.slice(0, 9)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 1]);
  });

  it("that is malformed makes its streams poll alone", () => {
    const client = link.open("a");
    link.delayOf = ({ call, response }) => {
      if (call.method === Method.READ_STREAMS) response?.fill(0xff);
      return 1;
    };
    link.emit("a", 1);
    pass();
    expect(eventsOf(client)).toEqual([1]);
  });

  it("that overtakes another is not used", () => {
    const client = link.open("a");
    pass();
    link.delayOf = (sent) => (sent === link.sent[0] ? 10 * MOMENT_MS : 1);
    link.emit("a", 1);
    link.open("b");
    pass();
    link.emit("a", 2);
    pass(20 * MOMENT_MS);
    expect(eventsOf(client)).toEqual([1, 2]);
  });
});

describe("a stream polls alone", () => {
  it("while its slot moves, and the others go on sharing", () => {
    const clients = [link.open("a"), link.open("b")];
    pass();
    link.moving.add("a");
    link.emit("a", 1);
    link.emit("b", 1);
    pass();
    expect(clients.map(eventsOf)).toEqual([[], [1]]);
    link.moving.clear();
    pass(1_000);
    expect(clients.map(eventsOf)).toEqual([[1], [1]]);
    expect(link.sentOf(Method.READ_STREAM).map(({ call }) => call.object)).toEqual(["a"]);
  });

  it("at an older data pod, which is asked again after a while", () => {
    link.isOlder = true;
    const client = link.open("a");
    const emit = (word: number, ms: number): void => {
      pass(ms);
      link.emit("a", word);
      pass();
    };
    for (const word of [1, 2, 3]) emit(word, MOMENT_MS);
    expect(link.sentOf(Method.READ_STREAMS)).toHaveLength(1);
    link.isOlder = false;
    emit(4, ALONE_MS);
    const alone = link.sentOf(Method.READ_STREAM).length;
    emit(5, MOMENT_MS);
    expect(eventsOf(client)).toEqual([1, 2, 3, 4, 5]);
    expect(link.sentOf(Method.READ_STREAM)).toHaveLength(alone);
  });

  it("at a new leader, which reports a gap", () => {
    const client = link.open("a");
    link.emit("a", 1);
    pass();
    link.leader.close();
    link.leader = link.newLeader();
    pass();
    link.emit("a", 2);
    pass();
    expect(eventsOf(client)).toEqual([1, "gap", 2]);
  });

  it("after the leader has dropped a silent reader, and misses nothing", () => {
    const client = link.open("a");
    link.delayOf = (sent) => (sent === link.sent[0] ? READER_IDLE_MS + 1_000 : 1);
    link.emit("a", 1);
    pass();
    link.emit("a", 2);
    pass(2 * READER_IDLE_MS);
    expect(eventsOf(client)).toEqual([1, 2]);
    expect(link.sentOf(Method.READ_STREAM)).not.toEqual([]);
  });
});

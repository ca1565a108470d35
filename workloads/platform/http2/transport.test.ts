import { duplexPair, type Duplex } from "node:stream";

import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { Connection, encodeFields, type Stream } from "#workloads/core/net/http2/index.ts";

import { Http2Transport } from "./transport.ts";

const REQUEST = encodeFields([":method", "POST", ":scheme", "http", ":path", "/"]);
const OK = encodeFields([":status", "200"]);
const IGNORE = { data: () => undefined, end: () => undefined, gone: () => undefined };
/** The start of a PING frame that is not an acknowledgement, up to its flags. */
const PING = Buffer.from([0, 0, 8, 6, 0]);
const SILENCE_MS = 15_000;

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["setImmediate", "nextTick", "queueMicrotask", "performance"] });
});

afterEach(() => {
  jest.useRealTimers();
});

/** Waits until written bytes have reached the other side and its answer has come back. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn += 1) {
    await new Promise((resolve) => setImmediate(resolve));
  }
}

async function pass(periods: number): Promise<void> {
  for (let period = 0; period < periods; period += 1) {
    jest.advanceTimersByTime(SILENCE_MS);
    await settle();
  }
}

/** Counts the PING frames that were sent to this side. */
function countPings(far: Duplex): () => number {
  let pings = 0;
  far.on("data", (bytes: Buffer) => {
    if (bytes.subarray(0, PING.length).equals(PING)) pings += 1;
  });
  return () => pings;
}

it("asks a server that works for long no more often than grpc-go allows", async () => {
  const [near, far] = duplexPair();
  const pings = countPings(far);
  let answer: Stream | undefined;
  const opened = (stream: Stream) => {
    answer = stream;
    return IGNORE;
  };
  new Http2Transport(far, { role: "server", streamsMax: 1, opened });
  const ends: unknown[] = [];
  const transport = new Http2Transport(near, { role: "client", onClose: (why) => ends.push(why) });
  await settle();
  await pass(6);
  expect(pings()).toBe(0);
  transport.connection.open(REQUEST, IGNORE);
  await settle();
  await pass(20);
  expect(pings()).toBe(2);
  answer?.sendFields(OK, false);
  await settle();
  await pass(20);
  expect([pings(), ends]).toEqual([4, []]);
  transport.destroy();
});

it("waits five minutes for a peer that says nothing, and prefers others meanwhile", async () => {
  const [near] = duplexPair();
  const ends: unknown[] = [];
  const transport = new Http2Transport(near, { role: "client", onClose: (why) => ends.push(why) });
  const gone: unknown[] = [];
  transport.connection.open(REQUEST, { ...IGNORE, gone: (code) => gone.push(code) });
  await pass(2);
  expect(transport.isDoubtful).toBe(false);
  await pass(2);
  expect(transport.isDoubtful).toBe(true);
  await pass(15);
  expect(ends).toEqual([]);
  await pass(2);
  expect([ends, gone]).toEqual([["the peer is silent"], [undefined]]);
});

it("gives up a client that is there and takes nothing of its answer", async () => {
  const [near, far] = duplexPair();
  const client = new Connection({
    role: "client",
    streamsMax: 0,
    streamWindowBytes: 0,
    windowBytes: 65_535,
    listener: {
      opened: () => IGNORE,
      settled: () => undefined,
      output: () => setImmediate(() => client.take().forEach((piece) => far.write(piece))),
      ended: () => undefined,
    },
    nowMs: () => 0,
  });
  far.on("data", (bytes: Buffer) => client.receive(bytes));
  const ends: unknown[] = [];
  const opened = (stream: Stream) => {
    stream.sendFields(OK, false);
    stream.send(Buffer.alloc(100), true);
    return IGNORE;
  };
  const onClose = (why: string | undefined): unknown => ends.push(why);
  new Http2Transport(near, { role: "server", streamsMax: 1, opened, onClose });
  await settle();
  client.open(REQUEST, IGNORE);
  await settle();
  await pass(19);
  expect(ends).toEqual([]);
  await pass(2);
  expect(ends).toEqual(["the peer does not read its responses"]);
});

it("reads what has come while this process did not run before it judges a peer", async () => {
  const [near, far] = duplexPair();
  const ends: unknown[] = [];
  new Http2Transport(near, {
    role: "server",
    streamsMax: 1,
    opened: () => IGNORE,
    onClose: (why) => ends.push(why),
  });
  await pass(20);
  // The input is pending, and is delivered after the timers have run.
  setImmediate(() => far.write("PRI"));
  await pass(1);
  expect(ends).toEqual([]);
  await pass(21);
  expect(ends).toEqual(["the peer is silent"]);
});

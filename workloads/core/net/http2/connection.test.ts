import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { encodeFields, Http2Code, PREFACE } from "./index.ts";
import { Flag, FrameType, INT31_MAX, Setting } from "./protocol.ts";
import {
  bytes32,
  concat,
  data,
  frame,
  goaway,
  headers,
  request,
  reset,
  settings,
  windowUpdate,
} from "./testing/frames.ts";
import { Subject } from "./testing/subject.ts";

const OK = encodeFields([":status", "200"]);
const GET = encodeFields([":method", "GET", ":scheme", "http", ":path", "/"]);
const preface = Uint8Array.from(PREFACE, (char) => char.charCodeAt(0));
const ping = frame(FrameType.ping, Flag.none, 0, [0, 0, 0, 0, 0, 0, 0, 7]);
const heardClosing = frame(FrameType.ping, Flag.ack, 0, [0, 0, 0, 0, 0, 0, 0, 1]);

describe("the opening (3.4)", () => {
  it("of a server announces its settings at once", () => {
    const server = new Subject("server", { windowBytes: 100_000 });
    expect(server.said()).toEqual(["SETTINGS", "WINDOW_UPDATE 0 34465"]);
    expect(server.receive(preface, settings())).toEqual(["SETTINGS ack"]);
  });

  it("of a client begins with the preface", () => {
    const client = new Subject("client");
    const [first] = client.connection.take();
    expect(first?.subarray(0, preface.length)).toEqual(preface);
    expect(client.receive(settings())).toEqual(["SETTINGS ack"]);
  });

  it.each([
    { name: "HTTP/1.1", given: new TextEncoder().encode("GET / HTTP/1.1\r\n\r\n") },
    { name: "another frame than SETTINGS", given: concat([preface, ping]) },
    {
      name: "an acknowledgement only",
      given: concat([preface, frame(FrameType.settings, Flag.ack, 0)]),
    },
  ])("is refused if it is $name", ({ given }) => {
    const server = new Subject("server");
    server.said();
    expect(server.receive(given)).toEqual(["GOAWAY 0 protocolError"]);
    expect(server.heard).toEqual([expect.stringMatching(/^ended: (the client|the first)/)]);
    expect(server.receive(given)).toEqual([]);
  });
});

describe("closing a connection", () => {
  it("as a server still serves the requests in flight", () => {
    const server = Subject.greeted("server");
    server.receive(request(1, "end"));
    server.connection.close();
    expect(server.said()).toEqual([`GOAWAY ${INT31_MAX} noError`, "PING 1"]);
    expect(server.heard).not.toContain("1 closing");
    expect(server.receive(request(3, "end"), heardClosing)).toEqual(["GOAWAY 3 noError"]);
    expect(server.heard.slice(-2)).toEqual(["1 closing", "3 closing"]);
    expect(server.receive(request(5, "end"))).toEqual(["RST_STREAM 5 refusedStream"]);
    server.stream(1).sendFields(OK, true);
    server.stream(3).sendFields(OK, true);
    expect(server.said()).toEqual(["HEADERS 1 :status=200 end", "HEADERS 3 :status=200 end"]);
    expect(server.heard.at(-1)).toBe("ended: well");
    expect(server.heard).not.toContain("5 opened /");
  });

  it("as an idle server ends it once the client has acknowledged", () => {
    const server = Subject.greeted("server");
    server.connection.close();
    expect(server.heard).toEqual([]);
    server.receive(heardClosing);
    expect(server.heard).toEqual(["ended: well"]);
  });

  it("as a client ends it after the last answer", () => {
    const client = Subject.greeted("client");
    client.open(GET).send(new Uint8Array(0), true);
    client.connection.close();
    expect(client.connection.isOpen).toBe(false);
    client.receive(headers(1, [":status", "204"], "end"));
    const answer = ["1 fields :status 204", "1 end", "ended: well"];
    expect(client.heard).toEqual(["1 closing", ...answer]);
  });

  it("keeps the client's streams that the server has processed, and refuses the rest", () => {
    const client = Subject.greeted("client");
    for (let count = 0; count < 3; count += 1) client.open(GET).send(new Uint8Array(0), true);
    client.receive(goaway(INT31_MAX));
    const closing = ["1 closing", "3 closing", "5 closing"];
    expect([client.connection.isOpen, client.heard]).toEqual([false, closing]);
    client.receive(goaway(1));
    expect(client.heard.slice(3)).toEqual(["3 gone refusedStream", "5 gone refusedStream"]);
    client.receive(headers(1, [":status", "200"], "end"));
    expect(client.heard.slice(5)).toEqual(["1 fields :status 200", "1 end", "ended: well"]);
  });

  it("is visible before any stream is refused, so that retries avoid it", () => {
    const client = Subject.greeted("client");
    const wasOpen: boolean[] = [];
    client.connection.open(GET, {
      data: () => undefined,
      end: () => undefined,
      gone: () => void wasOpen.push(client.connection.isOpen),
    });
    client.receive(goaway(0));
    expect(wasOpen).toEqual([false]);
  });

  it("by losing the transport is reported to every waiting stream", () => {
    const client = Subject.greeted("client");
    client.open(GET).send(new Uint8Array(0), true);
    client.open(GET);
    client.receive(headers(3, [":status", "413"], "end"));
    client.connection.lost();
    client.connection.lost();
    expect(client.heard).toEqual(["3 fields :status 413", "3 end", "1 gone lost"]);
  });
});

describe("a peer that breaks a rule of the connection", () => {
  const cases: readonly { name: string; given: readonly Uint8Array[]; want: string }[] = [
    { name: "a frame over 64 KiB", given: [data(1, 70_000)], want: "frameSizeError" },
    { name: "a short PING", given: [frame(FrameType.ping, 0, 0, [1])], want: "frameSizeError" },
    { name: "a GOAWAY of a stream", given: [frame(FrameType.goaway, 0, 1)], want: "protocolError" },
    { name: "a PUSH_PROMISE", given: [frame(5, 0, 1, [0])], want: "protocolError" },
    {
      name: "a window that is too large",
      given: [windowUpdate(0, INT31_MAX)],
      want: "flowControlError",
    },
    {
      name: "streams' windows that are too large",
      given: [request(1), windowUpdate(1, 10), settings(Setting.initialWindowSize, INT31_MAX)],
      want: "flowControlError",
    },
    {
      name: "a list of fields with something between",
      given: [frame(FrameType.headers, 0, 1, [0x82]), ping],
      want: "protocolError",
    },
    {
      name: "a list of fields that never ends",
      given: [
        frame(FrameType.headers, 0, 1, [0x82]),
        ...Array.from({ length: 5000 }, () => frame(FrameType.continuation, 0, 1)),
      ],
      want: "enhanceYourCalm",
    },
    {
      name: "bad compression",
      given: [frame(FrameType.headers, Flag.endHeaders, 1, [0xff, 0xff, 0xff])],
      want: "compressionError",
    },
    {
      name: "padding without end",
      given: [request(1), frame(FrameType.data, Flag.padded, 1, [9, 0])],
      want: "protocolError",
    },
    { name: "data for no stream", given: [data(1, 1)], want: "protocolError" },
    { name: "the end of no stream", given: [reset(1, 8)], want: "protocolError" },
    { name: "a stream of ours", given: [request(2, "end")], want: "protocolError" },
    { name: "a stream below the last", given: [request(5), request(3)], want: "protocolError" },
  ];

  it.each(cases)("is cut off: $name", ({ given, want }) => {
    const server = Subject.greeted("server");
    expect(server.receive(...given).at(-1)).toMatch(new RegExp(`^GOAWAY \\d+ ${want}$`));
    expect(server.heard.at(-1)).toMatch(/^ended: (?!well)/);
    const opened = server.heard.filter((line) => line.includes("opened"));
    expect(server.heard.filter((line) => line.endsWith("gone lost"))).toHaveLength(opened.length);
  });

  it("is cut off if it asks and does not read", () => {
    const server = Subject.greeted("server");
    server.receive(request(1, "end"));
    server.connection.setCongested(true);
    const said = server.receive(...Array.from({ length: 10_001 }, () => ping));
    expect(said).toHaveLength(10_001);
    expect(said.at(-1)).toBe("GOAWAY 1 enhanceYourCalm");
    expect(server.heard.slice(2)).toEqual([
      "1 gone lost",
      "ended: the peer sends requests without reading the responses",
    ]);
  });

  it("hears of one end of a stream if its mistake is the last that is answered", () => {
    const server = Subject.greeted("server");
    server.receive(request(1));
    server.connection.setCongested(true);
    server.receive(...Array.from({ length: 10_000 }, () => ping));
    server.receive(windowUpdate(1, 0));
    expect(server.heard.filter((line) => line.includes("gone"))).toHaveLength(1);
  });

  it.each([
    { name: "resets", waste: (id: number) => [request(id), reset(id, Http2Code.cancel)] },
    { name: "mistakes", waste: (id: number) => [request(id), windowUpdate(id, 0)] },
  ])("may waste a thousand streams by $name, and more with time", ({ waste }) => {
    const server = Subject.greeted("server");
    let id = 1;
    const many = (count: number): void => {
      for (let left = count; left > 0; left -= 1) {
        server.receive(...waste(id));
        id += 2;
      }
    };
    many(1000);
    server.nowMs += 1000;
    many(100);
    expect(server.heard.filter((line) => line.startsWith("ended"))).toEqual([]);
    many(1);
    expect(server.heard.at(-1)).toBe("ended: too many streams were opened and reset");
  });
});

describe("garbage", () => {
  const id = fc.constantFrom(0, 1, 2, 3, 5, 7, INT31_MAX);
  const any = fc
    .record({
      type: fc.integer({ min: 0, max: 11 }),
      flags: fc.integer({ min: 0, max: 255 }),
      id,
      payload: fc.uint8Array({ maxLength: 40 }),
    })
    .map((one) => frame(one.type, one.flags, one.id, one.payload));
  const likely = fc.oneof(
    id.map((one) => request(one)),
    id.map((one) => request(one, "end")),
    id.map((one) => headers(one, [":status", "200"])),
    id.map((one) => data(one, 10)),
    id.map((one) => data(one, 10, "end")),
    id.map((one) => reset(one, 8)),
    id.map((one) => windowUpdate(one, 1)),
    id.map((one) => goaway(one)),
    fc.integer({ min: 0, max: 100_000 }).map((size) => settings(Setting.initialWindowSize, size)),
    fc.constant(ping),
    fc.integer({ min: 0, max: 7 }).map((code) => frame(7, 0, 0, [...bytes32(0), ...bytes32(code)])),
  );
  const noise = fc.array(fc.oneof(any, { arbitrary: likely, weight: 10 }), { maxLength: 30 });

  it.each(["server", "client"] as const)("never confuses a %s", async (role) => {
    await fc.assert(
      fc.property(noise, fc.uint8Array({ maxLength: 100 }), (frames, rest) => {
        const subject = Subject.greeted(role);
        subject.onOpened = (stream) => stream.sendFields(OK, stream.id === 3);
        if (role === "client") for (let left = 3; left > 0; left -= 1) subject.open(GET);
        for (const one of frames) subject.receive(one);
        subject.receive(rest);
        subject.connection.lost();
        expectOneEnd(subject, role);
      }),
      { numRuns: 2000 },
    );
  });
});

/** Checks that each stream ends only once, as {@link StreamListener} guarantees. */
function expectOneEnd({ heard, streams }: Subject, role: "server" | "client"): void {
  for (const id of streams.keys()) {
    const about = heard.filter((line) => line.startsWith(`${id} `));
    const ends = about.filter((line) => /^\d+ (end|gone .*)$/.test(line));
    const gone = ends.filter((line) => line.includes("gone"));
    if (role === "client") expect(ends).toHaveLength(1);
    // The server answers only stream 3, so all other streams are reported as gone.
    else expect(gone).toHaveLength(id === 3 ? 0 : 1);
    if (gone.length > 0) expect(about.at(-1)).toBe(gone[0]);
  }
  expect(heard.filter((line) => line.startsWith("ended")).length).toBeLessThanOrEqual(1);
}

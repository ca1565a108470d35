import { describe, expect, it } from "@jest/globals";

import { encodeFields, Http2Code } from "./index.ts";
import { Flag, FrameType, Setting } from "./protocol.ts";
import {
  concat,
  data,
  frame,
  headers,
  request,
  reset,
  settings,
  windowUpdate,
} from "./testing/frames.ts";
import { Subject } from "./testing/subject.ts";

const OK = encodeFields([":status", "200"]);
const TRAILERS = encodeFields(["grpc-status", "0"]);
const GET = encodeFields([":method", "GET", ":scheme", "http", ":path", "/"]);

describe("a request", () => {
  it("is heard in order, and answered", () => {
    const server = Subject.greeted("server");
    server.receive(request(1), data(1, 5), data(1, 0), headers(1, ["x-sum", "1"], "end"));
    expect(server.heard).toEqual(["1 opened /", "1 data 5", "1 fields x-sum 1", "1 end"]);
    const stream = server.stream(1);
    stream.sendFields(OK, false);
    stream.send(new Uint8Array(3));
    stream.sendFields(TRAILERS, true);
    stream.send(new Uint8Array(3), true);
    expect(server.said()).toEqual([
      ...["HEADERS 1 :status=200", "DATA 1 3", "HEADERS 1 grpc-status=0 end"],
    ]);
    expect(server.connection.streamCount).toBe(0);
  });

  it("may come in pieces and with padding", () => {
    const server = Subject.greeted("server");
    const block = encodeFields([":method", "GET", ":scheme", "http", ":path", "/a"]);
    const padded = [2, ...block.subarray(0, 3), 0, 0];
    const { padded: isPadded, endStream, endHeaders } = Flag;
    server.receive(
      frame(FrameType.headers, isPadded | endStream, 1, padded),
      frame(FrameType.continuation, Flag.none, 1, block.subarray(3, 5)),
      frame(FrameType.continuation, endHeaders, 1, block.subarray(5)),
    );
    server.receive(request(3), frame(FrameType.data, isPadded | endStream, 3, [2, 7, 0, 0]));
    expect(server.heard).toEqual(["1 opened /a", "1 end", "3 opened /", "3 data 1", "3 end"]);
  });

  it("may go on a little when its answer is whole", () => {
    const server = Subject.greeted("server");
    server.receive(request(1), data(1, 30_000));
    server.stream(1).sendFields(OK, true);
    expect(server.said()).toEqual(["HEADERS 1 :status=200 end"]);
    expect(server.receive(data(1, 10_000))).toEqual(["WINDOW_UPDATE 0 40000"]);
    expect(server.receive(data(1, 10_000))).toEqual(["RST_STREAM 1 noError"]);
    expect(server.receive(data(1, 5), headers(1, ["x-sum", "1"], "end"))).toEqual([]);
    expect(server.heard).toEqual(["1 opened /", "1 data 30000"]);
    expect(server.connection.streamCount).toBe(0);
  });

  it("is cut when many others go on, too", () => {
    const server = Subject.greeted("server");
    server.onOpened = (stream) => stream.sendFields(OK, true);
    const ids = Array.from({ length: 18 }, (_, at) => 2 * at + 1);
    const said = server.receive(...ids.map((id) => request(id)));
    const resets = said.filter((line) => line.startsWith("RST"));
    expect(resets).toEqual(["RST_STREAM 1 noError", "RST_STREAM 3 noError"]);
  });

  it("may end as it likes when its answer is whole", () => {
    const server = Subject.greeted("server");
    server.onOpened = (stream) => stream.sendFields(OK, true);
    server.receive(request(1), request(3), request(5), request(7));
    server.said();
    const said = server.receive(data(1, 5, "end"), headers(3, ["x-a", "1"], "end"), reset(5, 8));
    expect([said, server.connection.streamCount]).toEqual([[], 1]);
    server.connection.close();
    server.receive(frame(FrameType.ping, Flag.ack, 0, [0, 0, 0, 0, 0, 0, 0, 1]));
    expect(server.heard.slice(4)).toEqual(["ended: well"]);
  });

  it("with too many fields is answered with 431", () => {
    const server = Subject.greeted("server");
    const more = Array.from({ length: 1500 }, (_, at) => [`x-${at}`, "1234567890"]).flat();
    expect(server.receive(request(1, "end", more))).toEqual(["HEADERS 1 :status=431 end"]);
    expect(server.heard).toEqual([]);
    server.receive(request(3, "end"));
    expect(server.heard).toEqual(["3 opened /", "3 end"]);
  });

  it("over the limit is refused", () => {
    const server = Subject.greeted("server", { streamsMax: 1 });
    expect(server.receive(request(1), request(3, "end"))).toEqual(["RST_STREAM 3 refusedStream"]);
    server.receive(reset(1, Http2Code.cancel), request(5));
    expect(server.heard).toEqual(["1 opened /", "1 gone cancel", "5 opened /"]);
  });
});

describe("a malformed message", () => {
  const length = (value: string): readonly string[] => ["content-length", value];
  const cases: readonly { name: string; given: readonly Uint8Array[] }[] = [
    { name: "an upper-case name", given: [request(1, undefined, ["X-A", "1"])] },
    { name: "a field of HTTP/1.1", given: [request(1, undefined, ["connection", "close"])] },
    { name: "a line end in a value", given: [request(1, undefined, ["x-a", "1\r\nx-b: 2"])] },
    { name: "no path", given: [headers(1, [":method", "GET", ":scheme", "http"])] },
    {
      name: "a method of two words",
      given: [headers(1, [":method", "GET /b", ":scheme", "http", ":path", "/"])],
    },
    { name: "a length that is no number", given: [request(1, undefined, length("+5"))] },
    {
      name: "two lengths",
      given: [request(1, undefined, [...length("5"), ...length("6")])],
    },
    { name: "a body that is missing", given: [request(1, "end", length("5"))] },
    {
      name: "less than was promised",
      given: [request(1, undefined, length("5")), data(1, 4, "end")],
    },
    { name: "more than was promised", given: [request(1, undefined, length("5")), data(1, 6)] },
    { name: "trailers that are not the end", given: [request(1), headers(1, ["x-a", "1"])] },
    { name: "a path in trailers", given: [request(1), headers(1, [":path", "/"], "end")] },
  ];

  it.each(cases)("ends its stream alone: $name", ({ given }) => {
    const server = Subject.greeted("server");
    expect(server.receive(...given)).toEqual(["RST_STREAM 1 protocolError"]);
    expect(server.heard.filter((line) => line !== "1 opened /")).toEqual(
      server.streams.size === 0 ? [] : ["1 gone protocolError"],
    );
    server.receive(request(3, "end"));
    expect(server.heard.slice(-2)).toEqual(["3 opened /", "3 end"]);
  });

  it.each([
    { name: "data before its head", given: [data(1, 5)] },
    { name: "a 1xx that is the end", given: [headers(1, [":status", "100"], "end")] },
    { name: "no status", given: [headers(1, ["x-a", "1"])] },
    {
      name: "half a body",
      given: [headers(1, [":status", "200", "content-length", "9"]), data(1, 4, "end")],
    },
  ])("ends an answer, too: $name", ({ given }) => {
    const client = Subject.greeted("client");
    client.open(GET).send(new Uint8Array(0), true);
    client.said();
    expect(client.receive(...given)).toEqual(["RST_STREAM 1 protocolError"]);
    expect(client.heard.at(-1)).toBe("1 gone protocolError");
  });
});

describe("an answer", () => {
  it("comes after any number of 1xx, and may have a length without a body", () => {
    const client = Subject.greeted("client");
    client.open(GET).send(new Uint8Array(0), true);
    const interim = headers(1, [":status", "103", "link", "</a>"]);
    client.receive(interim, interim, headers(1, [":status", "200", "content-length", "9"], "end"));
    expect(client.heard).toEqual(["1 fields :status 200 content-length 9", "1 end"]);
  });

  it("may come before the request has ended", () => {
    const client = Subject.greeted("client");
    const stream = client.open(GET);
    client.receive(headers(1, [":status", "413"], "end"), reset(1, Http2Code.noError));
    expect(client.heard).toEqual(["1 fields :status 413", "1 end"]);
    expect(stream.isWritable).toBe(false);
  });

  it("that arrives long after its call was cancelled affects no other stream", () => {
    const client = Subject.greeted("client");
    for (let count = 0; count < 1000; count += 1) client.open(GET).reset(Http2Code.cancel);
    client.said();
    const late = [
      headers(1, [":status", "200"]),
      data(1, 5),
      headers(1, ["grpc-status", "0"], "end"),
    ];
    expect(client.receive(...late)).toEqual([]);
    expect(client.heard).toEqual([]);
  });
});

describe("outgoing data", () => {
  it("waits for both windows", () => {
    const server = Subject.greeted("server");
    server.receive(settings(Setting.initialWindowSize, 10), request(1, "end"), request(3, "end"));
    server.stream(1).sendFields(OK, false);
    server.stream(1).send(new Uint8Array(25));
    server.stream(1).sendFields(TRAILERS, true);
    expect(server.said()).toEqual(["HEADERS 1 :status=200", "DATA 1 10"]);
    expect(server.stream(1).unsentBytes).toBeGreaterThan(15);
    expect(server.receive(settings(Setting.initialWindowSize, 4))).toEqual(["SETTINGS ack"]);
    // The stream's window is now -6.
    expect(server.receive(windowUpdate(1, 6))).toEqual([]);
    expect(server.receive(windowUpdate(1, 1))).toEqual(["DATA 1 1"]);
    expect(server.receive(settings(Setting.initialWindowSize, 100))).toEqual([
      ...["SETTINGS ack", "DATA 1 14", "HEADERS 1 grpc-status=0 end"],
    ]);
    expect(server.heard.at(-1)).not.toBe("1 gone");
  });

  it("has the peer's size of frames, fields too", () => {
    const server = Subject.greeted("server");
    server.receive(request(1, "end"));
    server.stream(1).sendFields(encodeFields([":status", "200", "x-a", "~".repeat(40_000)]), false);
    server.stream(1).send(new Uint8Array(20_000), true);
    const sizes = frameSizes(concat(server.connection.take()));
    expect(sizes.slice(0, 2)).toEqual([16_384, 16_384]);
    expect(sizes.slice(3)).toEqual([16_384, 3616]);
  });

  it("shares the window of the connection between streams", () => {
    const server = Subject.greeted("server");
    server.receive(settings(Setting.initialWindowSize, 1_000_000));
    for (const id of [1, 3, 5]) {
      server.receive(request(id, "end"));
      server.stream(id).send(new Uint8Array(100_000), true);
    }
    server.said();
    const ids = Array.from({ length: 6 }, () => server.receive(windowUpdate(0, 1000)).join());
    expect([...ids].sort()).toEqual([
      ...["DATA 1 1000", "DATA 1 1000", "DATA 3 1000", "DATA 3 1000", "DATA 5 1000", "DATA 5 1000"],
    ]);
  });

  it("waits for a transport that is congested, but for fields", () => {
    const client = Subject.greeted("client");
    client.connection.setCongested(true);
    const first = client.open(GET);
    first.send(new Uint8Array(3));
    first.reset(Http2Code.cancel);
    client.open(GET).send(new Uint8Array(4), true);
    const get = ":method=GET :scheme=http :path=/";
    expect(client.said()).toEqual([`HEADERS 1 ${get}`, "RST_STREAM 1 cancel", `HEADERS 3 ${get}`]);
    client.connection.setCongested(false);
    expect(client.said()).toEqual(["DATA 3 4 end"]);
    expect(client.heard).toEqual(["3 drained"]);
  });
});

describe("the receive window", () => {
  it("is renewed when half of it was used", () => {
    const server = Subject.greeted("server");
    expect(server.receive(request(1), data(1, 30_000))).toEqual([]);
    expect(server.receive(data(1, 3000))).toEqual([
      "WINDOW_UPDATE 0 33000",
      "WINDOW_UPDATE 1 33000",
    ]);
  });

  it("is one window of a stream that is held", () => {
    const server = Subject.greeted("server");
    server.receive(request(1), request(3));
    server.stream(1).hold();
    expect(server.receive(data(1, 40_000))).toEqual(["WINDOW_UPDATE 0 40000"]);
    server.stream(1).release();
    expect(server.said()).toEqual(["WINDOW_UPDATE 1 40000"]);
    server.stream(1).hold();
    const said = server.receive(data(1, 60_000), data(1, 6000));
    expect(said).toEqual(["WINDOW_UPDATE 0 60000", "RST_STREAM 1 flowControlError"]);
    expect(server.heard.at(-1)).toBe("1 gone flowControlError");
  });

  it("counts padding, and what comes for streams that are gone", () => {
    const server = Subject.greeted("server");
    server.receive(request(1));
    server.stream(1).reset(Http2Code.cancel);
    server.said();
    const padded = frame(FrameType.data, Flag.padded, 1, [200, ...new Uint8Array(32_799)]);
    expect(server.receive(padded)).toEqual(["WINDOW_UPDATE 0 32800"]);
  });

  it("is at most the window of the connection", () => {
    const server = Subject.greeted("server", { streamWindowBytes: 200_000 });
    server.receive(request(1));
    // The window is renewed after each frame, so only a frame that is larger than the window
    // violates flow control.
    expect(server.receive(data(1, 65_535))).toContain("WINDOW_UPDATE 0 65535");
    expect(server.receive(data(1, 65_536))).toEqual(["GOAWAY 1 flowControlError"]);
  });
});

function frameSizes(bytes: Uint8Array): readonly number[] {
  const sizes: number[] = [];
  for (let at = 0; at < bytes.length; at += 9 + (sizes.at(-1) ?? 0)) {
    sizes.push(((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0));
  }
  return sizes;
}

// Connects our client and our server through a wire that splits and delays bytes at random. Every
// request must be echoed unchanged, in any mix of sizes, holds and congestion.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import type { FieldList, Stream, StreamListener } from "./index.ts";
import { Connection, encodeFields, fieldOf, HpackEncoder, Http2Code } from "./index.ts";
import { concat } from "./testing/frames.ts";

const TRAILERS = encodeFields(["grpc-status", "0"]);
const STEPS_MAX = 10_000;
/** The size of a piece, which is larger than a flow-control window. */
const PIECE_BYTES = 90_000;
const PATTERN = Uint8Array.from({ length: PIECE_BYTES + 10 }, (_, at) => (at * at) >> 3);

interface Request {
  /** The size in bytes of each piece of the body. */
  readonly pieces: readonly number[];
  readonly isCancelled: boolean;
}

interface World {
  readonly requests: readonly Request[];
  /** A repeating pattern of how many bytes are delivered at once, and in which direction. */
  readonly cuts: readonly number[];
  /**
   * The number of steps between the times when a side is congested or the server holds a stream.
   */
  readonly trouble: number;
  readonly closesAt: number;
}

const worlds: fc.Arbitrary<World> = fc.record({
  requests: fc.array(
    fc.record({
      pieces: fc.array(fc.oneof(fc.nat(100), fc.nat(PIECE_BYTES)), { maxLength: 4 }),
      isCancelled: fc.oneof({ arbitrary: fc.constant(false), weight: 5 }, fc.boolean()),
    }),
    { minLength: 1, maxLength: 12 },
  ),
  cuts: fc
    .array(fc.oneof(fc.integer({ min: 1, max: 40 }), fc.integer({ min: 1, max: 90_000 })))
    .map((cuts) => [...cuts, PIECE_BYTES]),
  trouble: fc.integer({ min: 2, max: 20 }),
  closesAt: fc.nat(200),
});

/** One direction of the wire. */
class Wire {
  #bytes: Uint8Array = new Uint8Array(0);

  /** Collects the output of `from` and delivers `count` bytes to `to`. False if there are none. */
  step(from: Connection, to: Connection, count: number): boolean {
    const more = from.take();
    if (more.length > 0) this.#bytes = concat([this.#bytes, ...more]);
    const part = this.#bytes.slice(0, count);
    this.#bytes = this.#bytes.subarray(part.length);
    if (part.length > 0) to.receive(part);
    return part.length > 0;
  }
}

/** Echoes the request's data, and ends the response with trailers. */
class Echo implements StreamListener {
  readonly stream: Stream;

  constructor(stream: Stream, fields: FieldList) {
    this.stream = stream;
    stream.sendFields(
      encodeFields([":status", "200", "x-at", fieldOf(fields, "x-at") ?? ""]),
      false,
    );
  }

  data(bytes: Uint8Array): void {
    this.stream.send(bytes.slice());
  }

  end(): void {
    this.stream.sendFields(TRAILERS, true);
  }

  gone(): void {
    // A cancelled call needs no cleanup.
  }
}

/** Records the response that a client has received. */
class Heard implements StreamListener {
  bytes = 0;
  sum = 0;
  readonly fieldsSeen: string[] = [];
  readonly ends: string[] = [];

  fields(fields: FieldList): void {
    this.fieldsSeen.push(fields.join("="));
  }

  data(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    for (const byte of bytes) this.sum = (this.sum * 31 + byte) % 1_000_003;
  }

  end(): void {
    this.ends.push("end");
  }

  gone(code: number | undefined): void {
    this.ends.push(`gone ${code}`);
  }
}

function body(request: Request): readonly Uint8Array[] {
  return request.pieces.map((size, at) => PATTERN.subarray(at, at + size));
}

/** Runs until no more bytes are exchanged. */
function run(world: World): { heard: readonly Heard[]; ended: readonly string[] } {
  const ended: string[] = [];
  const open = new Set<Stream>();
  const make = (role: "server" | "client"): Connection =>
    new Connection({
      role,
      listener: {
        opened: (stream, fields) => {
          open.add(stream);
          return new Echo(stream, fields);
        },
        settled: () => undefined,
        output: () => undefined,
        ended: (problem) => void ended.push(`${role}: ${problem ?? "well"}`),
      },
      nowMs: () => 0,
      streamsMax: 100,
      streamWindowBytes: 65_535,
      windowBytes: 100_000,
    });
  const [client, server] = [make("client"), make("server")];
  const [up, down] = [new Wire(), new Wire()];
  const encoder = new HpackEncoder({ volatile: new Set() });
  const heard = world.requests.map((request, at) => {
    const listener = new Heard();
    const fields = [":method", "POST", ":scheme", "http", ":path", "/", "x-at", String(at)];
    const stream = client.open(encoder.encode(fields), listener);
    for (const piece of body(request)) stream.send(piece);
    stream.send(new Uint8Array(0), true);
    if (request.isCancelled) stream.reset(Http2Code.cancel);
    return listener;
  });
  let quiet = 0;
  for (let step = 0; quiet < 3 * world.trouble; step += 1) {
    if (step > STEPS_MAX) throw new Error("it goes on for ever");
    const isTrouble = step % world.trouble === 0;
    server.setCongested(isTrouble);
    client.setCongested(step % (world.trouble + 1) === 0);
    for (const stream of open) {
      if (isTrouble) stream.hold();
      else stream.release();
    }
    if (step === world.closesAt) server.close();
    const cut = world.cuts[step % world.cuts.length] ?? 1;
    const moved = [up.step(client, server, cut), down.step(server, client, cut)];
    quiet = moved.includes(true) ? 0 : quiet + 1;
  }
  return { heard, ended };
}

describe("a client and a server of ours", () => {
  it("understand each other, however the bytes are cut", async () => {
    await fc.assert(
      fc.property(worlds, (world) => {
        const { heard, ended } = run(world);
        for (const [at, request] of world.requests.entries()) {
          const one = heard[at];
          if (request.isCancelled) {
            expect(one?.ends).toEqual([]);
            continue;
          }
          const want = new Heard();
          for (const piece of body(request)) want.data(piece);
          expect(one?.fieldsSeen).toEqual([`:status=200=x-at=${at}`, "grpc-status=0"]);
          expect([one?.bytes, one?.sum, one?.ends]).toEqual([want.bytes, want.sum, ["end"]]);
        }
        expect(ended.every((line) => line.endsWith(": well"))).toBe(true);
      }),
      { numRuns: 200 },
    );
  });
});

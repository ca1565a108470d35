import type { FieldList } from "../hpack/index.ts";
import type { ConnectionOptions, Stream, StreamListener } from "../index.ts";
import { Connection, fieldOf, PREFACE } from "../index.ts";

import { codeName, concat, FrameTeller, settings } from "./frames.ts";

/** A connection under test. The test plays its peer. */
export class Subject {
  readonly connection: Connection;
  /** The events of its listeners, such as `["1 opened /", "1 data 5", "1 end"]`. */
  readonly heard: string[] = [];
  /** Streams by id. */
  readonly streams = new Map<number, Stream>();
  /** Called for each stream that the peer opens. */
  onOpened: (stream: Stream) => void = () => undefined;
  nowMs = 0;
  readonly #teller = new FrameTeller();

  constructor(role: "server" | "client", options: Partial<ConnectionOptions> = {}) {
    this.connection = new Connection({
      role,
      listener: {
        opened: (stream, fields) => this.#opened(stream, fields),
        settled: () => undefined,
        output: () => undefined,
        ended: (problem) => void this.heard.push(`ended: ${problem ?? "well"}`),
      },
      nowMs: () => this.nowMs,
      streamsMax: 100,
      streamWindowBytes: 65_535,
      windowBytes: 65_535,
      ...options,
    });
  }

  /** Creates a connection whose initial handshake is complete. */
  static greeted(role: "server" | "client", options: Partial<ConnectionOptions> = {}): Subject {
    const subject = new Subject(role, options);
    const preface = Uint8Array.from(PREFACE, (char) => char.charCodeAt(0));
    subject.receive(...(role === "server" ? [preface] : []), settings());
    return subject;
  }

  /** Feeds in frames or parts of them, and returns the output since the last call. */
  receive(...parts: readonly Uint8Array[]): readonly string[] {
    this.connection.receive(concat(parts));
    return this.said();
  }

  /** Describes the connection's output since the last call. */
  said(): readonly string[] {
    const bytes = concat(this.connection.take());
    const isClient = bytes[0] === PREFACE.charCodeAt(0) && bytes[1] === PREFACE.charCodeAt(1);
    return this.#teller.tell(isClient ? bytes.subarray(PREFACE.length) : bytes);
  }

  /** The stream, which must have been opened. */
  stream(id: number): Stream {
    const stream = this.streams.get(id);
    if (stream === undefined) throw new Error(`stream ${id} was not opened`);
    return stream;
  }

  /** Opens a stream of a client. */
  open(block: Uint8Array): Stream {
    const id = this.streams.size * 2 + 1;
    const stream = this.connection.open(block, this.listenerOf(id));
    this.streams.set(stream.id, stream);
    return stream;
  }

  listenerOf(id: number): StreamListener {
    return {
      fields: (fields) => void this.heard.push(`${id} fields ${fields.join(" ")}`),
      data: (bytes) => void this.heard.push(`${id} data ${bytes.length}`),
      end: () => void this.heard.push(`${id} end`),
      gone: (code) => void this.heard.push(`${id} gone ${codeName(code)}`),
      drained: () => void this.heard.push(`${id} drained`),
      closing: () => void this.heard.push(`${id} closing`),
    };
  }

  #opened(stream: Stream, fields: FieldList): StreamListener {
    this.heard.push(`${stream.id} opened ${fieldOf(fields, ":path") ?? ""}`);
    this.streams.set(stream.id, stream);
    this.onOpened(stream);
    return this.listenerOf(stream.id);
  }
}

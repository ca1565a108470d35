// h2spec, which breaks each rule of HTTP/2 and HPACK in turn, against our server and our client.
import { spawn } from "node:child_process";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";

import { beforeAll, describe, expect, it } from "@jest/globals";

import { hostRunner } from "#hack/cluster/run-host.ts";
import { check } from "#hack/cluster/run.ts";
import { buildGoProgram } from "#test/support/go-program.ts";
import { encodeFields } from "#workloads/core/net/http2/index.ts";
import { Http2Transport } from "#workloads/platform/http2/index.ts";

import { startServer } from "./server.ts";

const HEAD = encodeFields([":status", "200", "content-type", "text/plain"]);
const BODY = new TextEncoder().encode("Hello, world");
const GET = encodeFields([":method", "GET", ":scheme", "http", ":path", "/", ":authority", "a"]);

/** The cases that a client need not pass, keyed by case number. */
const NOT_ASKED: Readonly<Record<string, string>> = {
  "client/4.2/2":
    "h2spec sends one byte more than 16 KiB, and the client has said that it takes 64",
  "client/5.1/8":
    "data for a closed stream may end the connection, since RFC 9113 (5.1) it need not",
};

/** The result that `go/main.go` prints for each case. */
interface Outcome {
  readonly id: string;
  readonly name: string;
  readonly result: "passed" | "skipped" | "failed";
  readonly problem: string;
}

describe("h2spec", () => {
  let program = "";

  beforeAll(async () => {
    const module = join(import.meta.dirname, "go");
    const say = (line: string): void => void process.stderr.write(`h2spec: ${line}\n`);
    program = await buildGoProgram({ name: "h2spec", module, main: "." }, say);
  }, 600_000);

  it("finds nothing wrong with the server", async () => {
    const server = await startServer((stream) => ({
      data: () => undefined,
      end: () => {
        stream.sendFields(HEAD, false);
        stream.send(BODY, true);
      },
      gone: () => undefined,
    }));
    const argv = [program, "server", String(server.port)];
    const run = check(hostRunner, argv, { timeoutMs: 300_000 });
    const { stdout } = await run.finally(() => server.close());
    const lines = stdout.trimEnd().split("\n");
    const outcomes = lines.map((line) => JSON.parse(line) as Outcome);
    expect(outcomes.filter(({ result }) => result !== "passed")).toEqual([]);
    expect(outcomes).toHaveLength(146);
  }, 300_000);

  it("finds nothing wrong with the client", async () => {
    const child = spawn(program, ["clients"], { stdio: ["ignore", "pipe", "inherit"] });
    const outcomes: Outcome[] = [];
    let port = 0;
    for await (const line of createInterface(child.stdout)) {
      if (port === 0) port = Number(line);
      else outcomes.push(JSON.parse(line) as Outcome);
      ask(port);
    }
    const failed = outcomes.filter(({ result }) => result !== "passed");
    expect(failed.filter(({ id }) => NOT_ASKED[id] === undefined)).toEqual([]);
    expect(failed).toHaveLength(Object.keys(NOT_ASKED).length);
    expect(outcomes).toHaveLength(57);
  }, 300_000);
});

/**
 * Opens a connection with one request for the next case. After the last case, no server listens.
 */
function ask(port: number): void {
  const socket = connect(port, "127.0.0.1");
  const transport = new Http2Transport(socket, { role: "client" });
  const listener = { data: () => undefined, end: () => undefined, gone: () => undefined };
  transport.connection.open(GET, listener).send(new Uint8Array(0), true);
}

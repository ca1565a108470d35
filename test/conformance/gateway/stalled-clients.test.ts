// Anonymous clients that never finish their requests, at a real gateway with the budget that its
// 512 MiB pod gives it. Each kind of client sends about 300 MiB or more.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { request, type IncomingMessage } from "node:http";
import { join } from "node:path";

import { afterEach, expect, it } from "@jest/globals";

import { describeOrSkip } from "#test/support/skip.ts";
import { grpcPrefix, StalledClients } from "#test/support/stalled-clients.ts";
import { waitUntil } from "#test/support/wait.ts";

import { startMember } from "./support/member.ts";
import { makeFolder, startGatewayProgram, type GatewayProgram } from "./support/process.ts";
import { serverCertificate } from "./support/server-certificate.ts";

const MIB = 1024 * 1024;
const POD_BYTES = 512 * MIB;
/**
 * The heap flags of a pod: the image's young generation, and the old generation that Node chooses
 * under the pod's memory limit.
 */
const POD_HEAP = "--max-semi-space-size=16 --max-old-space-size=256";
const ENTRY = "/api/class/p.Thing/0/objects/a/entries/k";
const GRPC = { ":path": "/oprc.DataService/Set", "content-type": "application/grpc" };
const REST = { ":method": "PUT", ":path": ENTRY };
const LARGE = Buffer.alloc(4 * MIB - 1024);
const TIMEOUT_MS = 300_000;

const stalled = new StalledClients();
const cleanups: (() => unknown)[] = [];
let gateway: GatewayProgram;
let ca: string;

afterEach(async () => {
  stalled.close();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function start(...args: readonly string[]) {
  const folder = await makeFolder();
  cleanups.push(() => folder.remove());
  const { cert, key } = await serverCertificate();
  ca = cert;
  await writeFile(join(folder.path, "tls.crt"), cert);
  await writeFile(join(folder.path, "tls.key"), key);
  const member = await startMember({ service: "DataStream" });
  cleanups.push(() => member.close());
  gateway = await startGatewayProgram(
    [
      ...["--odgm", member.address, "--max-incoming-bytes", String(Math.floor(POD_BYTES / 6))],
      ...["--tls-listen", "127.0.0.1:0", "--server-cert-dir", folder.path, ...args],
    ],
    { NODE_OPTIONS: POD_HEAP },
  );
  cleanups.push(() => gateway.kill());
  return member;
}

function peakBytes(): number {
  const status = readFileSync(`/proc/${gateway.pid}/status`, "utf8");
  return Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1]) * 1024;
}

/** An upload on a connection of its own. */
function upload() {
  const sent = request(gateway.url + ENTRY, { method: "PUT", agent: false });
  const status = once(sent, "response").then(
    ([got]) => (got as IncomingMessage).resume().statusCode,
  );
  return { sent, status };
}

function put(body: Buffer): Promise<number | undefined> {
  const { sent, status } = upload();
  sent.end(body);
  return status;
}

function times(count: number, run: () => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: count }, run));
}

function streams(count: number, isTls: boolean, headers: object, ...pieces: readonly Buffer[]) {
  const session = isTls
    ? stalled.session(Number(gateway.fields["tlsPort"]), ca)
    : stalled.session(gateway.port);
  return times(count, () => stalled.request(session, { ...headers }, ...pieces));
}

const HTTP1_HEAD = `PUT ${ENTRY} HTTP/1.1\r\nhost: a\r\ncontent-length: ${4 * MIB}\r\n\r\n`;
const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
/** The head of a HEADERS frame of 64 KiB on stream 1. */
const LONG_FRAME = Buffer.from([1, 0, 0, 1, 4, 0, 0, 0, 1]);

const KINDS: readonly (() => Promise<unknown>)[] = [
  // Unfinished gRPC messages, and whole ones without the end of the stream.
  () => streams(8, false, GRPC, grpcPrefix(4 * MIB), LARGE),
  () => streams(8, true, GRPC, grpcPrefix(LARGE.length), LARGE),
  // REST bodies.
  () => streams(8, false, REST, LARGE),
  () => times(8, () => stalled.raw(gateway.port, HTTP1_HEAD, LARGE)),
  // Large headers, and unfinished header frames.
  () =>
    times(2, () => streams(240, false, { ...GRPC, "x-large": "~".repeat(50_000) }, grpcPrefix(9))),
  () => times(300, () => stalled.raw(gateway.port, PREFACE, LONG_FRAME, LARGE.subarray(0, 65_000))),
];

describeOrSkip("a gateway", process.platform === "linux" ? undefined : "needs /proc", () => {
  it(
    "stays within its memory among stalled clients, and serves the others",
    async () => {
      await start();
      const slow = upload();
      for (let round = 0; round < 12; round += 1) {
        for (const stall of KINDS) {
          slow.sent.write(LARGE.subarray(0, 4 * 1024));
          await stall();
        }
        expect(await put(LARGE)).toBe(200);
        expect(peakBytes()).toBeLessThan(POD_BYTES);
      }
      slow.sent.end();
      expect(await slow.status).toBe(200);
    },
    TIMEOUT_MS,
  );
});

it(
  "replaces stalled connections at its limit, and never one with a running call",
  async () => {
    const member = await start("--max-connections", "8");
    const answerAtOnce = member.script;
    const arrived = new Promise<() => void>((resolve) => {
      member.script = (_call, respond) => resolve(() => respond.ok([new Uint8Array(0)]));
    });
    const running = put(Buffer.from("x"));
    const answer = await arrived;
    member.script = answerAtOnce;
    for (const start of ["", "GET / HTTP/1.1\r\n", HTTP1_HEAD, PREFACE]) {
      await times(16, () => stalled.raw(gateway.port, start));
      const isFull = (): boolean => stalled.sockets.filter(({ closed }) => !closed).length <= 7;
      await waitUntil(isFull, { what: "the limit to apply", deadlineMs: 30_000 });
      expect(await put(Buffer.from("x"))).toBe(200);
    }
    answer();
    expect(await running).toBe(200);
  },
  TIMEOUT_MS,
);

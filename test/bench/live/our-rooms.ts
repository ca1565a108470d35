// Clients of our rooms. They use the frames of the socket directly, so that both sides have the
// same light load tool.
import { randomUUID } from "node:crypto";

import { request } from "undici";
import { WebSocket } from "ws";

import type { ClientFrame, GatewayFrame } from "#api/workload/oaas/calls/socket.ts";
import { CHANNEL_NUMBER_BYTES, CREDIT_BYTES } from "#api/workload/oaas/calls/socket.ts";
import { SOCKET_PATH, SOCKET_PROTOCOL } from "#api/workload/oaas/calls/socket.ts";
import type { Server } from "#test/bench/classes/server.ts";
import { keyOf, pathOf } from "#test/conformance/gateway/support/watch-bed.ts";

import type { Listener, Subject } from "./subject.ts";

const CHANNEL = 1;
/** The step in which our client returns credit. */
const REPORT_BYTES = CREDIT_BYTES / 4;

/** Rooms whose messages are broadcasts of their presence. */
export function ourBroadcasts(server: Server): Subject {
  return {
    name: "ours",
    server,
    create: (room, users) => create(server, room, users),
    connect: (room, user, listener) => {
      const body = JSON.stringify({ session: randomUUID() });
      const asked = { path: `${pathOf(room)}/presence/enter`, user, body };
      const socket = openChannel(server, asked, listener);
      const send = (json: string): void =>
        sendFrame(socket, { type: "message", channel: CHANNEL, text: `{"broadcast":${json}}` });
      return { socket, send };
    },
  };
}

/** Rooms whose messages are posted by keyed calls, and arrive through a feed. */
export function ourFeeds(server: Server): Subject {
  return {
    name: "ours",
    server,
    create: (room, users) => create(server, room, users),
    connect: (room, user, listener) => {
      const asked = { path: `${pathOf(room)}/feeds/history`, user, body: "" };
      const url = `${server.url}${pathOf(room)}/invokes/post`;
      const send = (body: string): void =>
        void call(url, { user, body, isKeyed: true }).catch((cause) => listener.failed(cause));
      return { socket: openChannel(server, asked, listener), send };
    },
  };
}

/** Calls a method over HTTP. Throws unless it succeeds. */
export async function call(
  url: string,
  asked: { readonly user: string; readonly body: string; readonly isKeyed: boolean },
): Promise<void> {
  const headers = headersOf(asked.user);
  if (asked.isKeyed) headers["idempotency-key"] = randomUUID();
  const { statusCode, body } = await request(url, { method: "POST", headers, body: asked.body });
  const text = await body.text();
  if (statusCode >= 300) throw new Error(`${url}: ${statusCode} ${text}`);
}

async function create(server: Server, room: string, users: readonly string[]): Promise<void> {
  const asked = { user: users[0] ?? "", body: JSON.stringify(users), isKeyed: true };
  await call(`${server.url}${pathOf(room)}/invokes/create`, asked);
}

function headersOf(user: string): Record<string, string> {
  return { authorization: `Bearer ${keyOf(user)}`, "content-type": "application/json" };
}

function openChannel(
  server: Server,
  { path, user, body }: Readonly<Record<"path" | "user" | "body", string>>,
  listener: Listener,
): WebSocket {
  const options = { perMessageDeflate: false };
  const socket = new WebSocket(server.url + SOCKET_PATH, SOCKET_PROTOCOL, options);
  const headers = { ...headersOf(user), accept: "text/event-stream" };
  socket.on("open", () =>
    sendFrame(socket, { type: "open", channel: CHANNEL, path, headers, body }),
  );
  let unreportedBytes = 0;
  let last: Buffer | undefined;
  socket.on("message", (frame: Buffer, isBinary) => {
    if (!isBinary) {
      const control = JSON.parse(frame.toString()) as GatewayFrame;
      if (control.type === "head" && control.body === undefined) return;
      const reason = `${frame.toString()} after ${last?.toString().slice(-300)}`;
      return listener.failed(new Error(`${path} has ended: ${reason}`));
    }
    if (last === undefined) listener.joined();
    last = frame.subarray(CHANNEL_NUMBER_BYTES);
    listener.received(last);
    unreportedBytes += last.length;
    if (unreportedBytes < REPORT_BYTES) return;
    sendFrame(socket, { type: "credit", channel: CHANNEL, bytes: unreportedBytes });
    unreportedBytes = 0;
  });
  return socket;
}

function sendFrame(socket: WebSocket, frame: ClientFrame): void {
  socket.send(JSON.stringify(frame));
}

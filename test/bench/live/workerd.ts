// The room as a Durable Object with the hibernation API. It checks no caller.
import { WebSocket } from "ws";

import type { Server } from "#test/bench/classes/server.ts";
import { workerdWith, type Start } from "#test/bench/classes/subjects.ts";

import type { Subject } from "./subject.ts";

// The sockets and their attachments are cached, and each frame is encoded once for all of them.
// Batches begin `spacingMs` apart, as ours do. The output gate holds a frame until its rows are
// durable.
const WORKER = `import { DurableObject } from "cloudflare:workers";

const encoder = new TextEncoder();

export class Room extends DurableObject {
  members = new Map(this.ctx.getWebSockets().map((ws) => [ws, ws.deserializeAttachment()]));
  batch = [];
  sentAtMs = 0;

  fetch(request) {
    const { user, spacingMs, isStored } = JSON.parse(request.headers.get("x-member"));
    if (isStored) {
      this.ctx.storage.sql.exec("CREATE TABLE IF NOT EXISTS log (key INTEGER PRIMARY KEY, json)");
    }
    const head = JSON.stringify({ id: crypto.randomUUID().slice(0, 16), user }).slice(0, -1);
    const member = { head, spacingMs, isStored };
    const [client, ws] = Object.values(new WebSocketPair());
    this.ctx.acceptWebSocket(ws);
    ws.serializeAttachment(member);
    this.members.set(ws, member);
    return new Response(null, { status: 101, webSocket: client });
  }

  webSocketMessage(ws, text) {
    const { head, spacingMs, isStored } = this.members.get(ws);
    const json = head + ',"broadcast":' + JSON.stringify(JSON.parse(text)) + "}";
    if (isStored) this.ctx.storage.sql.exec("INSERT INTO log (json) VALUES (?)", json);
    if (this.batch.push(json) > 1) return;
    if (spacingMs === 0) this.flush();
    else setTimeout(() => this.flush(), Math.max(0, this.sentAtMs + spacingMs - Date.now()));
  }

  webSocketClose(ws) {
    this.members.delete(ws);
  }

  webSocketError(ws) {
    this.members.delete(ws);
  }

  flush() {
    const frame = encoder.encode("[" + this.batch.join() + "]");
    this.batch = [];
    this.sentAtMs = Date.now();
    for (const ws of this.members.keys()) ws.send(frame);
  }
}

export default {
  fetch(request, { objects }) {
    if (!request.headers.has("upgrade")) return new Response("ready");
    return objects.get(objects.idFromName(new URL(request.url).pathname)).fetch(request);
  },
};
`;

/** Starts workerd with the class of the rooms. */
export const startWorkerdRooms: Start = workerdWith(WORKER, "Room");

/** How a room passes on its messages. */
export interface Passing {
  /** The least time between two batches; 0 sends each message at once. */
  readonly spacingMs: number;
  readonly isStored: boolean;
}

/** The rooms of workerd that pass on their messages in this way. */
export function workerdRooms(server: Server, { spacingMs, isStored }: Passing): Subject {
  return {
    name: `workerd, ${spacingMs === 0 ? "at once" : `${spacingMs} ms batches`}`,
    server,
    connect: (room, user, listener) => {
      const headers = { "x-member": JSON.stringify({ user, spacingMs, isStored }) };
      const socket = new WebSocket(`${server.url}/${room}`, { headers, perMessageDeflate: false });
      socket.on("open", () => listener.joined());
      socket.on("message", (frame: Buffer) => listener.received(frame));
      return { socket, send: (json) => socket.send(json) };
    },
  };
}

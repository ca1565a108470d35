import { Socket } from "node:net";

import { describe, expect, it } from "@jest/globals";

import { AnonymousConnections } from "./anonymous-connections.ts";

function socketFrom(port: number): Socket {
  return Object.defineProperties(new Socket(), {
    remoteAddress: { value: "127.0.0.1" },
    remotePort: { value: port },
  });
}

describe("a fourth connection at a limit of three", () => {
  it.each([
    { closes: "the oldest", busy: [], answered: [], port: 1 },
    { closes: "an idle one before an older one in use", busy: [1, 2], answered: [], port: 3 },
    { closes: "the one that has been idle longest", busy: [], answered: [1], port: 2 },
    { closes: "one whose request has ended", busy: [1, 2], answered: [3], port: 3 },
    { closes: "the longest request if all are in use", busy: [2, 1, 3], answered: [], port: 2 },
  ])("closes $closes", ({ busy, answered, port }) => {
    const connections = new AnonymousConnections(undefined, 3);
    const sockets = [1, 2, 3].map(socketFrom);
    for (const socket of sockets) connections.add(socket);
    for (const one of busy) connections.use(socketFrom(one));
    for (const one of answered) connections.use(socketFrom(one))();
    connections.add(socketFrom(4));
    expect(sockets.filter((one) => one.destroyed).map((one) => one.remotePort)).toEqual([port]);
  });
});

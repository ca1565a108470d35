import { afterEach, beforeEach, expect, it, jest } from "@jest/globals";

import { PENDING_MS, PendingConnections } from "./pending-connections.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function connect(pending: PendingConnections, remoteAddress: string) {
  const socket = { remoteAddress, destroyed: false, destroy: () => (socket.destroyed = true) };
  pending.add(socket);
  return socket;
}

it("closes a connection at its deadline, unless that was ended or started again", () => {
  const pending = new PendingConnections();
  const [silent, opened, active] = [
    connect(pending, "a"),
    connect(pending, "a"),
    connect(pending, "a"),
  ];
  jest.advanceTimersByTime(PENDING_MS - 1);
  pending.delete(opened);
  pending.add(active);
  jest.advanceTimersByTime(1);
  expect([silent, opened, active].map(({ destroyed }) => destroyed)).toEqual([true, false, false]);
  jest.advanceTimersByTime(PENDING_MS);
  expect([opened.destroyed, active.destroyed, pending.size]).toEqual([false, true, 0]);
});

it("evicts from the address with the most connections, oldest first", () => {
  const pending = new PendingConnections();
  const client = connect(pending, "client");
  const flood = Array.from({ length: 20 }, () => connect(pending, "flood"));
  for (const socket of flood.slice(0, -1)) expect(pending.evict()).toBe(socket);
  expect(client.destroyed).toBe(false);
  expect(flood.filter(({ destroyed }) => !destroyed)).toHaveLength(1);
});

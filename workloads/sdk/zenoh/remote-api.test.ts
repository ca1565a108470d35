import { afterEach, expect, it, jest } from "@jest/globals";

import { openLink } from "./remote-api.ts";

/** The socket of a router that answers the library's first request, and then stops reading. */
class StalledSocket extends EventTarget {
  readonly readyState = 1;
  bufferedAmount = 0;
  onmessage?: (event: { readonly data: Uint8Array }) => void;

  constructor() {
    super();
    setTimeout(() => this.dispatchEvent(new Event("open")), 0);
  }

  send(bytes: Uint8Array): void {
    // The answer to a ping: its type, the number of the request, and an empty session id.
    if (this.bufferedAmount === 0) this.onmessage?.({ data: Uint8Array.of(0x80, 0, 0, 0, 0, 0) });
    this.bufferedAmount += bytes.byteLength;
  }

  close(): void {
    this.dispatchEvent(new Event("close"));
  }
}

afterEach(() => void jest.useRealTimers().restoreAllMocks());

it("a router that stops reading fails a large query, and leaves no timer behind", async () => {
  jest.useFakeTimers();
  for (const level of ["log", "warn"] as const) jest.spyOn(console, level).mockReturnValue();
  jest.spyOn(globalThis, "WebSocket").mockImplementation(() => new StalledSocket() as never);
  const opening = openLink("ws://127.0.0.1");
  await jest.advanceTimersByTimeAsync(1);
  const ended = (await opening).query("a", new Uint8Array(3 * 2 ** 20), 60_000).catch(String);
  await jest.advanceTimersByTimeAsync(30_000);
  expect(jest.getTimerCount()).toBe(0);
  expect(await ended).toContain("the connection was lost");
});

import { expect, it } from "@jest/globals";

import type { BlockRequest } from "#workloads/core/rawstor/ost/index.ts";
import { startVolume } from "#workloads/core/rawstor/volume/index.ts";

import { completeWith, NO_DATA } from "../block-request.ts";
import { payloads } from "../payloads.ts";
import type { CopyLink } from "./copy-link.ts";
import { VolumeIo } from "./volume-io.ts";

const lengthBytes = 1 << 20;
const memberOf = (target: string) => ({ target, state: "Current", isLocal: false }) as const;

/** Starts a write to the replicas `a`, which answers at once, and `b`, which the test controls. */
function startWrite(data: Uint8Array, answerOfB: Promise<void>) {
  const linkOf = (target: string, answer: Promise<void>) =>
    [
      target,
      {
        target,
        submit: (request: BlockRequest) => completeWith(request, answer),
      } as unknown as CopyLink,
    ] as const;
  const io = new VolumeIo({
    state: startVolume({ members: [memberOf("a"), memberOf("b")], minCopies: 1 }, 0),
    links: new Map([linkOf("a", Promise.resolve()), linkOf("b", answerOfB)]),
    time: { nowMs: () => 0, schedule: () => () => undefined },
    timeoutMs: Infinity,
    onChange: () => undefined,
    onLeaveOut: () => undefined,
    onDamaged: () => undefined,
  });
  return { io, written: io.request({ kind: "write", offset: 0, lengthBytes }, { data }) };
}

function isLentAgain(data: Uint8Array): boolean {
  payloads.give(data);
  return payloads.take(lengthBytes).buffer === data.buffer;
}

it("lets the pool reuse the payload of a write that every replica has answered", async () => {
  const data = payloads.take(lengthBytes);
  await startWrite(data, Promise.resolve()).written;
  expect(isLentAgain(data)).toBe(true);
});

it("keeps the payload out of the pool while a replica that was left out may still be sent it", async () => {
  const data = payloads.take(lengthBytes);
  const { io, written } = startWrite(data, new Promise(() => undefined));
  io.handle({ kind: "members", members: [memberOf("a")], minCopies: 1 });
  await written;
  expect(isLentAgain(data)).toBe(false);
});

it("performs the effects of one input before those that a callback causes", () => {
  const events: string[] = [];
  const sent: BlockRequest[] = [];
  const link = { target: "a", submit: (request: BlockRequest) => void sent.push(request) };
  const io = new VolumeIo({
    state: startVolume({ members: [memberOf("a")], minCopies: 1 }, 0),
    links: new Map([["a", link as unknown as CopyLink]]),
    time: { nowMs: () => 0, schedule: () => () => undefined },
    timeoutMs: Infinity,
    onChange: () => undefined,
    onLeaveOut: ({ target }) => void events.push(`leave out ${target}`),
    onDamaged: () => undefined,
  });
  const write = {
    kind: "write",
    offset: 0,
    lengthBytes: 1,
    data: Uint8Array.of(1),
    isSync: false,
  } as const;
  io.submit(write, Infinity, { complete: () => io.handle({ kind: "abort" }) });
  io.submit(write, Infinity, {
    complete: (error) =>
      void events.push(`${String(error?.message)} after ${String(sent.length)} sends`),
  });
  sent[0]?.complete(undefined, NO_DATA);
  expect(events).toEqual(["the volume is closed after 2 sends"]);
});

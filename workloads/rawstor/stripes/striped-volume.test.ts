import { expect, it } from "@jest/globals";

import type { DeviceHealth } from "../block-device.ts";
import { RawstorError } from "../errors.ts";
import { StripedVolume, type Stripe } from "./striped-volume.ts";

/** A stripe whose calls wait until the test or an abort ends them. */
class HeldStripe implements Stripe {
  sizeBytes = 8;
  isFenced = false;
  health: DeviceHealth = { kind: "serving" };
  readonly attachmentNumber = 2;
  readonly calls: string[] = [];
  readonly #waiting: PromiseWithResolvers<Uint8Array>[] = [];

  read = (offset: number, length: number) => this.#hold(`read ${offset}+${length}`);
  write = async (offset: number, data: Uint8Array, options?: { readonly sync?: boolean }) =>
    void (await this.#hold(`write ${offset} ${data.join("")} ${options?.sync}`));
  flush = async () => void (await this.#hold("flush"));
  discard = async (offset: number, length: number) =>
    void (await this.#hold(`discard ${offset}+${length}`));
  resized = () => Promise.resolve(this.sizeBytes);
  abort = () => this.end(new RawstorError("RAWSTOR_CLOSED", "aborted"));
  close = () => Promise.resolve();

  end(error?: Error): void {
    for (const { resolve, reject } of this.#waiting.splice(0)) {
      if (error === undefined) resolve(new Uint8Array(0));
      else reject(error);
    }
  }

  #hold(call: string): Promise<Uint8Array> {
    const held = Promise.withResolvers<Uint8Array>();
    this.calls.push(call);
    this.#waiting.push(held);
    return held.promise;
  }
}

function start() {
  const stripes = [new HeldStripe(), new HeldStripe()] as const;
  const timers: (() => void)[] = [];
  const schedule = (_delayMs: number, run: () => void) => {
    timers.push(run);
    return () => undefined;
  };
  const time = { nowMs: () => 0, schedule };
  const volume = new StripedVolume({ count: 2, chunkBytes: 4 }, stripes, time);
  return { volume, stripes, tick: () => timers.splice(0).forEach((run) => run()) };
}

it("all pieces of a request start at once, and a discard is one request per stripe", () => {
  const { volume, stripes } = start();
  void volume.write(3, Uint8Array.of(1, 2, 3, 4, 5, 6), { sync: true });
  void volume.read(2, 4);
  void volume.discard(1, 13);
  void volume.flush();
  expect(stripes.map(({ calls }) => calls)).toEqual([
    ["write 3 1 true", "write 4 6 true", "read 2+2", "discard 1+7", "flush"],
    ["write 0 2345 true", "read 0+2", "discard 0+6", "flush"],
  ]);
});

it("a failed flush waits for every stripe, and reports lost writes first", async () => {
  const { volume, stripes } = start();
  const flushed = volume.flush();
  stripes[0].end(new RawstorError("RAWSTOR_TIMEOUT", "late"));
  await new Promise((resolve) => setImmediate(resolve));
  stripes[1].end(new RawstorError("RAWSTOR_IN_DOUBT", "lost"));
  await expect(flushed).rejects.toMatchObject({ code: "RAWSTOR_IN_DOUBT" });
});

it("the fence of one stripe ends the waiting and later calls of the others", async () => {
  const { volume, stripes, tick } = start();
  const waiting = volume.read(0, 4);
  tick();
  stripes[1].isFenced = true;
  tick();
  await expect(waiting).rejects.toMatchObject({ code: "RAWSTOR_FENCED" });
  await expect(volume.write(0, Uint8Array.of(1))).rejects.toMatchObject({ code: "RAWSTOR_FENCED" });
  expect(stripes[0].calls).toEqual(["read 0+4"]);
});

it("the volume grows only as far as all stripes have", async () => {
  const { volume, stripes } = start();
  stripes[0].sizeBytes = 16;
  await expect(volume.read(16, 1)).rejects.toMatchObject({ code: "RAWSTOR_NO_SPACE" });
  expect(await volume.resized()).toBe(20);
  stripes[1].sizeBytes = 16;
  expect(await volume.resized()).toBe(32);
});

it("health is that of the worst stripe", () => {
  const { volume, stripes } = start();
  stripes[0].health = { kind: "waiting", forMs: 9_000, reason: "away" };
  expect(volume.health).toEqual({ kind: "waiting", forMs: 9_000, reason: "stripe 0: away" });
  stripes[1].health = { kind: "failed", code: "RAWSTOR_IN_DOUBT", reason: "lost" };
  expect(volume.health).toMatchObject({ code: "RAWSTOR_IN_DOUBT", reason: "stripe 1: lost" });
});

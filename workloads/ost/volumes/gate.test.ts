import { describe, expect, it } from "@jest/globals";

import { VolumeGate, type Installed } from "./gate.ts";

function gated(stored: Installed[] = []) {
  const fail = { next: false };
  const gate = new VolumeGate((installed) => {
    if (fail.next) return Promise.reject(new Error("no room"));
    stored.push(installed);
    return Promise.resolve();
  });
  return { gate, stored, fail };
}

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));

describe("VolumeGate", () => {
  it("refuses older work at once, and makes an epoch durable only after it has ended", async () => {
    const { gate, stored } = gated();
    await gate.install(1, {});
    let finish: () => void = () => undefined;
    const running = gate.run(1, () => new Promise<void>((resolve) => (finish = resolve)));
    const installing = gate.install(2, { by: "b" });
    await turn();
    expect(() => gate.run(1, () => 0)).toThrow("epoch 2");
    expect(() => gate.run(2, () => 0)).toThrow("epoch 2");
    expect(stored.map(({ epoch }) => epoch)).toEqual([1]);
    finish();
    await running;
    await installing;
    expect(stored.map(({ epoch }) => epoch)).toEqual([1, 2]);
    expect(gate.run(2, () => "works")).toBe("works");
  });

  it("counts work that throws as ended", async () => {
    const { gate } = gated();
    await gate.install(1, {});
    const thrown = () => {
      throw new Error("bad block");
    };
    expect(() => gate.run(1, thrown)).toThrow("bad block");
    await expect(gate.run(1, () => Promise.reject(new Error("late")))).rejects.toThrow("late");
    await gate.install(2, {});
  });

  it("leaves the old epoch in force if the new one cannot be stored", async () => {
    const { gate, fail } = gated();
    await gate.install(1, {});
    fail.next = true;
    await expect(gate.install(2, {})).rejects.toThrow("no room");
    expect(gate.run(1, () => "works")).toBe("works");
    fail.next = false;
    await gate.install(2, {});
    expect(() => gate.run(1, () => 0)).toThrow("epoch 2");
  });

  it("takes the same epoch again with the same map alone", async () => {
    const { gate, stored } = gated();
    await Promise.all([gate.install(3, { a: 1 }), gate.install(3, { a: 1 })]);
    await expect(gate.install(3, { a: 2 })).rejects.toThrow("another map");
    await expect(gate.install(2, {})).rejects.toThrow("epoch 3");
    expect(stored).toHaveLength(1);
  });
});

import { expect, it } from "@jest/globals";

import type { MapCopy } from "#api/rawstor/v1alpha1/index.ts";

import { RawstorError } from "../errors.ts";
import { CopyOrder } from "./copy-order.ts";

const copyAt = (address: string): MapCopy => ({ target: address, address, state: "Current" });
const COPIES = ["a", "b", "c"].map(copyAt);
const free = (): number => 0;

/** Starts requests that never end, and returns their addresses in alphabetical order. */
function send(order: CopyOrder, count: number, copies = COPIES, cheap?: string): string {
  const addresses = Array.from({ length: count }, () => {
    const address = order.of(copies, (one) => (one.address === cheap ? 0 : 4))[0]?.address ?? "";
    void order.track(address, new Promise(() => undefined));
    return address;
  });
  return addresses.sort().join("");
}

it("spreads concurrent requests evenly", () => {
  expect(send(new CopyOrder(), 9)).toBe("aaabbbccc");
});

it("lets idle readers choose different copies", () => {
  expect(new Set(Array.from({ length: 200 }, () => send(new CopyOrder(), 1))).size).toBe(3);
});

it("prefers a cheaper copy until it is busy", () => {
  const order = new CopyOrder();
  expect([send(order, 4, COPIES, "b"), send(order, 3, COPIES, "b")]).toEqual(["bbbb", "abc"]);
});

it("asks stale and silent copies last under any load, until they answer", async () => {
  const order = new CopyOrder();
  const copies: MapCopy[] = [copyAt("a"), { ...copyAt("b"), state: "Out" }, copyAt("c")];
  const late = Promise.reject(new RawstorError("RAWSTOR_TIMEOUT", "late"));
  await expect(order.track("a", late)).rejects.toThrow("late");
  expect(send(order, 20, copies)).toBe("c".repeat(20));
  expect(order.of(copies, free).map(({ address }) => address)).toEqual(["c", "b", "a"]);
  await order.track("a", Promise.resolve());
  expect(send(order, 20, copies)).toBe("a".repeat(20));
});

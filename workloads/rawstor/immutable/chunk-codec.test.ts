// Stored chunks and check values of both encrypted encodings.
import { expect, it } from "@jest/globals";

import { ChunkCodec } from "./chunk-codec.ts";

it.each([
  {
    encoding: 2,
    check: "a75dcd9e4fe16418efd11ee30010e77853431d42c25d3f83245f21180987d540",
    base64: "Sw+f2iqTWUaQTb89EXmZPzkVL2G+NAFPZC6ZI6U9QnRckYVaEg==",
  },
  {
    encoding: 6,
    check:
      "2638ea0e8075984716a2089f766bc015:c8d3af807fefff9210a60c75943563e57b4b828f4919e7de1370703b9d350cc2",
    base64: "JjjqDoB1mEcWogifdmvAFdhvWwL9CfwiEuCextNrSA8GsVumcssTPTQIjhDGexmQwxIgYyQ=",
  },
])(
  "a store with encoding $encoding is read, and keeps that encoding",
  async (given) => {
    const { encoding, check, base64 } = given;
    const codec = await ChunkCodec.open({ passphrase: Buffer.from("secret") });
    const textOf = async (stored: Uint8Array): Promise<string> => {
      const place = { offset: 0, storedBytes: stored.byteLength, bytes: 5, hash: 0n, encoding };
      return Buffer.from(await codec.decode(stored, place)).toString();
    };
    expect(await textOf(Buffer.from(base64, "base64"))).toBe("hello");
    expect(await codec.adoptKey(check)).toBe(true);
    const added = await codec.encode(Buffer.from("world"));
    expect([added.encoding, await textOf(added.stored)]).toEqual([encoding, "world"]);
  },
  60_000,
);

it("a stored wrapped key opens chunks of its random key and of the first passphrase", async () => {
  const codec = await ChunkCodec.open({ passphrase: Buffer.from("secret") });
  const check =
    "w1:1:v1.R45inFaqwBIB-8AtwYJKGg.prEBRlt0ywGwHKY3.52hlQLDCFy8SDgl2hQAV3JkP_GQQXzlbC4kLrUuBQ2" +
    "DzD2cPwMVl0ZLr5T-1l-J5w5UbRhRqTvbY4KvQpwUZxjkjDchiV18xsSa4xypYaOY.ejOC5y90tRre01cRzd54aA:h" +
    "mSUlIeH3_fRi0DJA7V6V95uxs-irgZjfPrhGNIV3hPvl-54OVArZsrr77wQjcfJyGg8bTLkZQlPPn9akLsjp9yva3b" +
    "UyzNgCiC2L8OV9fEJcJJUNqBo4wch7CTJdMWH:4MoLiF9k7JAT_XjXsjDIfXv7rrnHyrWhD4U9lY1jxM8";
  expect(await codec.adoptKey(check)).toBe(true);
  const chunks = [
    [6, "nTaK2dJrwWoe7i8CmkPXZL5dgPApW0DJaxHmwfdPG86Q6mRwjVZ60xC7lKxdYTgqTLlMkMk="],
    [10, "8zsw9Btxcwu7Y9lGJcww2FpK3TvAqqoCeuu5JrKysYzyO+RusA=="],
  ] as const;
  for (const [encoding, base64] of chunks) {
    const chunk = await codec.decode(Buffer.from(base64, "base64"), { bytes: 5, encoding });
    expect(Buffer.from(chunk).toString()).toBe("hello");
  }
}, 60_000);

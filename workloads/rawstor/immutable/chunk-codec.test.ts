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

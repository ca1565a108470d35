// Six clients use two keys through two gateways, over HTTP. The index is three real members, and
// its leader is killed under the load. The history must be that of one register for each key.
import { createHash } from "node:crypto";

import type { S3Client } from "@aws-sdk/client-s3";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3ServiceException,
} from "@aws-sdk/client-s3";
import { afterAll, beforeAll, expect, test } from "@jest/globals";

import type { Rng } from "#api/base/index.ts";
import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { checkLinearizable, type Model, type Operation } from "#test/support/linearizability.ts";
import { waitUntil } from "#test/support/wait.ts";
import { MemoryDisks } from "#workloads/s3/testing/memory-segments.ts";

import { BUCKET, startTestGateway, type TestGateway } from "./gateway-bed.ts";
import { IndexBed } from "./index-bed.ts";

interface Input {
  readonly kind: "get" | "list" | "put" | "delete";
  readonly text: string;
  readonly IfMatch?: string;
  readonly IfNoneMatch?: "*";
}

const CLIENTS = 6;
/** The number of answers to wait for before the kill, and again after it. */
const ANSWERS = 300;
const NONE = "NoSuchKey";
const REFUSED = "PreconditionFailed";

const etagOf = (text: string): string => `"${createHash("md5").update(text).digest("hex")}"`;

/** The model of a register whose state is the object's ETag. */
const REGISTER: Model<string, Input, string> = {
  initial: NONE,
  keyOf: (state) => state,
  isEqual: (one, two) => one === two,
  step: (state, { kind, text, IfMatch, IfNoneMatch }) => {
    if (kind === "get" || kind === "list") return { state, output: state };
    if (kind === "delete") return { state: NONE, output: "ok" };
    if (state === NONE && IfMatch !== undefined) return { state, output: NONE };
    const holds = state === NONE || (IfNoneMatch === undefined && (IfMatch ?? state) === state);
    return holds ? { state: etagOf(text), output: "ok" } : { state, output: REFUSED };
  },
};

let bed: IndexBed;
const gateways: TestGateway[] = [];

beforeAll(async () => {
  bed = await IndexBed.start({});
  const disks = new MemoryDisks();
  while (gateways.length < 2) gateways.push(await startTestGateway(await bed.open(), disks));
});

afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.close()));
  await bed.close();
});

async function send(s3: S3Client, Key: string, input: Input): Promise<string> {
  const { kind, text, ...conditions } = input;
  const object = { Bucket: BUCKET, Key };
  switch (kind) {
    case "put":
      await s3.send(new PutObjectCommand({ ...object, ...conditions, Body: text }));
      return "ok";
    case "delete":
      await s3.send(new DeleteObjectCommand(object));
      return "ok";
    case "list": {
      const page = await s3.send(new ListObjectsV2Command({ Bucket: BUCKET, Prefix: Key }));
      return page.Contents?.[0]?.ETag ?? NONE;
    }
    case "get": {
      const { Body } = await s3.send(new GetObjectCommand(object));
      return etagOf((await Body?.transformToString()) ?? "");
    }
  }
}

/** Undefined after a 503, which leaves the outcome open. */
async function outputOf(s3: S3Client, key: string, input: Input): Promise<string | undefined> {
  try {
    return await send(s3, key, input);
  } catch (cause: unknown) {
    if (!(cause instanceof S3ServiceException)) throw cause;
    if (cause.name === NONE || cause.name === REFUSED) return cause.name;
    if (cause.$metadata.httpStatusCode === 503) return undefined;
    throw cause;
  }
}

function pick<T>(rng: Rng, choices: readonly T[]): T {
  const choice = choices[Math.floor(rng.next() * choices.length)];
  if (choice === undefined) throw new Error("there is nothing to choose from");
  return choice;
}

function inputOf(rng: Rng, text: string, IfMatch: string): Input {
  return pick<Input>(rng, [
    { kind: "get", text },
    { kind: "get", text },
    { kind: "list", text },
    { kind: "put", text },
    { kind: "put", text, IfNoneMatch: "*" },
    { kind: "put", text, IfMatch },
    { kind: "put", text, IfMatch },
    { kind: "delete", text },
  ]);
}

test("two gateways are linearizable while the index loses its leader", async () => {
  const history: Operation<Input, string>[] = [];
  const seen = new Map<string, string>();
  const stop = new AbortController();
  let [time, answers] = [0, 0];
  const clients = Array.from({ length: CLIENTS }, async (_, number) => {
    const rng = seededRng(number + 1);
    for (let n = 0; !stop.signal.aborted; n += 1) {
      const key = pick(rng, ["a", "b"]);
      const input = inputOf(rng, `${number}.${n}`, seen.get(key) ?? etagOf(""));
      const operation = { client: `${number}`, key, input, callAt: (time += 1) };
      const output = await outputOf(pick(rng, gateways).s3, key, input);
      if (output === undefined) {
        if (input.kind === "put" || input.kind === "delete") history.push(operation);
        continue;
      }
      history.push({ ...operation, told: { output, at: (time += 1) } });
      answers += 1;
      if (input.kind === "put" && output === "ok") seen.set(key, etagOf(input.text));
    }
  }).map((client) => client.finally(() => stop.abort()));
  const progress = (): Promise<unknown> => {
    const wanted = answers + ANSWERS;
    const isDone = (): boolean => answers >= wanted || stop.signal.aborted;
    return waitUntil(isDone, { what: "the clients go on", deadlineMs: 90_000 });
  };
  const faults = async (): Promise<void> => {
    await progress();
    await bed.grid.kill(await bed.leader());
    await progress();
  };
  await Promise.all([...clients, faults().finally(() => stop.abort())]);

  expect(checkLinearizable(history, REGISTER)).toEqual({ kind: "linearizable" });
  const swaps = history.filter(({ input }) => input.IfMatch !== undefined);
  expect(swaps.map(({ told }) => told?.output)).toEqual(expect.arrayContaining(["ok", REFUSED]));
}, 200_000);

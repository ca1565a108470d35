import { describe, expect, it } from "@jest/globals";

import { RequestBody, type BodyResult } from "./request-body.ts";

/** Requests the body, then sends it, and returns the results with a body as text. */
function read(pieces: readonly string[], bytesMax: number, declared?: number): readonly string[] {
  const told: string[] = [];
  const body = new RequestBody(declared);
  body.read(bytesMax, (result) => told.push(textOf(result)));
  for (const piece of pieces) body.take(Buffer.from(piece));
  body.end();
  return told;
}

const textOf = (result: BodyResult): string =>
  result.kind === "body" ? `body ${result.bytes.toString()}` : result.kind;

describe("RequestBody", () => {
  it("is delivered whole, and once", () => {
    expect(read(["ab", "", "c"], 3)).toEqual(["body abc"]);
    expect(read([], 0)).toEqual(["body "]);
  });

  it("is too large as soon as that is known", () => {
    expect(read(["ab", "cd", "e"], 3)).toEqual(["too-large"]);
    expect(read([], 3, 4)).toEqual(["too-large"]);
  });

  it("is delivered to a reader that asks after its end, without the earlier pieces", () => {
    const body = new RequestBody(undefined);
    body.take(Buffer.from("early"));
    body.end();
    const told: string[] = [];
    body.read(10, (result) => told.push(textOf(result)));
    expect(told).toEqual(["body "]);
  });

  it("is reported as gone when the rest does not come, if a reader waits", () => {
    const told: string[] = [];
    const body = new RequestBody(undefined);
    body.read(10, (result) => told.push(textOf(result)));
    body.gone();
    body.gone();
    expect(told).toEqual(["gone"]);
    const dropped = new RequestBody(undefined);
    dropped.read(10, (result) => told.push(textOf(result)));
    dropped.drop();
    dropped.end();
    expect(told).toEqual(["gone"]);
  });
});

// A map that loses its RawstorVolume records who may adopt it, and as what.
import { expect, it } from "@jest/globals";

import { ANNOTATIONS, LABELS } from "#api/meta/index.ts";
import type { VolumeCall } from "#controllers/rawstor-volume/plan/plan.ts";
import type { Client } from "#controllers/runtime/index.ts";

import { OperatorVolumePort } from "./map-port.ts";

async function metadataAfterDisowning(namespace: string, features: string[]): Promise<unknown> {
  const volume = { namespace, name: "my-store-0a1b", uid: "id" };
  let map = { metadata: { name: "id" }, spec: { epoch: 1, copies: [], features, volume } };
  const client = {
    get: () => Promise.resolve(map),
    replace: (_kind: unknown, next: typeof map) => Promise.resolve((map = next)),
  };
  await new OperatorVolumePort(client as unknown as Client).change(
    { kind: "change-map", id: "id", change: { kind: "disown", uid: "id" } },
    new AbortController().signal,
  );
  return map.metadata;
}

it("the map of a segment records its store and its name", async () => {
  expect(await metadataAfterDisowning("rawstor-s3", ["immutable"])).toEqual({
    name: "id",
    labels: { [LABELS.s3Store]: "my-store" },
    annotations: {
      [ANNOTATIONS.adoptableBy]: "rawstor-s3",
      [ANNOTATIONS.formerName]: "my-store-0a1b",
      [ANNOTATIONS.s3Segment]: "my-store-0a1b",
    },
  });
});

it.each([
  ["shop", ["immutable"]],
  ["rawstor-s3", []],
])("a volume in %s with the features %p is no segment", async (namespace, features) => {
  expect(await metadataAfterDisowning(namespace, features)).toEqual({
    name: "id",
    annotations: {
      [ANNOTATIONS.adoptableBy]: namespace,
      [ANNOTATIONS.formerName]: "my-store-0a1b",
    },
  });
});

it.each<VolumeCall>([
  { kind: "change-map", id: "id", change: { kind: "retire", target: "a" } },
  { kind: "delete-map", id: "id" },
])("a paused map refuses $kind", async (call) => {
  const metadata = { name: "id", annotations: { [ANNOTATIONS.paused]: "true" } };
  const map = { metadata, spec: { epoch: 1, copies: [{ target: "a", state: "Current" }] } };
  const done = () => Promise.resolve();
  const client = { get: () => Promise.resolve(map), replace: done, delete: done };
  const port = new OperatorVolumePort(client as unknown as Client);
  await expect(port.change(call, new AbortController().signal)).rejects.toThrow("is paused");
});

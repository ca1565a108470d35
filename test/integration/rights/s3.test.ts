// The rawstor operator's account under the rights and the admission policy of config/optional/s3.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { errorMessage } from "#api/base/index.ts";
import type { ObjectKey } from "#controllers/runtime/index.ts";
import { KINDS } from "#controllers/runtime/index.ts";
import { OperatorKubePort } from "#controllers/s3/kube-port.ts";

import { userOf } from "../runtime/support.ts";
import { eventually, repositoryRoot, World } from "./world.ts";

jest.setTimeout(180_000);

const apiVersion = "rawstor.io/v1alpha1";
const BUCKETS = [{ name: "photos", access: "Read" }];

let world: World;
let operator: ReturnType<typeof userOf>;

beforeAll(async () => {
  world = await World.open("production", "rights-s3");
  const folder = join(repositoryRoot, "config", "optional", "s3");
  await world.cluster.kubectl(["apply", "--server-side", "-k", folder]);
  operator = userOf(await world.kubeconfigOf("rawstor"));
});

afterAll(async () => {
  await operator?.close();
  await world?.close();
});

function secret(name: string, ownerReferences?: readonly object[]): object {
  const metadata = { name, namespace: "default", ownerReferences };
  return { apiVersion: "v1", kind: "Secret", metadata, data: { entry: "aGlkZGVu" } };
}

function key(name: string): object {
  const metadata = { name, namespace: "default" };
  return { apiVersion, kind: "S3Key", metadata, spec: { store: "main", buckets: BUCKETS } };
}

it("only the Secrets of S3Keys are within the operator's reach", async () => {
  await world.apply(key("own"), secret("foreign"));
  const uid = (await world.get("s3key", "own"))?.metadata["uid"];
  await world.apply(secret("own", [{ apiVersion, kind: "S3Key", name: "own", uid }]));
  const { client } = operator;
  const [port, { signal }] = [new OperatorKubePort(client), new AbortController()];
  const named = (name: string): ObjectKey => ({ namespace: "default", name });
  const options = { fieldManager: "test" };
  // The API server takes a moment to enforce a new policy.
  await eventually("a patch that changes nothing is refused", () =>
    client.jsonPatch(KINDS.Secret, named("foreign"), [], options).then(
      () => false,
      (cause: unknown) => errorMessage(cause).includes("only the Secrets of S3Keys"),
    ),
  );
  await expect(client.get(KINDS.Secret, named("foreign"))).rejects.toMatchObject({ status: 403 });
  await expect(client.list(KINDS.Secret)).rejects.toMatchObject({ status: 403 });
  expect(await port.keySecret(named("foreign"), signal)).toEqual({ kind: "foreign" });
  expect(await port.keySecret(named("none"), signal)).toEqual({ kind: "absent" });
  expect(await port.keySecret(named("own"), signal)).toMatchObject({
    ownerUid: uid,
    entries: { entry: "hidden" },
  });
});

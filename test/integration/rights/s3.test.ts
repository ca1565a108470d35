// The rawstor operator's account under the rights and the admission policy of config/optional/s3.
import { join } from "node:path";

import { afterAll, beforeAll, expect, it, jest } from "@jest/globals";

import { errorMessage } from "#api/base/index.ts";
import { KINDS, type ObjectKey } from "#controllers/runtime/index.ts";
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

const TOKEN = "kubernetes.io/service-account-token";
const TLS = "kubernetes.io/tls";
const WRONG_TYPE = "may write only Opaque Secrets";

/** A valid Secret of any of these types, which claims to belong to an S3Key. */
async function typed(namespace: string, name: string, type: string | undefined) {
  const uid = String((await world.get("s3key", "own"))?.metadata["uid"]);
  const ownerReferences = [{ apiVersion, kind: "S3Key", name: "own", uid }];
  const annotations = { "kubernetes.io/service-account.name": "default" };
  const metadata = { name, namespace, annotations, ownerReferences };
  const data = { "tls.crt": "", "tls.key": "" };
  return { apiVersion: "v1", kind: "Secret", metadata, data, type };
}

it.each([
  ["default", undefined, "created"],
  ["rawstor-system", "Opaque", "created"],
  ["rawstor-system", TLS, "created"],
  ["rawstor-s3", TLS, "created"],
  ["default", TLS, WRONG_TYPE],
  ["default", TOKEN, WRONG_TYPE],
  ["rawstor-s3", TOKEN, WRONG_TYPE],
  ["default", "bootstrap.kubernetes.io/token", WRONG_TYPE],
])("in %s, a new Secret of type %s: %s", async (namespace, type, want) => {
  const object = await typed(
    namespace,
    `new-${(type ?? "").replace(/\W/g, "")}-0`.toLowerCase(),
    type,
  );
  const created = operator.client.create(KINDS.Secret, object, { fieldManager: "test" });
  expect(await created.then(() => "created", errorMessage)).toContain(want);
});

it("the operator applies the Secret of a new S3Key, but patches no token that claims one", async () => {
  const [{ client }, options] = [operator, { fieldManager: "test" }];
  const fresh = await typed("default", "applied", undefined);
  await client.apply(KINDS.Secret, fresh, { ...options, expect: "Create" });
  await world.apply(await typed("default", "token", TOKEN));
  const patched = client.jsonPatch(
    KINDS.Secret,
    { namespace: "default", name: "token" },
    [],
    options,
  );
  await expect(patched).rejects.toThrow(WRONG_TYPE);
});

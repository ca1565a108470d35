// What a running gateway reports when the kubelet replaces its passphrases.
import { expect, it, jest } from "@jest/globals";

import type { S3StoreReport } from "#api/workload/s3/s3-admin.ts";
import { KeyRing, type StorePassphrases } from "#workloads/rawstor/index.ts";

import { startSite } from "../store/testing/site.ts";
import { adminPage } from "./routes.ts";

jest.setTimeout(60_000);

it.each(["derived", "wrapped"])("reports a Secret that does not give its %s key", async (kind) => {
  const { site, gateway: store } = await startSite();
  let mounted: StorePassphrases = { present: Buffer.from("right") };
  const ring = await KeyRing.open(() => Promise.resolve(mounted));
  if (kind === "wrapped") await ring.adopt(await ring.firstCheck());
  Object.assign(store.segments, { keys: { ring } });
  const isWrong = async (present: string, previous?: Uint8Array): Promise<boolean> => {
    mounted = { present: Buffer.from(present), previous };
    const target = { index: site.index, store, secretOf: () => "" };
    const { body } = await adminPage(target, { method: "GET", url: "/v1/status", body: "" });
    return (JSON.parse(body) as S3StoreReport).isSecretWrong === true;
  };
  expect(await isWrong("other")).toBe(true);
  expect(await isWrong("other", Buffer.from("right"))).toBe(false);
  expect(await isWrong("", Buffer.from("right"))).toBe(true);
  expect(await isWrong("right\n")).toBe(false);
});

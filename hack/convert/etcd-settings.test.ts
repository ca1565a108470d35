import { expect, it } from "@jest/globals";

import { readEtcdSettings, type EtcdFlags } from "./etcd-settings.ts";

const NOT_PEM = import.meta.filename;

it.each<[string, EtcdFlags]>([
  ["--etcd: must not contain a user", { etcd: "https://me:secret@etcd:2379" }],
  ["--etcd: must name one member", { etcd: "etcd:2379" }],
  ["--etcd: must name one member", { etcd: "http://etcd" }],
  ["--etcd: must name one member", { etcd: "http://etcd:99999" }],
  ["--etcd: must name one member", { etcd: "http://a:2379,http://b:2379" }],
  ["--timeout-seconds: must be", { "timeout-seconds": "0" }],
  ["--timeout-seconds: must be", { "timeout-seconds": "3601" }],
  ["--user: needs a password", { user: "me:secret" }],
  ["--password-file: needs --user", { "password-file": NOT_PEM }],
  ["need a URL with https://", { etcd: "http://etcd:2379", cacert: NOT_PEM }],
  ["--cacert: must hold", { cacert: NOT_PEM }],
  ["give both", { cert: NOT_PEM }],
  ["--cert and --key: must hold", { cert: NOT_PEM, key: NOT_PEM }],
])("refuses with %p (%#)", async (message, flags) => {
  const settings = readEtcdSettings({ etcd: "https://etcd:2379", ...flags }, {});
  await expect(settings).rejects.toThrow(message);
  await expect(settings).rejects.not.toThrow("secret");
});

it("has upstream's prefix by default, and takes the password from the environment", async () => {
  const flags = { etcd: "http://[::1]:2379/", user: "me" };
  expect(await readEtcdSettings(flags, { ETCD_PASSWORD: "secret" })).toEqual({
    url: "http://[::1]:2379",
    prefix: "/oaas/pm",
    timeoutSeconds: 60,
    access: { auth: { username: "me", password: "secret" } },
  });
});

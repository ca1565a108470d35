import { expect, it } from "@jest/globals";

import type { Client } from "#controllers/runtime/index.ts";

import { readLoginSecret } from "./login.ts";

it("asks the API server only for a Secret that has the opt-in label", async () => {
  const asked: unknown[] = [];
  const list = (_kind: unknown, options: unknown) => {
    asked.push(options);
    return Promise.resolve([{ data: { token: "YQ==" } }]);
  };
  const client = { list } as unknown as Pick<Client, "list">;
  const key = { namespace: "oaas-system", name: "login" };
  expect(await readLoginSecret(client, key, new AbortController().signal)).toEqual({
    token: "YQ==",
  });
  expect(asked).toMatchObject([
    {
      namespace: "oaas-system",
      fieldSelector: "metadata.name=login",
      labelSelector: "oaas.io/prometheus-login=true",
    },
  ]);
});

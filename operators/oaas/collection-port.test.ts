// A cluster that cannot lower a claim's request must not fail the whole pass.
import { expect, it } from "@jest/globals";

import { ApiError } from "#controllers/runtime/index.ts";

import { OperatorCollectionPort } from "./collection-port.ts";

function resize(field: string): Promise<void> {
  const body = {
    reason: "Invalid",
    details: { causes: [{ reason: "FieldValueForbidden", field }] },
  };
  const client = {
    apply: () => Promise.reject(new ApiError({ status: 422, body, what: "apply" })),
  };
  const port = new OperatorCollectionPort({} as never, {} as never, client as never);
  return port.growClaim({ namespace: "shop", name: "data-cart-0", uid: "c", size: "129Mi" });
}

it("a request that may not be lowered is no error", async () => {
  await expect(resize("spec.resources.requests.storage")).resolves.toBeUndefined();
});

it("any other refusal of a claim is an error", async () => {
  await expect(resize("spec")).rejects.toThrow("422");
});

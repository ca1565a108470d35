import { expect, it } from "@jest/globals";

import { upload } from "./files.ts";

const TARGET = { name: "n", url: "https://bucket.invalid/n?X-Amz-Signature=s", headers: {} };

/** A bucket that answers with these statuses; 0 loses the connection. */
function uploadWith(...statuses: number[]): Promise<string> {
  const bucket = (): Promise<Response> => {
    const status = statuses.shift() ?? 0;
    if (status === 0) return Promise.reject(new TypeError("fetch failed"));
    return Promise.resolve(new Response("<Error><Code>Because</Code></Error>", { status }));
  };
  return upload(TARGET, new Blob(["a"]), { fetch: bucket });
}

it.each([[[503, 200]], [[0, 412]]])("an upload succeeds after %j", async (statuses) => {
  expect(await uploadWith(...statuses)).toBe("n");
});

it.each([403, 412])("a first answer of %d is final, and the error has no URL", async (status) => {
  await expect(uploadWith(status, 200)).rejects.toMatchObject({
    code: "UPLOAD_REFUSED",
    message: `the bucket has refused the upload: ${status} Because`,
  });
});

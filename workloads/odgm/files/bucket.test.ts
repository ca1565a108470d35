// Tests listings against a loopback server that interrupts them.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, it } from "@jest/globals";

import { blobFolderOf } from "./bucket.ts";

it.each([
  "<IsTruncated>true</IsTruncated>",
  "<IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>",
  "",
])(
  "does not take a page with %j for the whole folder",
  async (end) => {
    const server = createServer((_request, response) => {
      response.end(`<ListBucketResult><Contents><Key>a</Key></Contents>${end}</ListBucketResult>`);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const folder = blobFolderOf({
      store: { bucket: "pictures", endpoint, secretRef: { name: "key" } },
      prefix: "",
      keys: () => ({ accessKeyId: "key", secretAccessKey: "secret" }),
      nowMs: () => 0,
      signal: new AbortController().signal,
    });
    const listAll = async (): Promise<void> => {
      for await (const key of folder.list("")) expect(key).toBe("a");
    };
    try {
      await expect(listAll()).rejects.toThrow("listing has broken off");
    } finally {
      server.close().closeAllConnections();
    }
  },
  60_000,
);

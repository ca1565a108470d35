// What a person reads when skopeo fails. The texts are those of skopeo 1.9 and 1.22.
import { expect, test } from "@jest/globals";

import { recordedRunner } from "#hack/cluster/testing/recorded-runner.ts";

import { checkAccess, errorOf } from "./skopeo.ts";

const REFERENCE = "registry.example.com/oaas/odgm:v1";

function failure(message: string): string {
  return `time="2030-01-01T00:00:00Z" level=fatal msg="${message}"\n`;
}

function check(stderr: string): Promise<void> {
  const runner = recordedRunner([{ when: "skopeo inspect", code: 1, stderr }]);
  const access = { registry: "registry.example.com", plainHttp: false, runner };
  return checkAccess(access, REFERENCE);
}

test("the message is taken out of the log line, without its quotes", () => {
  const stderr = `time="x" level=warning msg="first"\n${failure('parsing \\"a:b\\": no')}`;
  expect(errorOf({ stderr })).toBe('parsing "a:b": no');
  expect(errorOf({ stderr: "unknown flag: --x\n" })).toBe("unknown flag: --x");
});

test("an image that is not there yet is no error", async () => {
  await check(failure("reading manifest v1 in registry.example.com/oaas/odgm: manifest unknown"));
  await check(failure("reading manifest v1 in x: name unknown: repository name not known"));
});

test.each([
  ["reading manifest v1: unauthorized: authentication required", "skopeo login registry.example"],
  ["requested access to the resource is denied", 'log in with "skopeo login registry.example'],
  ["http: server gave HTTP response to HTTPS client", "speaks plain HTTP; if that is meant"],
  ["dial tcp 192.0.2.1:443: connect: connection refused", "was not pushed: dial tcp 192.0.2.1"],
])("%s", async (message, want) => {
  const error = await check(failure(message)).catch((cause: unknown) => cause);
  expect(String(error)).toContain(want);
  expect(String(error).split("\n")).toHaveLength(1);
});

// Tests the messages that a user gets when skopeo fails. The texts are those of skopeo 1.9 and
// 1.22.
import { expect, test } from "@jest/globals";

import { recordedRunner } from "#hack/cluster/testing/recorded-runner.ts";

import { checkAccess, errorOf } from "./skopeo.ts";

const REFERENCE = "registry.example.com/oaas/odgm:v1";

function failure(message: string): string {
  return `time="2030-01-01T00:00:00Z" level=fatal msg="${message}"\n`;
}

function check(stderr: string, isLoggedIn = false): Promise<void> {
  const runner = recordedRunner([
    { when: "skopeo inspect", code: 1, stderr },
    { when: "skopeo login --get-login", code: isLoggedIn ? 0 : 1 },
  ]);
  const access = { registry: "registry.example.com", plainHttp: false, runner };
  return checkAccess(access, REFERENCE);
}

test("the message is taken out of the log line, without its quotes", () => {
  const stderr = `time="x" level=warning msg="first"\n${failure('parsing \\"a:b\\": no')}`;
  expect(errorOf({ stderr })).toBe('parsing "a:b": no');
  expect(errorOf({ stderr: "unknown flag: --x\n" })).toBe("unknown flag: --x");
});

test.each([
  "reading manifest v1 in registry.example.com/oaas/odgm: manifest unknown",
  "reading manifest v1 in x: name unknown: repository name not known",
  "reading manifest v2 in harbor.example/oaas/odgm: unknown: artifact oaas/odgm:v2 not found",
])("an image that is not there yet is no error: %s", async (message) => {
  await expect(check(failure(message))).resolves.toBeUndefined();
});

test("denied access stops the push only without a login, and a wrong password always", async () => {
  const denied = failure("reading manifest v1 in x: requested access to the resource is denied");
  await expect(check(denied, true)).resolves.toBeUndefined();
  await expect(check(denied, false)).rejects.toThrow("log in with");
  const wrong = failure("reading manifest v1 in x: unauthorized: authentication required");
  await expect(check(wrong, true)).rejects.toThrow("log in with");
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

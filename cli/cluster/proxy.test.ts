import { expect, it } from "@jest/globals";

import { proxyFor } from "./proxy.ts";

it.each([
  ["https://api.corp.test", "", true],
  ["https://api.corp.test", "other.test, corp.test", false],
  ["https://api.corp.test", "orp.test", true],
  ["https://corp.test", ".corp.test", true],
  ["https://api.corp.test", "*.CORP.test", false],
  ["https://api.corp.test:6443", "api.corp.test:443", true],
  ["https://api.corp.test", "api.corp.test:443", false],
  ["https://api.corp.test", "*", false],
  ["https://192.0.2.7:6443", "192.0.2.0/24", false],
  ["https://192.0.2.7:6443", "192.0.2.0/30,192.0.2.0/99", true],
  ["https://[2001:db8::1]:6443", "[2001:db8::1]:6443", false],
  ["https://127.0.0.1:6443", "", false],
  ["https://localhost:6443", "", false],
  ["http://api.corp.test", "", false],
])("%s with no_proxy=%s uses HTTPS_PROXY: %s", (server, exceptions, isProxied) => {
  const env = { HTTPS_PROXY: "proxy.test:3128", no_proxy: exceptions };
  expect(proxyFor(new URL(server), env)).toBe(isProxied ? "http://proxy.test:3128" : undefined);
});

import { expect, test } from "@jest/globals";

import { checkIntegrity, lockedPackage } from "./npm-package.ts";

/** The integrity hash of the text `data`. */
const INTEGRITY =
  "sha512-d8fOml2GuzhtRDu5Y5D6oSBjMVhpnIhEwwsTqwv5J2C35EFq6jl9uRtKwOXdVrjvfksGYWKrH9wIgxnObe/Idg==";

test("version and integrity are those of the lock file", () => {
  const lock = JSON.stringify({
    packages: { "node_modules/@a/b": { version: "1.2.3", integrity: INTEGRITY } },
  });
  const found = { name: "@a/b", version: "1.2.3", integrity: INTEGRITY };
  expect(lockedPackage(lock, "@a/b")).toEqual(found);
  expect(() => lockedPackage(lock, "@a/c")).toThrow("@a/c is missing in package-lock.json");
});

test("another content than promised is refused", () => {
  checkIntegrity("@a/b@1.2.3", Buffer.from("data"), INTEGRITY);
  expect(() => checkIntegrity("@a/b@1.2.3", Buffer.from("other"), INTEGRITY)).toThrow(
    "@a/b@1.2.3 is not what package-lock.json promises",
  );
});

// These tests only classify addresses, and open no connections.
import { isIP, type LookupFunction } from "node:net";

import { expect, it } from "@jest/globals";

import { confinedLookup, isAllowedAddress } from "./confinement.ts";

it.each([
  ...["0.0.0.0", "10.96.0.1", "100.100.100.200", "127.0.0.1", "169.254.169.254", "172.31.255.255"],
  ...["192.168.0.1", "168.63.129.16", "224.0.0.1", "255.255.255.255", "::", "::1", "fe80::1%eth0"],
  ...["fd00:ec2::254", "::ffff:127.0.0.1", "::ffff:a9fe:a9fe", "64:ff9b::a00:1", "2002:a00:1::"],
  ...["2001::1", "ff02::1", "", "localhost"],
])("refuses %j", (address) => {
  expect(isAllowedAddress(address, [])).toBe(false);
});

it.each(["93.184.216.34", "172.32.0.1", "2606:4700::1"])("allows the public %s", (address) => {
  expect(isAllowedAddress(address, [])).toBe(true);
});

it.each([
  ["10.1.2.3", "10.1.0.0/16", true],
  ["10.2.0.1", "10.1.0.0/16", false],
  ["10.1.2.3", "10.1.2.3", true],
  ["10.1.2.4", "10.1.2.3", false],
  ["fd00::5", "fd00::/64", true],
  ["10.1.2.3", "10.1.2.3/33", false],
  ["10.1.2.3", "10.1.2.3/", false],
])("%s with the range %s is allowed: %s", (address, range, want) => {
  expect(isAllowedAddress(address, [range])).toBe(want);
});

it.each([
  [true, [{ address: "93.184.216.34", family: 4 }]],
  [false, "93.184.216.34"],
])("leaves the private addresses out of an answer (all: %s)", async (all, want) => {
  const found = ["10.0.0.1", "93.184.216.34", "::1"].map((address) => {
    return { address, family: isIP(address) };
  });
  const resolver: LookupFunction = (_host, _options, callback) => callback(null, found);
  const lookup = confinedLookup({ refusal: "", address: "", ranges: [] }, resolver);
  const answer = await new Promise((resolve) => {
    lookup("hooks.test", { all }, (error, addresses) => resolve(error ?? addresses));
  });
  expect(answer).toEqual(want);
});

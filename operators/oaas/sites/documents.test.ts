import { X509Certificate } from "node:crypto";

import { beforeAll, expect, it } from "@jest/globals";

import {
  createAuthority,
  defaultAuthorityPolicy,
  trustBundle,
} from "#controllers/runtime/certificates/authority.ts";
import { parseAuthorities } from "#workloads/platform/tls/index.ts";

import { encodeDocument, parsePeersOffer, parseSiteReport, type SiteReport } from "./documents.ts";

const EDGE = {
  name: "edge",
  isReady: true,
  message: "1 of 1 nodes are ready",
  nodes: 1,
  readyNodes: 1,
  observedAvailability: "0.999",
};

let report: SiteReport;

beforeAll(async () => {
  const current = await createAuthority(defaultAuthorityPolicy, 0);
  const own = { namespace: "oaas-system", caBundle: trustBundle({ current, next: current }) };
  const hub = { ...own, cluster: "h", relay: "h:8444", isRevoked: false, environments: ["h"] };
  const lost = { ...hub, cluster: "x", caBundle: "", isRevoked: true };
  const peers = [hub, lost];
  report = { ...own, cluster: "a", operatorVersion: "1", hub: "h", environments: [EDGE], peers };
});

function withFields(fields: object): string {
  return JSON.stringify({ ...(JSON.parse(encodeDocument(report)) as object), ...fields });
}

it("reads what it writes, and ignores the fields of a later release", () => {
  expect(parseSiteReport(withFields({ later: true }))).toEqual(report);
  const offer = { hub: "h", clusters: report.peers, lostEnvironments: ["old"] };
  expect(parsePeersOffer(encodeDocument(offer))).toEqual(offer);
});

it.each([
  ["version is not 1", { version: 2 }],
  ["cluster must be the UID", { cluster: "a/b" }],
  ["namespace must be", { namespace: "" }],
  ["caBundle must consist of PEM", { caBundle: "" }],
  ["caBundle is missing, not text or too long", { caBundle: "x".repeat(20_000) }],
  ["hub is missing", { hub: 1 }],
  ["nodes must be a count", { environments: [{ ...EDGE, nodes: -1 }] }],
  ["observedAvailability must be", { environments: [{ ...EDGE, observedAvailability: "2" }] }],
  ["an entry is not an object", { peers: [null] }],
])("refuses a report with: %s", (message, fields) => {
  expect(() => parseSiteReport(withFields(fields))).toThrow(message);
});

it("refuses text that is no document, and a cluster that is listed twice", () => {
  expect(() => parsePeersOffer(undefined)).toThrow("missing or not JSON");
  const twice = withFields({ peers: [...report.peers, ...report.peers] });
  expect(() => parseSiteReport(twice)).toThrow("listed twice");
});

it("refuses a CA whose key cannot be read, and programs skip it", () => {
  const good = new X509Certificate(report.caBundle);
  const der = Buffer.from(good.raw);
  const key = good.publicKey.export({ format: "der", type: "spki" });
  // This byte is part of the identifier of the key's algorithm.
  der.writeUInt8(0x7f, der.indexOf(key) + 12);
  const caBundle = new X509Certificate(der).toString();
  expect(() => parseSiteReport(withFields({ caBundle }))).toThrow("caBundle must consist of PEM");
  const kept = parseAuthorities(Buffer.from(caBundle + good.toString()));
  expect(kept.map(({ fingerprint256 }) => fingerprint256)).toEqual([good.fingerprint256]);
});

it("reads the probes of relays, without the outcomes of a later release", () => {
  const known = { cluster: "h", relay: "h:8444", outcome: "silent" };
  const relays = [known, { ...known, outcome: "later" }];
  expect(parseSiteReport(withFields({ relays })).relays).toEqual([known]);
  expect(() => parseSiteReport(withFields({ relays: 1 }))).toThrow("relays must be a list");
});

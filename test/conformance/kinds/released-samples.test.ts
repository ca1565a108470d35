// The samples of every release still apply. For the oldest supported Kubernetes:
//
//   OAAS_KUBERNETES_VERSION=v1.31.4 npm run integration -- test/conformance/kinds
import { afterAll, beforeAll, expect, it } from "@jest/globals";
import { parseAllDocuments } from "yaml";

import { filesAt } from "#test/support/release-at.ts";
import { RELEASES } from "#test/support/releases.ts";

import { ApiServer, KINDS, type Manifest } from "./api-server.ts";

let api: ApiServer;

beforeAll(async () => {
  api = await ApiServer.open("released");
}, 120_000);

afterAll(() => api?.close(), 60_000);

it.each(RELEASES)(
  "the samples of %s are accepted and stored as written",
  async (release) => {
    const files = await filesAt(release, "config/samples", ".yaml");
    const samples = files
      .flatMap((text) => parseAllDocuments(text).map((document) => document.toJS() as Manifest))
      .filter((sample) => KINDS.some(({ kind }) => kind === sample.kind));
    expect(samples.map(({ kind }) => kind)).toContain("OPackage");
    for (const sample of samples) {
      const answer = await api.create(sample, { dryRun: true });
      expect(answer).toMatchObject({ ok: true, object: { spec: sample.spec } });
    }
  },
  120_000,
);

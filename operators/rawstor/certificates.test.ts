// Certificates of the Rawstor CA over an API server in the process.
import { X509Certificate } from "node:crypto";

import { expect, it } from "@jest/globals";
import type { Secret } from "kubernetes-types/core/v1.js";

import { seededRng } from "#api/base/testing/seeded-rng.ts";
import { mdsTls } from "#api/workload/rawstor/mds.ts";
import { KINDS, Manager } from "#controllers/runtime/index.ts";
import { FakeApiServer, fakeWorld, memoryLogger } from "#controllers/runtime/testing/index.ts";

import { addCertificates } from "./certificates.ts";
import type { OperatorOptions } from "./options.ts";

it("makes a CA and certificates that name the other side", async () => {
  const { clock } = fakeWorld();
  const server = new FakeApiServer({ clock, kinds: [KINDS.Secret, KINDS.Namespace] });
  const log = memoryLogger();
  const manager = new Manager({
    name: "rawstor-operator",
    identity: "pod-0",
    cluster: server,
    logger: log,
    clock,
    timers: clock,
    rng: seededRng(1),
  });
  const stop = new AbortController();
  const options = { namespace: "rawstor-system" } as OperatorOptions;
  const own = addCertificates({ manager, options, clusterUid: "u", log, signal: stop.signal });
  const running = manager.run(stop.signal);
  const found = (): readonly Secret[] => server.readAll(KINDS.Secret);
  // Key generation runs in real time, so poll for its result.
  for (let look = 0; look < 500 && (found().length < 5 || own() === undefined); look += 1) {
    await clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  stop.abort();
  await running;
  const peers = found().map(({ metadata, data }) => [
    metadata?.name,
    Buffer.from(data?.[mdsTls.peer] ?? "", "base64").toString(),
  ]);
  expect(Object.fromEntries(peers)).toEqual({
    "rawstor-ca": "",
    "rawstor-mds-tls": "spiffe://u/ns/rawstor-csi/client",
    "rawstor-mds-client-tls": "spiffe://u/ns/rawstor-system/mds",
    "rawstor-ost-tls": "spiffe://u/ns/rawstor-system/operator",
    "rawstor-operator-tls": "",
  });
  const { subjectAltName } = new X509Certificate(own()?.certificatePem ?? "");
  expect(subjectAltName).toBe("URI:spiffe://u/ns/rawstor-system/operator");
}, 60_000);
